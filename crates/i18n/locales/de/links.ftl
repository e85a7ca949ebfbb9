# Buyers who leave the straight path, and links that are followed late.

card-see-product = Zum Produkt

cookies-blocked = Ihr Browser blockiert Cookies
cookies-blocked-hint = Ohne Cookies können Sie sich nicht anmelden und nichts kaufen, denn ein Cookie hält Sie angemeldet. Erlauben Sie Cookies für diese Website oder öffnen Sie den Link in einem anderen Browser.

login-for-order = Melden Sie sich an, um mit Ihrer Bestellung fortzufahren.
login-for-payment = Ihre Zahlung ist noch nicht abgeschlossen. Melden Sie sich jetzt mit dem Konto an, mit dem Sie bestellt haben, um sie abzuschließen.

returned-checking = Ihre Zahlung wird geprüft
returned-checking-hint = Bitte zahlen Sie nicht noch einmal. Sie erhalten eine E-Mail, sobald die Zahlung bestätigt ist.
returned-elsewhere = Ihre Bestellung finden Sie in dem Browser, in dem Sie bestellt haben. Oder melden Sie sich hier an.
returned-paid = Vielen Dank, Ihre Zahlung war erfolgreich
returned-unpaid = Ihre Zahlung war nicht erfolgreich

successor-link = Zum nächsten Drop
successor-shown = Der Drop aus Ihrem Link ist vorbei. Dies ist der nächste.

unfinished-another = Ein zweites Mal reservieren
unfinished-banner = Sie haben eine offene Bestellung.
unfinished-go-on = Zur Bestellung
unfinished-repeated = Sie haben diesen Artikel schon reserviert
unfinished-repeated-hint = Ihre Bestellung ist noch offen. Es wurde nichts zusätzlich reserviert.
unfinished-without-script = Schon reserviert? Zu Ihren Bestellungen.
successor-also = Auch in einem weiteren Drop

console-sale-more = Mehr
