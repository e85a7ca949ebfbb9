### From a reservation to a binding order, and the end of a draw for those who did not win.

order-status-reserved = 결제 대기
order-status-reservation-expired = 예약 만료
order-not-binding-yet = 아직 주문한 것은 아닙니다.
order-to-payment = 결제 단계로 이동
order-use-address = 이 주소로 받기
order-cancel-reservation = 예약 취소
confirm-release-title = 예약 { $id }을(를) 취소할까요?
confirm-release-yes = 네, 예약을 취소합니다
confirm-keep-reservation = 아니요, 예약을 유지합니다
progress-order = 주문

checkout-order-free = 주문 확정하기
checkout-pay-now = 지금 결제하기
checkout-pay-now-sandbox = 지금 결제하기 (테스트, 실제 결제 없음)
checkout-to-transfer = 계좌 이체로 결제
checkout-commit-again = 배송지 변경으로 합계가 바뀌었습니다. 금액을 확인한 후 다시 주문해 주세요.
checkout-transfer-follows = 계좌 이체로 결제합니다. 입금 계좌는 주문 직후에 안내해 드립니다.
elsewhere-final-total = 세금 포함 합계: { $total }

delivery-time = 배송 기간: { $time }
delivery-available-from = { $date }부터 이용 가능
delivery-no-parcel = 배송이 없는 상품입니다
delivery-once-ordered = 주문 후 발송
delivery-once-paid = 결제 확인 후 발송
delivery-ships-from = { $date }부터 발송
delivery-ships-from-then = { $date }부터 발송, 이후 { $time }

wishlist-quantity-saved = 변경된 합계를 확인해 주세요
wishlist-quantity-saved-hint = 장바구니의 수량을 변경했습니다. 아직 예약되지는 않았습니다.

room-not-drawn = 아쉽게도 당첨되지 않았습니다
room-not-drawn-hint = 모든 상품이 앞 순서의 응모자에게 배정되었습니다. 청구된 금액은 없습니다.
room-comes-back = 재고가 다시 생길 경우를 위해 순서는 유지됩니다. 차례가 오면 이 페이지에 표시됩니다.
room-comes-back-mail = 순서는 유지되며, 재고가 다시 생겨 차례가 오면 메일로 알려 드립니다.
room-account-not-drawn = 미당첨 (순서 유지)

mail-order-reserved-subject = { $shop } 상품이 예약되었습니다 ({ $order })
mail-order-reservation-expired-subject = { $shop } 예약이 만료되었습니다 ({ $order })
mail-order-reserved = 예약 번호 { $order }(으)로 아래 상품을 확보해 두었습니다.
mail-order-complete-by = 아직 주문이 확정되지 않았습니다. 구매하시려면 { $time }까지 주문을 완료해 주세요. 이후에는 예약이 만료됩니다.
mail-order-link-complete = 주문 완료하기
mail-order-reservation-expired = 기한 안에 주문이 완료되지 않아 예약 { $order }이(가) 만료되었습니다.
mail-file-terms = 이용약관.txt
mail-file-returns = 반품정책.txt

word-delivery_time = 배송 기간
word-hint-delivery_time = 주문 버튼 위에 표시됩니다. 예: “영업일 기준 2~4일”
word-pickup_instructions = 방문 수령 안내
word-hint-pickup_instructions = 배송하지 않는 상품을 받을 장소와 시간입니다. 드롭의 안내를 바꾸면 진행 중인 주문에 메일이 발송됩니다.
order-pickup = 수령 장소:
checkout-copy = 복사
checkout-copy-this = { $what } 복사
checkout-copied = 복사됨
checkout-or-pay-online = 아직 입금하지 않으셨다면 온라인으로 결제하셔도 됩니다.
address-doubt-title = 주소를 확인해 주세요.
address-doubt-house-number = 건물 번호가 빠지지 않았나요?
address-doubt-postcode = 우편번호가 맞나요? { $country }의 우편번호 형식과 다릅니다.
address-doubt-keep = 주소가 정확하다면 버튼을 한 번 더 눌러 그대로 저장하세요.
waitlist-joined = 대기 신청이 완료되었습니다
waitlist-joined-next = 차례가 되면 상품을 확보해 두고 메일로 알려 드립니다. 이 페이지는 닫으셔도 됩니다.
gallery-enlarge = { $name } (크게 보기)
gallery-close = 닫기
slip-sender = 보내는 곳
slip-item = 상품
slip-sku = 상품 코드
order-next-address = 배송지를 입력해 주세요
order-next-name = 이름을 입력해 주세요
order-next-order = 확인하고 주문하기
order-next-order-by-transfer = 계좌 이체로 주문하기
order-next-transfer = { $amount } 입금해 주세요
order-next-pay = 주문을 결제해 주세요
order-next-pay-amount = { $amount } 결제하기
order-name-for-pick-up = 수령할 때 확인할 이름
order-total-with-shipping = 합계: { $total } (배송비 { $fee } 포함)
terms-pick-up = 직접 수령 (배송 없음)
auth-other-ways = 다른 방법으로 로그인
