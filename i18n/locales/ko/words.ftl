## Pages

word-sales = 판매
word-products = 상품
word-orders = 주문
word-payments = 결제
word-files = CSV 파일
word-shop = 쇼핑몰
word-outbox = 전송 대기
word-webhooks = 웹훅
word-users = 사용자
word-api-keys = API 키
word-audit = 감사 기록
word-settings = 설정
word-cluster = 클러스터
word-ledger = 재고 원장
word-edit = 수정

## States

word-scheduled = 판매 예정
word-open = 판매 중
word-closed = 종료
word-sold_out = 품절
word-paused = 일시 중단
word-discontinued = 판매 중지
word-available = 판매 가능
word-out_of_stock = 재고 없음
word-payment_pending = 결제 대기
word-paid = 결제 완료
word-shipping = 배송 중
word-delivered = 배송 완료
word-return_requested = 반품 접수
word-confirmed = 구매 확정
word-canceled = 취소됨
word-returned = 반품 완료
word-expired = 기한 만료
word-payment_failed = 결제 실패
word-pending = 대기
word-confirming = 확인 중
word-failed = 실패
word-refund_pending = 환불 중
word-refunded = 환불 완료
word-waiting = 대기 중
word-active = 정상
word-blocked = 차단
word-erased = 삭제됨
word-enabled = 사용
word-disabled = 사용 안 함
word-failing = 실패 중
word-sent = 전송됨
word-test = 테스트
word-off = 사용 안 함
word-unlimited = 제한 없음
word-true = 예
word-false = 아니요
word-exact = 정확한 수량
word-bucketed = 대략적인 수량
word-hidden = 표시 안 함

## Roles

word-customer = 고객
word-support = 고객 지원
word-operator = 운영자
word-admin = 관리자
word-leader = 리더
word-voter = 투표 노드
word-learner = 학습 노드
word-drained = 드레인됨
word-unreachable = 연결 안 됨

## Fields and columns

word-name = 이름
word-title = 제목
word-opening = 시작
word-price = 가격
word-units = 수량
word-stock = 재고
word-description = 설명
word-image_url = 이미지 주소
word-no_shipping = 배송 없는 상품
word-returnable = 반품 가능
word-not_returnable = 반품 불가
word-ships_from = 발송 시작일 (예약 판매)
word-waitlist = 대기 신청 허용
word-product_id = 상품
word-opens_at = 시작 시각
word-closes_at = 종료 시각
word-per_customer_limit = 1인당 한도
word-disclosure = 구매자에게 보이는 재고
word-delta = 수량 (예: 10, -5)
word-reason = 사유
word-add_seconds = 연장할 시간 (초)
word-tracking_no = 운송장 번호
word-carrier = 택배사
word-reference = 입금 내역 등 참조 정보
word-pay_by = 결제 기한
word-paid_at = 결제 시각
word-returnable_until = 반품 기한
word-return_rejection = 반품 거절 사유
word-reinstates = 원래 주문
word-reinstated_as = 복원된 주문
word-placed_after = 주문 시각, 이후
word-placed_before = 주문 시각, 이전
word-restock = 재입고
word-status = 상태
word-role = 역할
word-email = 이메일
word-phone = 전화번호
word-recipient = 받는 사람
word-line1 = 주소
word-line2 = 상세 주소
word-postcode = 우편번호
word-city = 시·군·구
word-region = 시·도
word-country = 국가
word-password = 비밀번호
word-current_password = 내 비밀번호
word-scopes = 권한
word-networks = 허용 네트워크
word-ttl_seconds = 유효 기간 (초)
word-url = URL
word-events = 이벤트
word-after = 변경 후
word-before = 변경 전
word-field = 항목
word-time = 시각
word-created = 생성
word-expires = 만료
word-last_used = 마지막 사용
word-action = 작업
word-actor = 수행자
word-target = 대상
word-number = 번호
word-ticket = 접수 번호
word-total = 합계
word-items = 상품
word-event = 이벤트
word-kind = 종류
word-attempts = 시도 횟수
word-last_error = 마지막 오류
word-next_attempt = 다음 시도
word-failures = 실패 횟수
word-response = 응답
word-duration = 소요 시간
word-shipments = 발송 내역
word-line = 행
word-column = 열
word-problem = 문제
word-to_import = 가져올 행
word-imported = 가져온 행
word-unchanged = 변경 없는 행
word-user = 사용자

## Stock

word-held = 결제 대기
word-sold = 판매됨
word-scrapped = 폐기됨
word-stock_in = 입고
word-stock_out = 출고
word-scrap = 폐기
word-sell_again = 다시 판매
word-unscrap = 폐기 취소
word-allot = 배정
word-leftover = 잔여 수량 반환
word-hold = 주문
word-pay = 결제
word-release = 주문 해제
word-cancel = 취소
word-return_scrap = 반품 폐기

## Mail and payments

word-mail = 메일
word-payment = 결제
word-code = 인증 코드
word-already_registered = 가입 안내
word-password_changed = 비밀번호 변경
word-session_reuse = 세션 재사용
word-promoted = 대기 순서 도래
word-order = 주문
word-create = 생성
word-confirm = 승인
word-lookup = 조회
word-void = 승인 취소
word-refund = 환불
word-toss = 토스페이먼츠로 결제
word-stripe = 카드로 결제

## Events

word-order-created = 주문 접수
word-order-extended = 결제 기한 연장
word-order-paid = 결제 완료
word-order-shipping = 발송
word-order-delivered = 배송 완료
word-order-confirmed = 구매 확정
word-order-canceled = 주문 취소
word-order-expired = 기한 만료
word-order-return_requested = 반품 접수
word-order-returned = 반품 완료
word-order-payment_failed = 결제 실패로 주문 종료
word-order-address_changed = 배송지 변경
word-order-tracking_changed = 운송장 정보 변경
word-order-return_rejected = 반품 거절
word-order-return_withdrawn = 반품 철회
word-order-units_refunded = 일부 수량 환불
word-order-reinstated = 주문 복원
word-payment-confirming = 결제 승인 요청
word-payment-paid = 결제 승인
word-payment-declined = 결제 거절
word-payment-failed = 결제 최종 실패
word-payment-canceled = 결제 취소
word-payment-duplicate_capture = 중복 결제
word-payment-refund_requested = 환불 요청
word-payment-refunded = 환불 완료
word-payment-refund_failed = 환불 실패
word-payment-disputed = 이의 제기
word-payment-dispute_closed = 이의 제기 종료
word-payment-reviewed = 검토 완료

## Refunds and disputes

word-refunds = 환불 내역
word-amount = 금액
word-provider = 결제사
word-succeeded = 완료
word-review = 검토 필요
word-owed = 환불할 금액
word-refund_failed = 환불 실패
word-refunded_at_provider = 결제사에서 환불됨
word-disputed = 이의 제기됨
word-order_canceled = 주문 취소
word-order_returned = 반품
word-granted_by_staff = 직원이 환불
word-lines = 상품별 수량
word-refunded_quantity = 환불 수량
word-charged_back = 이의 제기로 회수됨
word-net = 순 결제액
word-payment_not_accepted = 늦거나 중복되거나 금액이 다른 결제
word-dispute-open = 이의 제기 진행 중
word-dispute-won = 이의 제기 승소
word-dispute-lost = 이의 제기 패소

## Why a payment failed, for its buyer

word-amount_too_small = 금액이 너무 적어 일부 결제 수단을 사용할 수 없습니다.
word-amount_too_large = 금액이 너무 커서 일부 결제 수단을 사용할 수 없습니다.
word-currency_not_supported = 이 통화로는 일부 결제 수단을 사용할 수 없습니다.
word-decline-card_declined = 카드사가 승인하지 않았습니다.
word-decline-reject_card_company = 카드사가 승인하지 않았습니다.
word-decline-insufficient_funds = 잔액이나 한도가 부족합니다.
word-decline-reject_card_payment = 잔액이나 한도가 부족합니다.
word-decline-expired_card = 유효 기간이 지난 카드입니다.
word-decline-invalid_card_expiration = 카드의 유효 기간을 확인하세요.
word-decline-incorrect_cvc = 보안 코드가 올바르지 않습니다.
word-decline-incorrect_number = 카드 번호가 올바르지 않습니다.
word-decline-invalid_card_number = 카드 번호가 올바르지 않습니다.
word-decline-action_required = 결제 창에서 결제를 마치지 않았습니다.
word-decline-authentication_required = 카드 인증에 실패했습니다.
word-decline-authentication_expired = 카드 인증이 만료되었습니다.
word-decline-pay_process_canceled = 결제를 취소했습니다.
word-decline-pay_process_aborted = 결제사가 결제를 중단했습니다.
word-decline-deposit_not_supported = 가상계좌로는 결제할 수 없습니다.
word-waitlist-promoted = 대기 순서 도래

## Settings

word-pay_within_seconds = 결제 기한 (초)
word-pay_attempts = 결제 시도 횟수
word-confirm_grace_seconds = 결제 중 연장 한도 (초)
word-max_pending_orders = 고객당 미결제 주문 수
word-waitlist_cap = 대기열 길이
word-refund_limit = 직원 환불 한도 (최소 화폐 단위)
word-ship_after_seconds = 자동 발송 처리 (초)
word-deliver_after_seconds = 자동 배송 완료 (초)
word-return_window_seconds = 반품 가능 기간 (초)
word-return_after_seconds = 자동 반품 완료 (초)
word-outage_grace_min_seconds = 보상할 최소 장애 시간 (초)
word-outage_grace_max_seconds = 장애 보상 한도 (초)
word-access_token_seconds = 액세스 토큰 수명 (초)
word-refresh_idle_seconds = 미사용 세션 수명 (초)
word-refresh_absolute_seconds = 세션 최대 수명 (초)
word-event_retention_seconds = 이벤트 보관 (초)
word-order_retention_seconds = 완료된 주문의 아카이브 시점 (초)
word-ledger_retention_seconds = 재고 원장의 아카이브 시점 (초)
word-receipt_retention_seconds = 멱등성 키 보관 (초)

## The cluster

word-node = 노드
word-api = API 주소
word-peer = 피어 주소
word-lag = 지연
word-disk_free = 디스크 여유
word-clock = 시계 오차
word-version = 버전
word-newest_backup = 최근 백업
word-certificate_expires = 인증서 만료
word-voters = 투표 노드
word-responding = 응답하는 노드
word-majority = 과반수
word-can_lose = 잃어도 되는 노드
word-cancel_until = 구매자 취소 기한
word-codes = 코드
word-promote = 승격
word-demote = 강등
word-remove = 제거
word-replace = 교체
word-drain = 드레인
word-undrain = 드레인 해제
word-transfer = 리더로 지정
word-requests = 요청
word-refusals = 거절
word-expiries = 만료
word-line_mails = 응모 및 품절 시 대기자에게 메일 발송
word-subject = 제목
word-text = 내용
