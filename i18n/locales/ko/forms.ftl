### Why a form was refused, in the words of the person who sent it.

## What is wrong with a field. Each is a whole sentence, shown beside it.

field-required = 필수 항목입니다.
field-choose-one = 하나 이상 선택해 주세요.
field-invalid = 사용할 수 없는 값입니다. 잘못 입력하지 않았는지 확인해 주세요.
field-invisible = 줄바꿈과 보이지 않는 문자를 지우거나 다시 입력해 주세요.
field-too-long = { $max }자 이내로 입력해 주세요.
field-too-long-whole = 너무 깁니다. 줄여서 입력해 주세요.
field-too-short = { $min }자 이상 입력해 주세요.
field-too-many = 최대 { $max }개까지 가능합니다.
field-too-common = 추측하기 쉬운 비밀번호입니다. 다른 비밀번호를 입력해 주세요.
field-number = 3이나 1000처럼 정수를 입력해 주세요.
field-number-range = { $min }부터 { $max }까지의 정수를 입력해 주세요.
field-number-least = { $min } 이상의 정수를 입력해 주세요.
field-number-signed = -{ $max }부터 { $max }까지, 0이 아닌 정수를 입력해 주세요.
field-out-of-range = 값이 너무 크거나 작습니다.
field-amount-range = 통화의 최소 단위로 0부터 { $max }까지의 금액을 입력해 주세요.
field-flag = 예 또는 아니요를 선택해 주세요.
field-date = 2027-03-01처럼 연도부터 날짜를 입력해 주세요.
field-email = ann@example.com 형식의 이메일 주소를 입력해 주세요.
field-email-too-long = 이메일 주소는 254자까지, @ 앞은 64자까지 입력할 수 있습니다.
field-email-unchanged = 이미 이 계정에서 사용 중인 주소입니다.
field-phone = 지역 번호를 포함해 15자리 이내의 전화번호 하나를 입력해 주세요 (예: 010-1234-5678, +82 10 1234 5678).
field-country = 목록에서 국가를 선택해 주세요.
field-required-in-country = { $country } 주소에는 필수 항목입니다.
field-choice = 목록에서 선택해 주세요.
field-url = https://shop.example/cup.jpg처럼 전체 웹 주소를 공백 없이 입력해 주세요.
field-shop-url = https://shop.example처럼 ‘?’와 ‘#’이 없는 웹 주소를 입력해 주세요.
field-webhook-url = https://로 시작하고 비밀번호와 ‘#’이 없는 공개 주소를 입력해 주세요. 사설 주소는 cluster.toml에서 허용해야 합니다.
field-colour = #d9412b처럼 색상을 입력해 주세요.
field-networks = 203.0.113.0/24처럼 IP 주소나 네트워크를 입력해 주세요.
field-events = order.paid처럼 이벤트 종류를 입력하세요. 비워 두면 모든 이벤트를 받습니다.
field-sale-id = 판매 페이지에 있는 ID를 붙여 넣어 주세요.
field-picture = 이 사진이 더 이상 없습니다. 다시 올려 주세요.
field-tracking-shortened = 스프레드시트에서 축약된 번호입니다. 열 서식을 텍스트로 바꾸거나 택배사에서 번호를 복사해 주세요.
field-tracking = 택배사에서 받은 운송장 번호를 입력해 주세요. 숫자가 하나 이상 있어야 합니다.
field-closing = 종료 시각은 시작 시각보다 늦어야 합니다.
field-sale-times = 판매가 이미 끝났거나, 시작 시각이 하루 넘게 지났거나 5년 넘게 남았습니다.
field-options-count = 옵션은 { $min }개부터 { $max }개까지 입력해 주세요.
field-duplicate = 이미 있는 항목입니다.
field-inherited = 옵션은 상품의 값을 따릅니다. 상품에서 변경해 주세요.
field-is-variant = 옵션에는 옵션을 추가할 수 없습니다. 상품에 추가해 주세요.
field-has-stock = 이 상품에는 자체 재고나 판매 이력이 있습니다. 옵션은 재고 0으로 만든 상품에만 추가할 수 있습니다.
field-other-currency = 상점의 통화를 사용하고, 모든 줄에 같은 통화를 입력해 주세요.
field-no-units = 돌려받는 수량이 없는 환불입니다. 수량을 입력하거나 이 항목을 기본값으로 두세요.
field-too-precise = 결제사가 이 통화를 10 단위로만 환불합니다. 0으로 끝나는 금액을 입력해 주세요.
field-reload = 오래된 페이지입니다. 새로 고친 후 다시 시도해 주세요.
field-provider = 사용할 수 없는 결제 수단입니다. 다른 수단을 선택해 주세요.

## Refusals whose text in the API names its fields, headers or commands.

refusal-failed-title = 처리하지 못했습니다
refusal-busy-title = 다시 시도해 주세요
refusal-changed-title = 그사이 내용이 바뀌었습니다
refusal-changed-kept = 수정하는 동안 내용이 바뀌었습니다. 수정한 항목은 그대로 두고 나머지 항목에는 최신 값을 불러왔습니다. 확인한 후 다시 보내 주세요.
refusal-sent-before = 이미 다른 내용으로 보낸 양식입니다. 페이지를 새로 고쳐 저장된 내용을 확인해 주세요.
refusal-form-too-large = 입력한 내용이 너무 깁니다. 최대 { $kib } KiB까지 보낼 수 있습니다. 돌아가서 줄여 주세요.
refusal-wrong-password = 비밀번호가 올바르지 않습니다.
refusal-wait-seconds = { $count }초 후에 다시 시도해 주세요.
refusal-wait-minutes = { $count }분 후에 다시 시도해 주세요.
refusal-internal = 서버에 문제가 생겼습니다. 다시 시도해 보고, 계속되면 판매자에게 문의해 주세요.
refusal-price-changed = 총액이 바뀌었습니다. 돌아가서 확인한 후 다시 시도해 주세요.
refusal-payment-declined = 결제가 거절되었습니다. 주문이 미결제 상태인 동안 다시 시도할 수 있습니다.
refusal-payment-in-progress = 결제가 진행 중입니다. 주문에 결과가 표시될 때까지 기다려 주세요.
refusal-payment-method-missing = 먼저 결제 수단을 선택해 주세요.
refusal-too-many-pending = 미결제 주문은 { $count }건까지 가능합니다. 먼저 기존 주문을 결제하거나 취소해 주세요.
refusal-waitlist-full = 이 대기열 또는 1인당 대기 건수가 한도({ $count }건)에 도달했습니다.
refusal-not-enough-units = 수량이 부족합니다. 사용 가능한 수량은 { $count }개입니다.
refusal-nothing-to-resolve = 이 결제에는 해당하는 미해결 사항이 없습니다.
refusal-refund-limit = 이 역할은 한 주문에서 통화의 최소 단위로 { $limit }까지만 환불할 수 있습니다. 관리자에게 요청하세요.
refusal-refund-exceeds = 이 주문에 남은 금액이나 수량보다 많습니다.
refusal-under-review = 발송하기 전에 결제 검토를 완료하거나 주문을 취소하세요.
refusal-already-reinstated = 이 주문은 이미 다른 주문으로 복원되었습니다.
refusal-second-factor-missing = 이 상점은 모든 직원에게 2단계 인증을 요구합니다. 콘솔에서 설정하세요.
