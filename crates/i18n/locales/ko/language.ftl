language-name = 한국어
format-decimal-separator = .
format-group-separator = ,
format-percent = { $number }%
# CLDR has ₩15,000, but Korean shops write 15,000원.
format-money =
    { $currency ->
        [AUD] AU${ $amount }
        [BRL] R${ $amount }
        [CAD] CA${ $amount }
        [CNY] CN¥{ $amount }
        [EUR] €{ $amount }
        [GBP] £{ $amount }
        [HKD] HK${ $amount }
        [ILS] ₪{ $amount }
        [INR] ₹{ $amount }
        [JPY] JP¥{ $amount }
        [KRW] { $amount }원
        [MXN] MX${ $amount }
        [NZD] NZ${ $amount }
        [TWD] NT${ $amount }
        [USD] US${ $amount }
        [VND] ₫{ $amount }
        [XCD] EC${ $amount }
       *[other] { $currency }{ "\u00A0" }{ $amount }
    }

format-date = { $year }년 { $month }월 { $day }일
format-date-time =
    { $date } ({ $weekday ->
        [1] 월
        [2] 화
        [3] 수
        [4] 목
        [5] 금
        [6] 토
       *[7] 일
    }) { $period ->
        [am] 오전
       *[pm] 오후
    } { $hour }:{ $minute } { $zone }

countdown-days = { $days }일 { $clock }

format-days = { $count }일
format-hours = { $count }시간
format-minutes = { $count }분
format-seconds = { $count }초
