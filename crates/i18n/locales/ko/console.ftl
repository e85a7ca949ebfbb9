console-action-add-node = 노드 추가
console-action-add-node-note = 노드를 먼저 시작하세요. 학습 노드로 추가되므로 과반수는 그대로입니다.
console-action-add-variant = 옵션 추가
console-action-add-variant-note = 가격을 비워 두면 상품 가격을 따릅니다. 이미 만든 판매에는 추가되지 않습니다.
console-action-add-webhook = 웹훅 추가
console-action-allot = 수량 배정
console-action-allot-note = 상품 재고와 이 판매 사이에서 수량을 옮깁니다.
console-action-cancel-order = 주문 취소
console-action-close-for-good = 판매 종료
console-action-close-review = 검토 완료
console-action-close-review-note = 주문을 다시 발송할 수 있습니다. 환불할 금액은 그대로 남습니다.
console-action-close-sale-note = 남은 수량은 상품 재고로 돌아가고, 주문은 그대로 유지됩니다.
console-action-copy-this-secret-now = 지금 비밀 키를 복사하세요
console-action-correct-tracking = 운송장 정보 수정
console-action-correct-tracking-note = 비워 둔 항목은 그대로 유지됩니다. 배송 중이면 구매자에게 메일로 알립니다.
console-action-create-key = 키 만들기
console-action-create-product = 상품 만들기
console-action-create-product-note = 사이즈나 색상이 있는 상품은 재고를 0으로 입력한 뒤, 상품 페이지에서 옵션을 추가하세요.
console-action-create-sale-note = 비워 두면 상품 가격으로 지금 시작합니다.
console-action-delete = 삭제
console-action-done = 확인
console-action-end-session = 세션 종료
console-action-extend = 결제 기한 연장
console-action-hand-over = 전달 완료 처리
console-line-handed-over = 전달 완료
console-action-irreversible = 되돌릴 수 없습니다.
console-action-mark-as-delivered = 배송 완료 처리
console-action-mark-as-paid = 외부 결제 확인
console-action-mark-as-refunded = 환불 완료 처리
console-action-mark-as-shipped = 발송 처리
console-action-mark-refunded-note = 계좌 이체 등으로 직접 환불한 경우에만 사용하세요. 돈은 이동하지 않습니다.
console-action-pause = 일시 중단
console-action-personal-data = 개인 정보
console-action-receive-return = 반품 수령
console-action-refund = 환불
console-action-reinstate = 주문 복원
console-action-reinstate-note = 재고가 있고 대기자가 없으면 같은 상품, 가격, 배송지로 주문을 새로 만듭니다. 아직 환불하지 않은 입금액은 새 주문에 반영됩니다.
console-action-reject-return = 반품 거절
console-action-reject-return-note = 구매자에게 사유가 전달되며, 환불되지 않습니다.
console-action-resend = 다시 보내기
console-action-restock = 재고 변경
console-action-restock-note = 새 수량을 더하거나 뺍니다.
console-action-resume = 재개
console-action-retry-refund = 환불 다시 시도
console-action-retry-refund-note = 환불할 금액이 구매자에게 환불됩니다.
console-action-reveal-note = 감사 기록에 남습니다.
console-action-revoke = 폐기
console-action-rotate-secret = 비밀 키 교체
console-action-rotate-secret-note = 서버에 새 비밀 키를 설정해야 합니다.
console-action-secret-note = 다시 표시되지 않습니다.
console-action-send-test-event = 테스트 이벤트 보내기
console-action-show-personal-data = 개인 정보 보기
console-action-test-event = 테스트 이벤트

console-address-change = 배송지 변경
console-address-note = 배송지 전체를 바꿉니다. 현재 배송지를 고치려면 먼저 개인 정보 보기를 누르세요.

console-all = 전체

console-audit-broken = 체인이 끊어진 항목: { $entry }
console-audit-verified = 체인 검증 완료: 항목 { $first }–{ $last }
console-audit-verify-hint = 외부에서 전체 기록 검증: { $command }

console-call-off = 판매 취소
console-call-off-orders = 이 판매의 수량이 취소 및 환불될 주문: { $count }건. 발송된 수량과 결제된 주문의 다른 상품은 유지됩니다.
console-call-off-line = 종료될 대기: { $count }건.
console-call-off-left = 취소된 판매입니다. 처리할 주문: { $orders }건, 종료할 대기: { $entries }건.
console-call-off-mail = 해당 고객에게 사유가 담긴 메일이 한 통씩 발송됩니다.
console-call-off-shipped = 이미 발송 또는 전달되어 환불되지 않은 주문: { $count }건.

console-chart-leader = 리더 { $node }
console-chart-seconds-ago = { $seconds }초 전

console-cluster-alarms = 경보
console-help = 도움말
console-help-steps = 설명서에서 방법 보기
console-alarms-see-all = 경보 { $count }건과 조치 방법 보기
console-names-intro = 상점은 이 도메인들로 응답하며, 도메인마다 인증서가 있습니다. 변경하려면 마스터 키가 필요하므로 호스트 중 하나에서 명령을 실행하세요.
console-names-none = 이 상점은 인증서를 직접 발급받지 않으므로, 도메인은 프록시나 인증서 파일에서 설정합니다.
console-names-primary = 상점의 주소입니다.
console-names-redirects = 이 도메인의 페이지는 상점 주소로 이동합니다.
console-names-records = DNS 레코드
console-names-no-certificate = 아직 인증서가 없습니다.
console-names-add = 도메인 추가:
console-names-use = 상점 주소 변경:
console-names-remove = 도메인 삭제:
console-cluster-revoke = 초대 토큰으로는 마스터 키를 받을 수 있습니다. 초대를 취소하려면:
console-connections-intro = 결제사, 메일 릴레이, 백업 버킷은 모든 노드에 한 번만 설정합니다. 변경에는 마스터 키가 필요하므로 상점의 호스트에서 명령을 실행하세요.
console-connections-smtp = 메일 릴레이
console-connections-backup = 백업 버킷
console-connections-change = 설정하거나 변경하려면:
console-connections-in-file = 이 노드는 cluster.toml의 설정을 사용하며, 그 설정이 클러스터의 연결보다 우선합니다.
console-connections-changed = 변경
console-cluster-backup-hint = 정기 백업은 팔로워가 만듭니다. 인증서는 브라우저에 표시되는 인증서입니다.
console-cluster-backups-and-certificates = 백업과 인증서
console-close-line = 대기 중인 { $number }명의 대기가 종료되고 메일이 발송됩니다.
console-close-units = 종료 후에는 남은 수량(현재 { $number }개)을 일반 재고에서 1인당 한도 없이 바로 구매할 수 있습니다. 이를 막으려면 상품을 ‘판매로만 구매 가능’으로 설정하세요.

console-confirm-back = 주문으로 돌아가기
console-confirm-button = { $amount } 환불
console-confirm-ends = 이 주문은 종료됩니다.
console-confirm-kept = 환불 후 남는 결제 금액은 { $amount }입니다.
console-confirm-no-units = 금액만 환불합니다. 수량과 주문 상태는 그대로입니다.
console-confirm-outside = 외부에서 결제된 주문입니다. 직접 송금한 뒤 환불 완료 처리하세요.
console-confirm-restock = 이 수량은 다시 판매됩니다.
console-confirm-scrap = 이 수량은 폐기되며, 다시 판매되지 않습니다.
console-confirm-title = { $amount } 환불을 진행할까요?
console-confirm-with-fee = 배송비 { $fee } 포함, 남은 결제 금액을 모두 환불합니다.
console-codes-revoke = 코드 회수
console-codes-revoke-note = 이 코드로 한 주문과 대기는 유지됩니다.

console-customers-unavailable = 지금은 감사 기록을 남길 수 없어 고객 정보를 표시하지 못합니다. 페이지를 새로 고쳐 다시 시도하세요.

console-drop-closing-early = 시작 시각 이후의 미래 시각을 입력하세요.
console-drop-new = 새 드롭
console-drop-opening-far = 5년 넘게 남은 시각입니다. 연도를 확인하세요.
console-drop-opening-past = 이미 지난 시각입니다. 지금 시작하려면 비워 두세요.
console-drop-product-exists = 이 양식으로 이미 만든 상품이 있습니다:
console-drop-profile-missing = 쇼핑몰의 시간대나 통화가 아직 없습니다. 설정하기 전에는 시각이 UTC 기준이고, 가격에 통화를 함께 적어야 합니다.
console-drop-sale = 판매
console-drop-sent-before = 이 양식은 다른 내용으로 이미 제출되었습니다
console-drop-sent-before-detail = 만들어진 내용을 상품 메뉴에서 확인하고 수정하세요. 아래 양식을 제출하면 드롭이 하나 더 만들어집니다.
console-drop-ships = 배송 여부
console-drop-ships-nothing = 배송 없음 (티켓, 방문 수령)
console-drop-ships-parcel = 택배로 배송
console-drop-size-twice = 이미 입력한 사이즈입니다.
console-drop-sizes-or-units = 사이즈나 색상별 수량과 옵션이 없는 상품의 수량 중 한쪽만 입력하세요.
console-drop-to-profile = 먼저 설정하기
console-drop-units-without-sizes = 사이즈와 색상이 없으면 전체 수량
console-drop-waitlist-hint = 품절 후에 온 구매자가 결제되지 않은 수량을 순서대로 기다릴 수 있습니다.
console-draw-fixed-note = 구매자는 시작 전에 응모하고, 대기 신청이 켜집니다. 첫 응모가 들어오면 추첨 방식은 바꿀 수 없고, 시작 시각은 늦출 수만 있습니다.
console-draw-entered = 이미 응모한 구매자가 있어 추첨 방식은 바꿀 수 없습니다. 시작 시각은 늦출 수 있습니다.
console-draw-postpone-note = 응모와 응모 확인증은 그대로 유효합니다. 추첨을 검증하는 사람은 누구나 연기된 사실을 볼 수 있습니다.

console-edit-archive-note = 보관된 주문은 고객에게 표시되지 않으며, 되돌릴 수 없습니다.
console-edit-block-note = 이 사용자는 로그인하거나 주문할 수 없게 됩니다.
console-edit-deadline-note = 기존 주문의 결제 기한은 그대로입니다.
console-edit-discard = 취소
console-edit-discontinue-note = 이 상품과 그 판매는 더 이상 주문을 받지 않습니다.
console-edit-draft-note = 구매자에게 이 상품과 판매가 더 이상 보이지 않습니다.
console-edit-general-stock-note = 판매에 배정되지 않은 수량을 1인당 한도 없이 언제든 구매할 수 있게 됩니다.
console-edit-limit-note = 이미 주문한 수량은 그대로 유지됩니다.
console-edit-opening-note = 기다리는 구매자에게 새 카운트다운이 표시됩니다.
console-edit-preview-changes = 변경 내용 미리 보기
console-edit-price-note = 기존 주문의 가격은 그대로입니다.
console-edit-return-timer-note = 이 시간이 지나면 상품이 도착하지 않아도 반품이 환불됩니다. 해당 수량은 다시 판매되지 않습니다.
console-edit-role-note = 새 역할은 즉시 적용됩니다.
console-edit-save = 저장
console-edit-settings-hint = 시간은 15분, 2시간, 30일처럼 단위와 함께 입력하세요. 자동 처리를 끄려면 해당 항목을 비워 두세요.
console-edit-ship-timer-note = 실제로 발송하지 않아도 이 시간이 지나면 발송 처리되고, 송장 목록에서 빠집니다.
console-edit-tax-note = 기존 주문의 세율은 그대로입니다.
console-edit-terms-note = 기존 주문에는 주문할 때 안내한 조건이 그대로 표시됩니다.
console-edit-timer-off-note = 이미 대기 중인 주문을 포함해, 이제 이 단계는 직원이 직접 처리해야 합니다.
console-edit-what-will-change = 변경될 내용

console-export-download = 내려받기
console-export-labels = 송장 목록
console-export-labels-note = 결제 완료된 주문과 배송지입니다. 환불된 수량은 빠지며, 감사 기록에 남습니다.
console-export-orders-note = 주문 상품마다 한 행입니다. order_total은 행마다 반복되므로 합계에는 line_total, paid_amount, refunded_amount를 사용하세요.
console-export-sale = 판매
console-export-title = 내보내기
console-exchange = 교환
console-exchange-note = 가격이 같고 재고가 있는 다른 옵션으로 교환합니다. 구매자에게 메일이 발송됩니다.
console-exchange-none = 이 상품에는 판매 중인 다른 옵션이 없습니다.
console-exchange-no-free-units = 이 옵션은 남은 수량이 부족하거나 대기 중인 고객이 있습니다.
console-exchange-for = 교환할 옵션

console-field-invalid-options = “사이즈: 270”처럼 옵션마다 이름과 값을 한 번씩 입력하세요.

console-history-expired = 보관 기간이 지난 이벤트입니다.
console-history-history = 진행 내역
console-history-keep-searching = 사이에 내역이 더 있을 수 있습니다: 계속 찾기

console-member-no-spare-voter = 변경 후에는 노드가 하나만 더 멈춰도 판매가 중단됩니다.
console-member-voters-unchanged = 투표 노드는 그대로입니다. 잃어도 되는 노드: { $count }
console-message-write = 고객에게 메일 쓰기
console-message-to = 받는 사람
console-message-to-buyers = 구매자 ({ $count }명)
console-message-to-line = 대기자 ({ $count }명)
console-message-to-all = 모두 (최대 { $count }명)
console-message-preview = 미리 보기
console-message-send = 모두에게 보내기
console-message-send-test = 나에게 테스트 메일 보내기
console-message-sending = 지금까지 등록된 메일: { $count }통.
console-message-sent = 모든 메일이 발송 대기열에 등록되었습니다: { $count }통.
console-message-edit = 수정
console-message-outbox = 발송 대기열 보기
console-message-no-promotions = 이 주문이나 판매에 관한 내용만 적어 주세요. 이 메일에는 수신 거부 기능이 없으므로 광고를 보내면 안 되며, 인증 코드까지 스팸으로 분류될 수 있습니다.
console-message-no-account = 계정이 없는 고객에게는 메일이 발송되지 않습니다.

console-new-sale-no-variant = 옵션 하나 이상의 수량을 입력하세요.
console-new-sale-units-of-variants = 옵션별 수량. 비워 둔 옵션은 판매에서 빠집니다.

console-next-page = 다음 페이지

console-nothing-here = 내역이 없습니다.
console-notice-line = 대기 중인 { $number }명에게 메일이 발송됩니다.
console-notice-buyers = 발송 전인 주문 { $number }건에 새 날짜가 적용되고, 구매자에게 메일이 발송됩니다.
console-notice-shipping = 대기 중인 고객은 { $number }명입니다. 배송비가 바뀌거나 배송 국가에서 빠지는 고객에게는 메일이 발송됩니다.
console-notice-leftovers = 연기하면 이 판매의 미판매 수량을 가져간 이후 판매와 주문도 함께 연기됩니다.

console-order-address-required = 아직 배송지가 없습니다. 배송지를 입력해야 결제할 수 있습니다.
console-order-assumed = 자동 처리
console-order-assumed-note = 시간이 지나 자동으로 처리된 상태입니다. 실제로 확인된 것은 아닙니다.
console-order-test = 테스트 주문입니다. 실제 결제가 아니므로 발송하지 마세요.
console-order-title = 주문 { $number }

console-orders-by-customer = 고객의 모든 주문
console-orders-no-address = 배송지가 없는 주문입니다.
console-orders-search-label = 주문 번호, 이름, 이메일, @도메인, 도로명, 전화번호

console-outbox-intro = 아직 끝나지 않은 메일과 결제 요청입니다.
console-outbox-latest-deliveries = 최근 전송

console-payments-under-review = 결정하기 전에는 이 주문이 발송되지 않습니다.
console-pay-within-default = 결제 기한을 비워 두면 { $time }입니다.

console-percent-invalid = 0부터 100까지의 백분율을 입력하세요 (예: 10, 7.7).

console-price-ambiguous = “{ $typed }”: 두 가지로 읽힐 수 있습니다. 천 단위 구분 기호 없이 입력하세요 (예: { $example }).
console-price-invalid = 금액을 숫자로 입력하세요 (예: { $example }).
console-price-no-currency = 통화를 함께 입력하세요 (예: 15000KRW).
console-price-unknown-currency = 알 수 없는 통화입니다: { $code }
console-price-sale-keeps = ‘{ $title }’ 판매는 자체 가격({ $price })을 유지합니다.
console-price-sale-takes = ‘{ $title }’ 판매에도 새 가격이 적용됩니다.
console-price-stops-following = 이제 상품 가격이 바뀌어도 이 판매는 자체 가격을 유지합니다.
console-price-of-all-variants = 지금 가격이 다른 옵션을 포함해 모든 옵션에 이 가격이 적용됩니다.
console-price-follows-product = 시작 전까지 상품 가격을 따름
console-price-pause-first = 가격을 바꾸려면 먼저 판매를 일시 중단하세요.
console-price-change = 가격 변경

console-product-all-variants = 모든 옵션
console-product-draft = 초안입니다. 구매자에게는 상품과 판매가 보이지 않습니다.
console-product-publish = 공개
console-product-variants = 옵션 { $count }개

console-refund-fee-note = 전액 또는 마지막 수량을 환불하면 배송비 { $fee }도 함께 환불됩니다.
console-refund-fee-last-unit = 마지막 수량을 환불하거나 발송할 상품이 남지 않으면 배송비 { $fee }도 함께 환불됩니다.
console-refund-invalid-amount = 0보다 큰 금액을 주문의 통화로 입력하세요 (예: { $example }).
console-refund-invalid-units = 1부터 남은 수량({ $left }개)까지의 정수를 입력하세요.
console-refund-includes-fee = 발송할 상품이 남지 않아 배송비 { $fee }도 포함됩니다.
console-refund-note = 환불 가능 금액은 { $left }입니다. 금액이나 수량을 입력하고, 전액 환불하려면 둘 다 비워 두세요. 수량만 입력하면 그 가격만큼 환불합니다. 사유는 구매자에게 표시됩니다.
console-refund-restock = 환불한 상품 처리
console-refund-review = 환불 내용 확인
console-refund-too-much = 최대 { $left }까지 환불할 수 있습니다.
console-refund-units = { $name } 수량 (최대 { $left }개)

console-sale-as-buyers-see-it = 구매자 화면
console-sale-latest-orders = 최근 주문
console-sale-per-second-whole-shop = 초당 건수 (쇼핑몰 전체)
console-sale-traffic-per-second = 노드별 초당 트래픽
console-sale-units = 수량

console-ships-from = { $day }부터 발송

console-shop-brand = 이름과 디자인
console-shop-brand-hint = 페이지와 메일에 표시됩니다. URL은 구매자가 접속하는 주소이며 (예: https://shop.example), 메일의 링크에 사용됩니다.
console-shop-conflict = 수정하는 동안 다른 사람이 쇼핑몰 정보를 저장했습니다. 그 변경 내용을 양식에 반영했습니다. 직접 변경한 항목: { $fields }. 다시 저장하면 둘 다 유지됩니다.
console-shop-country-twice = 두 번 입력된 국가입니다: { $country }
console-shop-pages-hint = 모든 페이지와 메일에 링크됩니다. 마크다운으로 작성하세요.
console-shop-pick-colour = 색상 선택
console-shop-region = 언어와 시간
console-shop-region-hint = 시간은 이 시간대로 입력하고 표시합니다.
console-shop-rest-of-world = 그 밖의 모든 국가
console-shop-rule-tax-hint = 세율을 입력하면 해당 국가로 배송되는 모든 상품에 적용됩니다. 수출은 0을 입력하세요. 비워 두면 상품별 세율이 적용됩니다.
console-shop-saved = 저장했습니다.
console-shop-seller-hint = 구매자와 계약하는 판매자의 정보이며, 누구나 볼 수 있습니다.
console-shop-shipping = 배송
console-shop-shipping-hint = 배송비마다 한 줄씩, 쇼핑몰의 통화로 입력하세요. 국가는 “대한민국, JP”처럼 이름이나 코드를 쉼표로 구분합니다. EU는 나머지 유럽 연합 국가, *는 그 밖의 모든 국가입니다. 목록에 없는 국가로는 주문할 수 없고, 모두 비워 두면 어디든 무료 배송입니다.
console-shop-terms-version = 현재 이용약관은 버전 { $version }입니다. 수정할 때마다 새 버전이 되며, 가입할 때 동의한 버전이 기록됩니다.
console-shop-unknown-country = 알 수 없는 국가입니다: “{ $typed }”. 국가 이름이나 KR 같은 코드를 입력하세요.
console-shop-use = { $value } 사용
console-shop-use-zone = 이 기기의 시간대 사용 ({ $value })

console-stock-summary = { $sold } 결제, { $held } 대기, { $available } 남음

console-tax-included = 세금 { $rate } 포함

console-time-after = 서머타임 전환 후
console-time-before = 서머타임 전환 전
console-time-invalid = 날짜와 시각을 입력하세요 (예: 2027-03-05 10:00).
console-time-repeated = 이날은 { $zone }의 서머타임이 끝나 이 시각이 두 번 있습니다. 아래에서 하나를 선택하세요.
console-time-skipped = 이날은 { $zone }의 서머타임이 시작되어 이 시각이 없습니다. 아래에서 다른 시각을 선택하세요.
console-time-which = 어느 시각인가요?

console-today-counted-from = { $time } 이전의 주문은 포함되지 않습니다.
console-today-days = 최근 { $days }일
console-today-drops = 진행 중이거나 예정된 판매
console-today-refunds = 환불은 실제 반환 전이라도 승인한 날에 집계됩니다. 패소한 분쟁도 포함됩니다.
console-today-revenue = 매출 (환불 차감)
console-today-sum = 최근 { $days }일 매출
console-today-tests = 테스트 주문이 있으면 합계에 포함됩니다.

console-totals-archived = 보관된 주문의 판매 수량 { $count }개는 합계에서 제외됩니다.
console-totals-tests-included = 테스트 주문 { $count }건이 합계에 포함되어 있습니다.
console-totals-tests-left-out = 테스트 주문 { $count }건은 합계에서 제외됩니다.
console-totals-title = 결제 및 환불 합계

console-users-sessions = 세션
console-variants-sort = 옵션 순서 변경
console-variants-sort-note = 번호가 작은 옵션부터 표시되며, 이 상품의 판매에도 적용됩니다. 하나만 옮기려면 그 번호만 바꾸세요.

## Labels of fields

word-accent_color = 강조 색상
word-code_login = 이메일 인증 코드로 로그인
word-countries = 국가
word-currency = 통화
word-day = 날짜
word-details = 자세히
word-draft = 초안
word-fee = 배송비
word-free_from = 무료 배송 기준 금액
word-images = 사진
word-included_tax = 포함된 세금
word-intro = 첫 화면 소개글
word-logo = 로고
word-option = 행의 옵션 이름
word-options = 옵션
word-pages = 약관과 정책
word-pages-privacy = 개인정보 처리방침
word-pages-returns = 반품 및 환불 정책
word-pages-terms = 이용약관
word-paid_tax = 결제액 중 세금
word-parent_id = 상품
word-payment_instructions = 계좌 이체 안내
word-position = 순서
word-refunded_tax = 환불액 중 세금
word-sale_only = 판매로만 구매 가능
word-seller = 판매자
word-seller-address = 사업장 주소
word-seller-email = 이메일
word-seller-legal_name = 상호와 대표자
word-seller-phone = 전화번호
word-seller-registration = 사업자등록번호, 통신판매업 신고번호
word-setup = 관리
word-shipping_fee = 배송비
word-show_customers = 주문에 고객 정보 표시
word-size = 사이즈
word-sku = SKU
word-subtotal = 상품 금액
word-system = 시스템
word-tax_basis_points = 세율
word-tax_rate = 세율 (%)
word-time_zone = 시간대
word-to_refund = 환불할 주문
word-to_ship = 발송 대기
word-today = 오늘
word-variant = 옵션

## Hints, shown below the field with the same name

word-hint-accent_color = 버튼과 링크의 색상입니다 (예: #d9412b).
word-hint-closes_at = 비워 두면 직접 종료할 때까지 판매합니다.
word-hint-code_login = 비밀번호 로그인도 계속 사용할 수 있습니다. 직원은 항상 비밀번호가 필요합니다.
word-hint-description = 마크다운: **굵게**, - 목록, [링크](https://…)
word-hint-draft = 공개하기 전에는 직원만 상품과 판매를 볼 수 있습니다.
word-hint-intro = 서식 없는 짧은 글을 1,000자까지 입력할 수 있습니다.
word-hint-opens_at = 비워 두면 지금 시작합니다.
word-hint-options = 예: “사이즈: 270”, “색상: 빨강, 사이즈: 270”
word-hint-payment_instructions = 미결제 주문에 표시됩니다. 예금주, 은행, 계좌 번호를 입력하세요.
word-hint-per_customer_limit = 모든 사이즈를 합한 수량입니다.
word-hint-sale_only = 판매에 배정되지 않았거나 판매 종료 후 남은 수량은 구매할 수 없습니다.
word-hint-show_customers = 페이지를 열 때마다 감사 기록에 남습니다. 끄면 배송지를 볼 때마다 사유를 입력해야 합니다.
console-attention-seen = { $count }건 확인 완료
console-order-reinstated = 복원된 주문이므로 여기에 기록한 입금액은 환불 대상이 됩니다. 이 주문 번호로 입금되었더라도 새 주문에 기록해 주세요:
console-late-transfer = 늦은 입금 기록
console-retry-refunds = 실패한 환불 모두 다시 시도
console-totals-failed-refunds = 환불에 실패한 주문: { $count }건.
console-message-stop = 발송 중지
console-message-stopped = 중지되었습니다. 이미 발송된 메일: { $count }통.
console-message-to-called-off = 판매 취소로 주문이 취소된 구매자 ({ $count }명)
console-export-door-list = 입장 명단
console-export-transactions-note = 결제와 환불마다 날짜와 세액이 포함된 한 행입니다.
console-receive-part = 일부 또는 손상된 반품 수령
console-receive-part-note = 입력한 수량만 환불됩니다.
console-receive-good = { $name }: 재판매 가능
console-receive-damaged = { $name }: 손상됨
console-confirm-restock-some = 일부 수량은 다시 판매되고 나머지는 폐기됩니다.
console-call-off-mixed = 다른 상품이 함께 있어 전체가 취소되는 미결제 주문: { $count }건.
console-call-off-handed-over = 전달 완료로 표시되어 자동으로 환불되지 않는 주문: { $count }건.
console-call-off-listed = 전달 완료되어 직접 결정해야 하는 주문: { $count }건.
console-field-duration = 15분, 2시간, 30일처럼 입력하세요.
console-field-duration-range = { $min }부터 { $max }까지의 시간을 입력하세요.
console-entries-search-id = 고객 ID
console-copy-link = 링크 복사
console-copied = 복사됨
console-embed = 내 사이트에 표시
console-embed-needs-url = 먼저 상점 설정에서 URL을 입력하세요.
console-drop-more = 추가 설정
console-inquiry-advice = 아직 지불 거절은 아닙니다. 구매자가 Klarna에 알린 반품일 수 있습니다. 기한 안에 이 금액을 환불하면 수수료 없이 끝납니다.
