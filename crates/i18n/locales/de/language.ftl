### German, for everything that buyers see. It was written by a language model, and nobody has reviewed it.
### Amounts, times and durations follow Unicode CLDR.

language-name = Deutsch
format-decimal-separator = ,
format-group-separator = .
format-percent = { $number }{ "\u00A0" }%
format-money =
    { $amount }{ "\u00A0" }{ $currency ->
        [EUR] €
        [GBP] £
        [JPY] ¥
        [KRW] ₩
        [USD] $
       *[other] { $currency }
    }
format-date =
    { $day }. { $month ->
        [1] Jan.
        [2] Feb.
        [3] März
        [4] Apr.
        [5] Mai
        [6] Juni
        [7] Juli
        [8] Aug.
        [9] Sept.
        [10] Okt.
        [11] Nov.
       *[12] Dez.
    } { $year }
format-date-time =
    { $weekday ->
        [1] Mo.
        [2] Di.
        [3] Mi.
        [4] Do.
        [5] Fr.
        [6] Sa.
       *[7] So.
    }, { $date }, { $hour24 }:{ $minute } Uhr { $zone ->
        [CET] MEZ
        [CEST] MESZ
       *[other] { $zone }
    }
countdown-days = { $days } Tg. { $clock }
# Sentences use these in the nominative or accusative.
format-days =
    { $count ->
        [one] 1 Tag
       *[other] { $count } Tage
    }
format-hours =
    { $count ->
        [one] 1 Stunde
       *[other] { $count } Stunden
    }
format-minutes =
    { $count ->
        [one] 1 Minute
       *[other] { $count } Minuten
    }
format-seconds = { $count } Sekunden
