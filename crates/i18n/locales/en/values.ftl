# Why a typed price was refused. $example is a right one, such as 12.50.
console-price-conflict = “{ $typed }” names two different currencies. Keep one.
console-price-decimals =
    { $decimals ->
        [0] { $code } has no decimals. Write an amount such as { $example }.
       *[other] { $code } has { $decimals } decimals. Write an amount such as { $example }.
    }
console-price-exponent = “{ $typed }” has an exponent. Write all digits of the amount.
console-price-negative = An amount cannot be negative.
console-price-range = Write one amount, not a range.
console-price-shared-symbol = { $symbol } stands for several currencies. Write the currency’s code instead, such as { $code }.
console-price-too-large = This amount is too large.
