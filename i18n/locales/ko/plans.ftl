### When plans change: messages, calling a sale off, and corrections.

plans-revoke = 코드 회수
plans-revoke-note = 이 코드로 한 주문과 대기는 유지됩니다.
plans-exchange = 교환
plans-exchange-note = 가격이 같고 재고가 있는 다른 옵션으로 교환합니다. 구매자에게 메일이 발송됩니다.
plans-call-off = 판매 취소
plans-call-off-orders = 취소 및 환불될 주문: { $count }건. 발송된 주문과 다른 판매의 상품은 유지됩니다.
plans-call-off-line = 종료될 대기: { $count }건.
plans-call-off-mail = 해당 고객에게 사유가 담긴 메일이 한 통씩 발송됩니다.
plans-call-off-units = 수량은 상품 재고로 돌아갑니다. 판매 전용 상품이 아니면 바로 구매할 수 있게 됩니다.
plans-call-off-left = 취소된 판매입니다. 처리할 주문: { $orders }건, 종료할 대기: { $entries }건.
plans-call-off-shipped = 이미 발송 또는 전달되어 환불되지 않은 주문: { $count }건.
plans-message = 고객에게 메일 쓰기
plans-to = 받는 사람
plans-to-buyers = 구매자 ({ $count }명)
plans-to-line = 대기자 ({ $count }명)
plans-to-all = 모두 (최대 { $count }명)
plans-preview = 미리 보기
plans-send = 모두에게 보내기
plans-send-test = 나에게 테스트 메일 보내기
plans-edit = 수정
plans-outbox = 발송 대기열 보기
plans-sent = 모든 메일이 발송 대기열에 등록되었습니다: { $count }통.
plans-sending = 지금까지 등록된 메일: { $count }통.
plans-one-per-person = 1인 1회 제한
plans-accounts-alone = 한도가 계정만 기준으로 적용되어 ann@과 ann+1@이 각각 구매할 수 있습니다.
plans-not-cancelable = 결제 후 취소 불가
plans-cancel-until = { $time }까지 취소 가능
plans-date-changed = 주문 후 일정이 변경되었습니다
plans-called-off = 판매가 취소되었습니다
plans-not-on-offer = 현재 판매하지 않는 상품입니다. 대기 순번은 유지됩니다.
plans-terms-changed = 대기 신청 후 판매 조건이 변경되었습니다.

## Before an edit

plans-mail-line = 대기 중인 { $number }명에게 메일이 발송됩니다.
plans-mail-buyers = 발송 전인 주문 { $number }건에 새 날짜가 적용되고, 구매자에게 메일이 발송됩니다.
plans-mail-shipping = 대기 중인 고객은 { $number }명입니다. 배송비가 바뀌거나 배송 국가에서 빠지는 고객에게는 메일이 발송됩니다.
plans-keeps-price = ‘{ $title }’ 판매는 자체 가격({ $price })을 유지합니다.
plans-takes-price = ‘{ $title }’ 판매에도 새 가격이 적용됩니다.
plans-stops-following = 이제 상품 가격이 바뀌어도 이 판매는 자체 가격을 유지합니다.
plans-price-of-all = 지금 가격이 다른 옵션을 포함해 모든 옵션에 이 가격이 적용됩니다.
plans-follows = 시작 전까지 상품 가격을 따름
plans-pause-first = 가격을 바꾸려면 먼저 판매를 일시 중단하세요.
plans-change-price = 가격 변경
plans-draw-note = 구매자는 시작 전에 응모하고, 대기 신청이 켜집니다. 첫 응모가 들어오면 추첨 방식은 바꿀 수 없고, 시작 시각은 늦출 수만 있습니다.
plans-entered = 이미 응모한 구매자가 있어 추첨 방식은 바꿀 수 없습니다. 시작 시각은 늦출 수 있습니다.
plans-put-off = 응모와 응모 확인증은 그대로 유효합니다. 추첨을 검증하는 사람은 누구나 연기된 사실을 볼 수 있습니다.
plans-close-line = 대기 중인 { $number }명의 대기가 종료되고 메일이 발송됩니다.
plans-close-units = 종료 후에는 남은 수량(현재 { $number }개)을 일반 재고에서 1인당 한도 없이 바로 구매할 수 있습니다. 이를 막으려면 상품을 ‘판매로만 구매 가능’으로 설정하세요.
plans-pay-default = 결제 기한을 비워 두면 { $time }입니다. 추첨에서는 당첨자가 메일을 확인할 수 있도록 { $draw }입니다.

## Orders, for staff

plans-exchange-for = 교환할 옵션
plans-exchange-none = 이 상품에는 판매 중인 다른 옵션이 없습니다.
plans-no-free-units = 이 옵션은 남은 수량이 부족하거나 대기 중인 고객이 있습니다.
plans-refund-fee-note = 마지막 수량을 환불하거나 발송할 상품이 남지 않으면 배송비 { $fee }도 함께 환불됩니다.
plans-with-fee = 발송할 상품이 남지 않아 배송비 { $fee }도 포함됩니다.
plans-returning = 반품 중: { $count }개
plans-no-account = 계정이 없는 고객에게는 메일이 발송되지 않습니다.

## For buyers

plans-unnamed = 현재 판매하지 않는 상품
plans-withdrawn = 현재 판매하지 않습니다
plans-terms-now = 현재 조건은 다음과 같습니다.
plans-price-each = 가격: 개당 { $price }
plans-capped = 신청한 수량보다 적은 최대 { $count }개까지 구매할 수 있습니다.
plans-passed-holding = 이 판매에 결제하지 않은 다른 주문이 있습니다. 그 주문이 결제되거나 끝날 때까지 순번은 유지됩니다.
plans-lower = 수량 줄이기
plans-lower-hint = 순번은 유지되지만 수량을 다시 늘릴 수는 없습니다.
plans-lower-save = 이 수량으로 변경
plans-bound-final = { $name }: 배송이 없고 반품할 수 없는 상품이어서 이 주문은 취소할 수 없습니다.
plans-bound-late = { $name }: 취소 기한({ $time })이 지나 이 주문은 취소할 수 없습니다.
plans-return-units = { $name } (개당 { $price })
plans-return-some = 모두 반품할 때의 금액입니다. 일부만 반품하면 반품한 상품의 가격만 환불됩니다.
plans-return-nothing = 반품할 상품을 하나 이상 선택하세요.
plans-check-put-off = 응모가 시작된 뒤 상점이 이 추첨을 연기했습니다. 기존 응모와 응모 확인증은 그대로 유효합니다. 원래 예정된 시각:
