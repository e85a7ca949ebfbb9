problem-malformed_json-title = 잘못된 JSON
problem-malformed_json-detail = 본문이 하나의 JSON 값이 아닙니다.

problem-malformed_request-title = 잘못된 요청
problem-malformed_request-detail = 하나의 HTTP/1.1 요청으로 읽을 수 없습니다.

problem-unknown_parameter-title = 알 수 없는 쿼리 매개변수
problem-unknown_parameter-detail = 이 경로가 알지 못하는 쿼리 매개변수가 있습니다.

problem-cursor_invalid-title = 잘못된 커서
problem-cursor_invalid-detail = 이 목록과 필터의 커서가 아닙니다. 커서 없이 다시 시작하세요.

problem-idempotency_key_required-title = Idempotency-Key 필요
problem-idempotency_key_required-detail = Idempotency-Key 헤더를 보내고, 다시 요청할 때 같은 키를 쓰세요.

problem-idempotency_key_invalid-title = 잘못된 Idempotency-Key
problem-idempotency_key_invalid-detail = Idempotency-Key는 한 번만, 보이는 ASCII 문자 1~255자로 보내세요.

problem-code_invalid-title = 잘못된 코드
problem-code_invalid-detail = 코드가 틀렸거나, 이미 쓰였거나, 만료되었습니다. 확인하고 다시 입력하거나 새 코드를 요청하세요.

problem-second_factor_invalid-title = 잘못된 인증 코드
problem-second_factor_invalid-detail = 코드가 틀렸거나 이미 사용되었습니다. 앱에 다음 코드가 나올 때까지 기다리거나 복구 코드를 사용하세요.

problem-token_missing-title = 토큰 없음
problem-token_missing-detail = Authorization: Bearer TOKEN 헤더로 액세스 토큰을 보내세요.

problem-token_invalid-title = 잘못된 토큰
problem-token_invalid-detail = 이 클러스터의 액세스 토큰이 아닙니다. 새로 받으세요.

problem-token_expired-title = 만료된 토큰
problem-token_expired-detail = 액세스 토큰이 만료되었습니다. 새로 받으세요.

problem-token_revoked-title = 종료된 세션
problem-token_revoked-detail = 이 토큰의 세션이 끝났습니다. 다시 로그인하세요.

problem-login_refused-title = 로그인 거부
problem-login_refused-detail = 계정이 없거나 비밀번호가 다릅니다.

problem-second_factor_required-title = 인증 코드 필요
problem-second_factor_required-detail = 2단계 인증을 사용하는 계정입니다. 인증 앱의 코드나 복구 코드를 함께 입력해 로그인하세요.

problem-session_reuse-title = 이미 쓰인 갱신 토큰
problem-session_reuse-detail = 이 갱신 토큰은 이미 쓰였으므로 다른 사람이 가지고 있을 수 있습니다. 세션이 종료되었습니다. 다시 로그인하세요.

problem-payment_declined-title = 결제 거절
problem-payment_declined-detail = 결제사가 결제를 거절했습니다. decline_code를 확인하세요. 주문이 미결제 상태인 동안 다시 시도할 수 있습니다.

problem-permission_denied-title = 권한 없음
problem-permission_denied-detail = 이 토큰의 역할로는 할 수 없습니다.

problem-email_unverified-title = 인증되지 않은 이메일
problem-email_unverified-detail = 먼저 이메일 주소를 인증하세요. 인증은 30분 동안 한 번 쓸 수 있습니다.

problem-user_blocked-title = 차단된 사용자
problem-user_blocked-detail = 관리자가 이 사용자를 차단했습니다.

problem-second_factor_missing-title = 2단계 인증 미설정
problem-second_factor_missing-detail = 이 상점은 모든 직원에게 2단계 인증을 요구합니다. 콘솔이나 `firstcome second-factor add`로 설정하세요.

problem-not_found-title = 찾을 수 없음
problem-not_found-detail = 없거나 본인 것이 아닙니다.

problem-method_not_allowed-title = 허용되지 않는 메서드
problem-method_not_allowed-detail = Allow 헤더에 이 경로가 지원하는 메서드가 있습니다.

problem-request_timeout-title = 요청 시간 초과
problem-request_timeout-detail = 본문이 10초 안에 도착하지 않았습니다.

problem-sold_out-title = 품절
problem-sold_out-detail = 남은 수량이 부족합니다.

problem-sale_not_open-title = 판매 시작 전
problem-sale_not_open-detail = 로그 시각 opens_at에 판매가 시작됩니다.

problem-sale_closed-title = 판매 종료
problem-sale_closed-detail = 판매가 끝났습니다.

problem-sale_paused-title = 판매 일시 중지
problem-sale_paused-detail = 운영자가 판매를 잠시 멈추었습니다.

problem-shop_closed-title = 주문 일시 중단
problem-shop_closed-detail = 지금은 주문을 받지 않습니다. 잠시 후 다시 시도해 주세요.

problem-second_factor_exists-title = 2단계 인증이 이미 설정됨
problem-second_factor_exists-detail = 2단계 인증을 이미 사용 중입니다. 다른 앱을 쓰려면 먼저 해제하세요.

problem-country_not_served-title = 배송할 수 없는 국가
problem-country_not_served-detail = 이 국가로는 배송하지 않습니다.

problem-sku_taken-title = 이미 사용 중인 SKU
problem-sku_taken-detail = 다른 상품이 이 SKU를 사용하고 있습니다.

problem-sale_only-title = 한정 판매 전용 상품
problem-sale_only-detail = 이 상품은 한정 판매에서만 구매할 수 있습니다.

problem-part_of_sale-title = 판매의 일부
problem-part_of_sale-detail = 이 옵션은 판매 전체와 함께만 변경할 수 있습니다.

problem-variant_required-title = 옵션 선택 필요
problem-variant_required-detail = 사이즈 등 옵션을 선택해 주세요.

problem-image_in_use-title = 사용 중인 사진
problem-image_in_use-detail = 상품 사진이나 쇼핑몰 로고로 쓰이고 있는 사진입니다.

problem-setup_link_invalid-title = 사용할 수 없는 설정 링크입니다
problem-setup_link_invalid-detail = 링크가 잘렸거나 만료되었거나 다른 클러스터의 링크입니다.

problem-access_code_invalid-title = 입장 코드 오류
problem-access_code_invalid-detail = 이 판매에는 사용 횟수가 남은 입장 코드가 필요합니다.

problem-sale_open-title = 이미 시작된 판매
problem-sale_open-detail = 판매가 시작된 뒤에는 이 항목을 바꿀 수 없습니다.

problem-product_discontinued-title = 판매 중지 상품
problem-product_discontinued-detail = 이 상품은 새 주문을 받지 않습니다.

problem-already_holding-title = 결제 대기 주문 있음
problem-already_holding-detail = 이 판매에 결제하지 않은 주문(order_id)이 있습니다. 먼저 결제하거나 취소하세요.

problem-limit_reached-title = 구매 한도 도달
problem-limit_reached-detail = 고객 한 명의 구매 한도를 넘습니다. limit과 used를 확인하세요.

problem-too_many_pending_orders-title = 결제 대기 주문 초과
problem-too_many_pending_orders-detail = 먼저 주문 하나를 결제하거나 취소하세요.

problem-price_changed-title = 가격 변경
problem-price_changed-detail = 총액이 예상했거나 결제한 금액과 다릅니다. total을 확인하세요.

problem-currency_mixed-title = 통화 혼합
problem-currency_mixed-detail = 한 주문의 모든 항목과 배송비는 통화가 같아야 합니다.

problem-currency_fixed-title = 통화 변경 불가
problem-currency_fixed-detail = 상품의 통화는 만들 때 정해집니다.

problem-amount_overflow-title = 금액 초과
problem-amount_overflow-detail = 주문 총액이 너무 큽니다.

problem-not_cancelable-title = 취소할 수 없음
problem-not_cancelable-detail = 이미 발송 또는 종료되었거나, 취소 기한이 지났거나, 취소 요청이 거절되어 이 주문을 취소할 수 없습니다. 포장 중인 주문은 상점에 취소를 요청해야 합니다.

problem-not_returnable-title = 반품할 수 없음
problem-not_returnable-detail = 반품 가능한 상품은 발송된 때부터 반품 기간이 끝날 때까지 반품할 수 있습니다.

problem-wrong_status-title = 잘못된 상태
problem-wrong_status-detail = 이 주문의 다음 단계가 아닙니다.

problem-order_not_payable-title = 결제할 수 없는 주문
problem-order_not_payable-detail = 결제를 기다리는 주문이 아닙니다.

problem-payment_in_progress-title = 결제 진행 중
problem-payment_in_progress-detail = 결제사가 결제를 처리하고 있거나 아직 결과를 알리지 않았습니다. 결제 내역을 조회하세요.

problem-payment_method_missing-title = 결제 수단 없음
problem-payment_method_missing-detail = 먼저 POST /v1/orders/{"{"}id{"}"}/payments로 결제사를 선택하세요.

problem-nothing_to_resolve-title = 처리할 내용 없음
problem-nothing_to_resolve-detail = 이 결제에는 그런 미해결 사항이 없습니다. payment_status를 확인하세요.

problem-refund_limit_exceeded-title = 환불 한도 초과
problem-refund_limit_exceeded-detail = 이 역할이 한 주문에서 환불할 수 있는 금액은 limit까지입니다. 관리자에게 요청하세요.

problem-payment_under_review-title = 검토 중인 결제
problem-payment_under_review-detail = 발송하기 전에 결제를 확인하세요. review를 확인한 뒤 검토를 완료하거나 주문을 취소하세요.

problem-too_many_refunds-title = 환불 횟수 초과
problem-too_many_refunds-detail = 한 주문의 환불은 20건까지입니다. 남은 금액을 전액 환불하거나, 다른 방법으로 환불한 뒤 수동 처리로 기록하세요.

problem-refund_exceeds_payment-title = 환불 가능 범위 초과
problem-refund_exceeds_payment-detail = 이 주문에 남은 금액이나 수량보다 많습니다. 남은 금액은 refundable입니다.

problem-address_required-title = 배송지 필요
problem-address_required-detail = 아직 배송지가 없는 주문입니다. 배송지를 입력한 뒤 결제하세요.

problem-already_reinstated-title = 이미 복원된 주문
problem-already_reinstated-detail = 이 주문은 이미 다른 주문으로 복원되었습니다. order_id를 확인하세요.

problem-wishlist_full-title = 위시리스트 가득 참
problem-wishlist_full-detail = 위시리스트에는 100개까지 담을 수 있습니다. 먼저 하나를 지우세요.

problem-wishlist_empty-title = 빈 위시리스트
problem-wishlist_empty-detail = 위시리스트에 주문할 것이 없습니다.

problem-address_limit-title = 배송지 한도 초과
problem-address_limit-detail = 배송지는 20개까지 저장할 수 있습니다. 먼저 하나를 지우세요.

problem-email_taken-title = 이미 사용 중인 이메일
problem-email_taken-detail = 이 이메일 주소의 계정이 이미 있습니다.

problem-admin_exists-title = 관리자 있음
problem-admin_exists-detail = 관리자가 이미 있습니다. 그 관리자가 다른 사람에게 역할을 줄 수 있습니다.

problem-last_admin-title = 마지막 관리자
problem-last_admin-detail = 관리자로 로그인할 수 있는 사람이 더 없습니다.

problem-orders_open-title = 끝나지 않은 주문
problem-orders_open-detail = 끝나지 않은 주문이나 아직 완료되지 않은 환불이 있습니다.

problem-waitlist_off-title = 대기 불가
problem-waitlist_off-detail = 이 판매 또는 상품은 대기 신청을 받지 않습니다.

problem-already_waiting-title = 이미 대기 중
problem-already_waiting-detail = 이미 대기 중입니다(waitlist_entry_id).

problem-not_sold_out-title = 재고 있음
problem-not_sold_out-detail = 재고가 충분합니다. 바로 주문하세요.

problem-waitlist_full-title = 대기 인원 초과
problem-waitlist_full-detail = 이 대기열 또는 고객별 대기 건수가 한도(limit)에 도달했습니다.

problem-not_enough_units-title = 수량 부족
problem-not_enough_units-detail = 줄이려는 수량보다 남은 수량이 적습니다.

problem-key_version_missing-title = 키 버전 없음
problem-key_version_missing-detail = 이 버전의 마스터 키가 없는 노드가 있습니다. node_ids를 확인하세요.

problem-key_version_in_use-title = 사용 중인 키 버전
problem-key_version_in_use-detail = 이 버전의 마스터 키가 아직 필요합니다.

problem-key_version_retired-title = 폐기된 키 버전
problem-key_version_retired-detail = 폐기된 마스터 키 버전은 다시 쓸 수 없습니다. 새 버전을 추가하세요.

problem-test_clock_off-title = 테스트 시계 없음
problem-test_clock_off-detail = 로그 시각은 --test-clock으로 시작한 노드에서만 옮길 수 있습니다.

problem-id_in_use-title = 사용 중인 식별자
problem-id_in_use-detail = 두 요청이 같은 식별자를 골랐습니다. 새 키로 다시 보내세요.

problem-feature_unavailable-title = 사용할 수 없는 기능
problem-feature_unavailable-detail = 클러스터를 먼저 업그레이드해야 합니다.

problem-cluster_change_rejected-title = 클러스터 변경 거부
problem-cluster_change_rejected-detail = 지금은 구성원이나 리더를 이렇게 바꿀 수 없습니다.

problem-connection_failed-title = 연결 실패
problem-connection_failed-detail = 서비스가 이 설정을 받아들이지 않아 아무것도 바뀌지 않았습니다.

problem-other_account-title = 다른 계정
problem-other_account-detail = 이 키로는 상점의 최근 결제를 찾을 수 없어 아무것도 바뀌지 않았습니다. 같은 계정의 키를 쓰거나 새 계정임을 확인하세요.

problem-payments_open-title = 진행 중인 결제
problem-payments_open-detail = 이 결제 대행사 계정이 필요한 결제나 환불이 남아 있습니다. 모두 끝난 뒤 다시 시도하세요.
problem-tax_not_chosen-title = 먼저 세율을 정하세요
problem-tax_not_chosen-detail = 판매하려면 세율이 필요합니다. 콘솔의 쇼핑몰 설정에 입력하거나 “firstcome shop set --tax PERCENT”를 실행하세요. 세금이 없으면 0을 입력하세요.
problem-shipping_not_chosen-title = 먼저 배송 지역을 정하세요
problem-shipping_not_chosen-detail = 배송 상품을 판매하려면 배송 규칙이 필요합니다. 콘솔의 쇼핑몰 설정에 입력하거나 “firstcome shop set --shipping COUNTRY=FEE”를 실행하세요. 배송비는 0이어도 됩니다.

problem-mail_not_failed-title = 실패한 메일 아님
problem-mail_not_failed-detail = 실패한 메일만 다시 보낼 수 있습니다. 아직 전송 대기 중이거나 메일이 아닙니다.

problem-mail_expired-title = 만료된 메일
problem-mail_expired-detail = 메일에 담긴 코드나 구매 기회가 만료되었거나 내용이 삭제되었습니다. 고객이 다시 요청해야 합니다.

problem-archived-title = 보관된 주문
problem-archived-detail = 오래된 주문이어서 보관 처리되었습니다. 담당자에게 문의하면 조회할 수 있습니다.

problem-cursor_expired-title = 만료된 커서
problem-cursor_expired-detail = 이만큼 오래된 이벤트는 삭제되었습니다. 현재 상태를 다시 읽고 응답 중 가장 낮은 X-Revision부터 받으세요.

problem-version_mismatch-title = 버전 불일치
problem-version_mismatch-detail = 읽은 뒤에 객체가 바뀌었습니다. 다시 읽으세요.

problem-body_too_large-title = 본문 초과
problem-body_too_large-detail = JSON 본문은 64 KiB, 사진은 2 MiB, 가져올 파일은 10 MiB까지입니다. 이 경로의 한도는 limit_bytes에 있습니다.

problem-uri_too_long-title = URI 초과
problem-uri_too_long-detail = URI는 쿼리를 포함해 8 KiB까지입니다.

problem-unsupported_media_type-title = 지원하지 않는 형식
problem-unsupported_media_type-detail = Content-Type: application/json으로 보내세요.

problem-validation_failed-title = 검증 실패
problem-validation_failed-detail = errors에 잘못된 항목이 있습니다.

problem-amount_mismatch-title = 금액 불일치
problem-amount_mismatch-detail = 금액이 주문 합계와 다릅니다. total을 확인하세요.

problem-idempotency_key_reused-title = Idempotency-Key 재사용
problem-idempotency_key_reused-detail = 이 키는 다른 요청에 쓰였습니다. 새 요청에는 새 키를 쓰세요.

problem-precondition_required-title = If-Match 필요
problem-precondition_required-detail = 읽은 객체의 ETag를 If-Match로 보내세요.

problem-head_too_large-title = 요청 헤더 초과
problem-head_too_large-detail = 헤더는 100개, 64 KiB까지입니다.

problem-rate_limited-title = 요청이 너무 많음
problem-rate_limited-detail = 같은 종류의 요청을 너무 많이 보냈습니다. Retry-After만큼 기다리세요.

problem-login_throttled-title = 잘못된 시도가 너무 많음
problem-login_throttled-detail = 틀린 비밀번호나 인증 코드를 너무 많이 입력했습니다. Retry-After에 적힌 시간 뒤에 다시 시도하세요.

problem-code_too_soon-title = 방금 보낸 코드
problem-code_too_soon-detail = 이 메일함으로 코드를 요청한 지 1분이 지나지 않았습니다. 다른 표기의 주소로 요청했다면 로그인 코드는 이 주소의 계정이 있을 때만 발송됩니다. 그렇지 않으면 Retry-After에 적힌 시간 뒤에 다시 시도하세요.

problem-code_too_many-title = 코드를 너무 많이 보냄
problem-code_too_many-detail = 이 메일함으로 코드를 너무 많이 요청했습니다. 로그인 코드는 이 주소의 계정이 있을 때만 발송됩니다. 그렇지 않으면 Retry-After에 적힌 시간 뒤에 다시 시도하세요.

problem-internal-title = 내부 오류
problem-internal-detail = 노드에 오류가 발생했습니다. 운영자에게 request_id를 알려 주세요.

problem-overloaded-title = 과부하
problem-overloaded-detail = 처리 중인 요청이 너무 많습니다. Retry-After만큼 기다리세요.

problem-auth_busy-title = 로그인 혼잡
problem-auth_busy-detail = 이 노드가 확인할 비밀번호가 너무 많습니다. Retry-After만큼 기다린 뒤 다시 시도하세요.
problem-code_login_off-detail = 이 상점은 로그인 코드를 보내지 않습니다. 비밀번호로 로그인해 주세요.
problem-code_login_off-title = 코드 로그인을 사용할 수 없습니다

problem-no_quorum-title = 과반수 없음
problem-no_quorum-detail = 과반수 노드에 닿을 수 없습니다. Retry-After만큼 기다리세요.

problem-disk_low-title = 디스크 부족
problem-disk_low-detail = 디스크가 거의 가득 차서 지금은 새 요청을 받지 않습니다. 결제와 취소는 계속됩니다.
problem-draw_intervention-detail = 추첨 결과에 개입으로 공개됩니다. 계속하려면 X-Draw-Interventions 헤더 없이 다시 보내 주세요.
problem-draw_intervention-title = 추첨 개입
problem-entry_removed-detail = 판매자가 이 추첨의 응모를 취소했습니다. 착오라면 판매자에게 문의해 주세요.
problem-entry_removed-title = 응모가 취소되었습니다

problem-revision_not_reached-title = 리비전 미도달
problem-revision_not_reached-detail = 이 노드가 요청한 리비전을 아직 적용하지 못했습니다.

problem-provider_unavailable-title = 결제사 응답 없음
problem-provider_unavailable-detail = 결제사가 지금 응답하지 않습니다. 결제된 금액은 없습니다.

problem-stale_node-title = 끊긴 노드
problem-stale_node-detail = 이 노드는 10초 동안 리더의 소식을 듣지 못해 세션이 열려 있는지 알 수 없습니다. 다른 노드를 쓰세요.

problem-node_draining-title = 종료 중인 노드
problem-node_draining-detail = 이 노드는 종료하는 중입니다. 다른 노드를 쓰세요.
problem-not_disclosed-detail = 이 판매는 재고를 공개하지 않습니다. 판매가 종료된 뒤에 결과를 확인해 주세요.
problem-not_disclosed-title = 아직 공개되지 않았습니다

problem-not_ready-title = 준비 안 됨
problem-not_ready-detail = 이 노드는 아직 이 요청을 처리할 수 없습니다. Retry-After만큼 기다리세요.
problem-not_waiting-detail = 이미 종료되었거나 주문으로 전환된 대기입니다. 대기 내역을 다시 확인해 주세요.
problem-not_waiting-title = 대기 중이 아닙니다

problem-outcome_unknown-title = 결과 알 수 없음
problem-outcome_unknown-detail = 요청이 실행되었을 수 있습니다. 같은 Idempotency-Key로 다시 보내 확인하세요.
problem-amount_differs-title = 금액이 다름
problem-amount_differs-detail = 금액이 주문 합계와 다릅니다. 그대로 결제 처리하려면 accept_difference를 보내세요. 입금으로 주문을 복원하려면 전액이 필요합니다.
problem-withdrawal_off-title = 청약 철회 기능 없음
problem-withdrawal_off-detail = 이 상점은 여기에서 청약 철회를 받지 않습니다. 판매자에게 문의하세요.
problem-nothing_to_withdraw-title = 철회할 상품 없음
problem-nothing_to_withdraw-detail = 이 주문에는 남은 상품이 없습니다.
problem-withdrawal_open-title = 청약 철회 대기 중
problem-withdrawal_open-detail = 구매자가 청약을 철회했습니다. 먼저 승인하거나 거절하세요.
problem-message_sent-title = 이미 발송됨
problem-message_sent-detail = 이 메시지의 메일은 모두 발송되었습니다.
problem-handled_elsewhere-title = 다른 쇼핑몰에서 처리
problem-handled_elsewhere-detail = 이 주문을 결제하는 쇼핑몰에서만 처리할 수 있습니다.
problem-not_reversible-title = 입금 기록을 취소할 수 없음
problem-not_reversible-detail = 이미 취소했거나, 환불 또는 다른 주문으로 이월한 입금입니다.
problem-nothing_received-title = 입금 내역 없음
problem-nothing_received-detail = 잔액을 면제하기 전에 입금을 먼저 기록하세요.
problem-too_many_transfers-title = 입금 기록이 너무 많음
problem-too_many_transfers-detail = 한 주문에는 취소한 기록을 포함해 입금을 20건까지 기록할 수 있습니다.
problem-units_not_due-title = 아직 발송할 수 없는 수량
problem-units_not_due-detail = 이 수량은 더 늦게 발송되는 예약 판매에서 돌아온 것이라 더 이른 날짜로 약속할 수 없습니다. 이미 입고되었다면 상품 또는 옵션의 발송 시작일을 지우세요.
