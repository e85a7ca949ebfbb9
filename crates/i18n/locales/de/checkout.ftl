### From a reservation to a binding order, and the end of a draw for those who did not win.

order-status-reserved = Für Sie reserviert
order-status-reservation-expired = Reservierung abgelaufen
order-not-binding-yet = Sie haben noch nicht bestellt.
order-to-payment = Weiter zur Zahlung
order-use-address = Diese Adresse verwenden
order-cancel-reservation = Reservierung aufheben
confirm-release-title = Reservierung { $id } aufheben?
confirm-release-yes = Ja, Reservierung aufheben
confirm-keep-reservation = Nein, Reservierung behalten
progress-order = Bestellung

checkout-order-free = Kostenlos bestellen
checkout-pay-now = Jetzt bezahlen
checkout-pay-now-sandbox = Jetzt bezahlen (Test, es fließt kein Geld)
checkout-to-transfer = Weiter mit Überweisung
checkout-commit-again = Mit der Adresse hat sich der Gesamtbetrag geändert. Bitte prüfen Sie ihn und bestellen Sie erneut.
checkout-transfer-follows = Sie zahlen per Überweisung. Die Bankverbindung erhalten Sie direkt nach der Bestellung.
elsewhere-final-total = Gesamtbetrag inkl. Steuern: { $total }

delivery-time = Lieferzeit: { $time }
delivery-available-from = verfügbar ab { $date }
delivery-no-parcel = entfällt, da nichts versandt wird
delivery-once-ordered = Versand nach Bestelleingang
delivery-once-paid = Versand nach Zahlungseingang
delivery-ships-from = Versand ab { $date }
delivery-ships-from-then = Versand ab { $date }, danach { $time }

wishlist-quantity-saved = Bitte prüfen Sie den neuen Gesamtbetrag
wishlist-quantity-saved-hint = Wir haben die Mengen in Ihrem Warenkorb aktualisiert. Es ist noch nichts reserviert.

room-not-drawn = Sie wurden leider nicht gezogen
room-not-drawn-hint = Alle Artikel sind für Teilnehmende mit einem besseren Platz reserviert. Für Sie entstehen keine Kosten.
room-comes-back = Sie behalten Ihren Platz, falls wieder etwas frei wird. Ob Sie nachrücken, sehen Sie auf dieser Seite.
room-comes-back-mail = Sie behalten Ihren Platz. Wird wieder etwas frei und Sie rücken nach, erhalten Sie eine E-Mail.
room-account-not-drawn = Nicht gezogen, Sie können noch nachrücken

mail-order-reserved-subject = Für Sie reserviert bei { $shop }: { $order }
mail-order-reservation-expired-subject = Ihre Reservierung { $order } bei { $shop } ist verfallen
mail-order-reserved = Unter der Nummer { $order } haben wir für Sie reserviert:
mail-order-complete-by = Die Reservierung ist unverbindlich. Wenn Sie bestellen möchten, schließen Sie die Bestellung bitte bis { $time } ab. Danach verfällt die Reservierung.
mail-order-link-complete = Weiter zur Bestellung
mail-order-reservation-expired = Ihre Reservierung { $order } ist abgelaufen. Die Artikel sind wieder freigegeben.
mail-file-terms = AGB.txt
mail-file-returns = Widerruf-und-Rueckgabe.txt
order-pickup = Hier holen Sie Ihre Bestellung ab:
checkout-copy = Kopieren
checkout-copy-this = { $what } kopieren
checkout-copied = Kopiert
checkout-or-pay-online = Falls Sie noch nicht überwiesen haben, können Sie stattdessen online zahlen.
address-doubt-title = Bitte prüfen Sie Ihre Adresse.
address-doubt-house-number = Fehlt die Hausnummer?
address-doubt-postcode = Stimmt die Postleitzahl? Sie hat nicht die übliche Form für dieses Land: { $country }.
address-doubt-keep = Wenn die Adresse so stimmt, senden Sie sie einfach noch einmal ab.
waitlist-joined = Sie stehen auf der Warteliste
waitlist-joined-next = Sobald Sie an der Reihe sind, reservieren wir den Artikel für Sie und schicken Ihnen eine E-Mail. Sie können diese Seite schließen.
gallery-enlarge = { $name } (vergrößern)
gallery-close = Schließen
slip-sender = Absender
slip-item = Artikel
slip-sku = Artikelnummer

word-delivery_time = Lieferzeit
word-hint-delivery_time = Steht über dem Bestellbutton, zum Beispiel „2 bis 4 Werktage“.
word-pickup_instructions = Abholung
word-hint-pickup_instructions = Wo und wann Käufer Artikel ohne Versand erhalten. Ändern Sie die Hinweise eines Drops, bekommen seine offenen Bestellungen eine E-Mail.
order-next-address = Adresse eingeben
order-next-name = Namen eingeben
order-next-order = Prüfen und bestellen
order-next-order-by-transfer = Per Überweisung bestellen
order-next-transfer = { $amount } überweisen
order-next-pay = Bestellung bezahlen
order-next-pay-amount = { $amount } bezahlen
order-name-for-pick-up = Ihr Name, für die Abholung
order-total-with-shipping = Gesamt: { $total }, inkl. { $fee } Versand
terms-pick-up = Abholung, kein Versand
auth-other-ways = Anders anmelden
