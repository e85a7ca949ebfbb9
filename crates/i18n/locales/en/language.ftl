### How this language writes amounts, times and durations. Symbols and patterns follow Unicode CLDR.

language-name = English
format-decimal-separator = .
format-group-separator = ,
format-percent = { $number }%
# $amount is already formatted, such as 1,234.50. $currency is an ISO 4217 code.
format-money =
    { $currency ->
        [AUD] A${ $amount }
        [BRL] R${ $amount }
        [CAD] CA${ $amount }
        [CNY] CN¥{ $amount }
        [EUR] €{ $amount }
        [GBP] £{ $amount }
        [HKD] HK${ $amount }
        [ILS] ₪{ $amount }
        [INR] ₹{ $amount }
        [JPY] ¥{ $amount }
        [KRW] ₩{ $amount }
        [MXN] MX${ $amount }
        [NZD] NZ${ $amount }
        [PHP] ₱{ $amount }
        [TWD] NT${ $amount }
        [USD] ${ $amount }
        [VND] ₫{ $amount }
        [XCD] EC${ $amount }
       *[other] { $currency }{ "\u00A0" }{ $amount }
    }

format-date =
    { $month ->
        [1] Jan
        [2] Feb
        [3] Mar
        [4] Apr
        [5] May
        [6] Jun
        [7] Jul
        [8] Aug
        [9] Sep
        [10] Oct
        [11] Nov
       *[12] Dec
    } { $day }, { $year }
# $date is format-date, and $weekday is 1 on Mondays. $hour is 1 to 12; $hour24, 00 to 23, can take
# the place of $hour and $period. $minute may include seconds.
format-date-time =
    { $weekday ->
        [1] Mon
        [2] Tue
        [3] Wed
        [4] Thu
        [5] Fri
        [6] Sat
       *[7] Sun
    }, { $date }, { $hour }:{ $minute } { $period ->
        [am] AM
       *[pm] PM
    } { $zone }

# A countdown of a day or more. $clock is hours, minutes and seconds.
countdown-days = { $days }d { $clock }

format-days =
    { $count ->
        [one] 1 day
       *[other] { $count } days
    }
format-hours =
    { $count ->
        [one] 1 hour
       *[other] { $count } hours
    }
format-minutes =
    { $count ->
        [one] 1 minute
       *[other] { $count } minutes
    }
format-seconds = { $count } seconds
