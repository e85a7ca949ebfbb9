console-price-conflict = “{ $typed }”: 서로 다른 통화가 함께 적혀 있습니다. 하나만 입력하세요.
console-price-decimals =
    { $decimals ->
        [0] { $code } 금액에는 소수점을 쓸 수 없습니다 (예: { $example }).
       *[other] { $code } 금액은 소수점 아래 { $decimals }자리까지 입력하세요 (예: { $example }).
    }
console-price-exponent = “{ $typed }”: 지수 표기는 쓸 수 없습니다. 금액의 모든 자리를 입력하세요.
console-price-negative = 금액은 음수일 수 없습니다.
console-price-range = 범위가 아닌 하나의 금액을 입력하세요.
console-price-shared-symbol = { $symbol } 기호는 여러 통화에 쓰입니다. 통화 코드로 입력하세요 (예: { $code }).
console-price-too-large = 금액이 너무 큽니다.
