### Mails about accounts, orders and places in line. An empty line starts a new paragraph.

mail-greeting = Guten Tag!
mail-link-home = Zu { $shop }
mail-link-login = Anmelden
mail-link-forgot-password = Passwort zurücksetzen
mail-contact = Kontakt: { $contact }
mail-legal-terms = AGB
mail-legal-privacy = Datenschutzerklärung
mail-legal-returns = Widerruf und Rückgabe
mail-test-subject = Testnachricht von { $shop }
mail-test-body =
    Dies ist eine Testnachricht von { $shop }. Sie hat Sie erreicht, der Shop kann also E-Mails senden.

    Falls sie im Spam-Ordner lag, prüfen Sie die SPF- und DKIM-Einträge der Absenderdomain.
mail-sign-up-code-subject = Ihr Code für { $shop }: { $code }
mail-sign-up-code-intro = Mit diesem Code registrieren Sie sich bei { $shop }:
mail-sign-up-code-outro =
    Er gilt 10 Minuten. Bitte behalten Sie ihn für sich: Niemand von { $shop } wird Sie danach fragen.

    Wenn Sie sich nicht registrieren wollten, ignorieren Sie diese E-Mail. Ohne den Code geschieht nichts.
mail-sign-in-code-subject = Ihr Anmeldecode für { $shop }: { $code }
mail-sign-in-code-intro = Mit diesem Code melden Sie sich bei { $shop } an:
mail-sign-in-code-outro =
    Er gilt 10 Minuten. Bitte behalten Sie ihn für sich: Niemand von { $shop } wird Sie danach fragen.

    Wenn Sie ihn nicht angefordert haben, ignorieren Sie diese E-Mail. Ohne den Code geschieht nichts.
mail-connection-subject = Die Verbindung { $name } von { $shop } wurde geändert
mail-connection-body = Jemand mit dem Hauptschlüssel von { $shop } hat die Verbindung { $name } geändert oder entfernt. Verbindungen bestimmen, wohin Zahlungen und E-Mails gehen.
mail-joined-subject = Ein Server ist { $shop } beigetreten
mail-joined-body = Ein neuer Server hat eine Einladung verwendet und den Hauptschlüssel von { $shop } erhalten. Sein Knoten heißt { $name }.
mail-names-subject = Die Domains von { $shop } wurden geändert
mail-names-added = Die Domain { $name } wurde zu { $shop } hinzugefügt. Ihre Seiten führen zur Adresse des Shops.
mail-names-used = Die Adresse von { $shop } ist jetzt { $name }. Links in E-Mails führen dorthin, und alle müssen sich neu anmelden.
mail-names-removed = Die Domain { $name } wurde aus { $shop } entfernt. Links mit dieser Domain funktionieren nicht mehr.
mail-key-outro = Wenn das niemand aus Ihrem Team war, prüfen Sie sofort das Prüfprotokoll und ersetzen Sie den Hauptschlüssel.
mail-instructions-subject = Die Zahlungshinweise von { $shop } wurden geändert
mail-instructions-body = Die Angaben für Überweisungen an { $shop } wurden geändert. Wenn das niemand aus Ihrem Team war, prüfen Sie sie und das Prüfprotokoll sofort.
mail-use-password-subject = Melden Sie sich bei { $shop } mit Ihrem Passwort an
mail-use-password-body = Jemand, vermutlich Sie, hat bei { $shop } einen Anmeldecode angefordert. Ihr Konto braucht mehr Schutz, als ein Code bietet. Bitte melden Sie sich mit Ihrem Passwort an.
mail-authorization-lost-subject = { $shop } hat Ihre Zahlung storniert
mail-authorization-lost-body = Durch eine technische Störung ist bei { $shop } eine Ihrer letzten Bestellungen verloren gegangen, und wir können sie nicht ausführen. Das tut uns leid. Es wurde nichts abgebucht. Der auf Ihrer Karte reservierte Betrag von { $amount } wurde freigegeben. Das kann einige Tage dauern.
mail-order-lost-time = Sie haben diese Bestellung am { $time } aufgegeben. Ihre anderen Bestellungen betrifft diese Nachricht nicht.
mail-order-lost-subject = { $shop } hat Ihre Zahlung erstattet
mail-order-lost-body = Durch eine technische Störung ist bei { $shop } eine Ihrer letzten Bestellungen verloren gegangen, und wir können sie nicht ausführen. Das tut uns leid. Ihre Zahlung von { $amount } wurde auf das verwendete Zahlungsmittel erstattet. Die Gutschrift kann einige Tage dauern.
mail-already-registered-subject = Sie haben schon ein Konto bei { $shop }
mail-already-registered-body =
    Jemand, vermutlich Sie, wollte sich mit dieser E-Mail-Adresse bei { $shop } registrieren oder ein anderes Konto darauf umstellen. Sie hat schon ein Konto, daher wurde nichts geändert.

    Wenn Sie es waren, melden Sie sich einfach an. Ein vergessenes Passwort können Sie dort zurücksetzen.

    Wenn Sie es nicht waren, ist nichts zu tun: Niemand hatte Zugang zu Ihrem Konto.
mail-password-reset-subject = Passwort bei { $shop } zurücksetzen
mail-password-reset-intro = Jemand, vermutlich Sie, möchte das Passwort Ihres Kontos bei { $shop } zurücksetzen. Hiermit wählen Sie ein neues:
mail-password-reset-outro =
    Das funktioniert einmal, innerhalb von 10 Minuten. Bitte geben Sie es nicht weiter.

    Wenn Sie das nicht angefordert haben, ignorieren Sie diese E-Mail: Ihr Passwort bleibt, wie es ist.
mail-password-changed-subject = Ihr Passwort bei { $shop } wurde geändert
mail-password-changed-body =
    Das Passwort Ihres Kontos bei { $shop } wurde soeben geändert, und Ihre anderen Geräte wurden abgemeldet.

    Wenn Sie es waren, ist nichts zu tun.

    Wenn Sie es nicht waren, setzen Sie Ihr Passwort sofort zurück und benachrichtigen Sie { $shop }.
mail-password-changed-keys = Diese API-Schlüssel handeln mit Ihren Rechten und bleiben gültig. Lassen Sie jeden widerrufen, den Sie nicht kennen:

mail-api-key-subject = Für Ihr Konto bei { $shop } wurde ein API-Schlüssel erstellt
mail-api-key-intro = Dieser API-Schlüssel wurde soeben für Ihr Konto bei { $shop } erstellt. Er handelt mit Ihren Rechten:
mail-api-key-outro = Wenn Sie das nicht erwartet haben, setzen Sie Ihr Passwort über den Link auf der Anmeldeseite zurück, und behalten Sie diesen Schlüssel nicht.

mail-email-change-code-subject = Bestätigen Sie Ihre neue E-Mail-Adresse bei { $shop }: { $code }
mail-email-change-code-intro = Mit diesem Code wird dies die E-Mail-Adresse Ihres Kontos bei { $shop }:
mail-email-change-code-outro =
    Er gilt 10 Minuten. Bitte behalten Sie ihn für sich: Niemand von { $shop } wird Sie danach fragen.

    Wenn Sie ihn nicht angefordert haben, ignorieren Sie diese E-Mail. Ohne den Code geschieht nichts.
mail-email-changed-subject = Ihre E-Mail-Adresse bei { $shop } wurde geändert
mail-email-changed-body =
    Ihr Konto bei { $shop } hat jetzt eine andere E-Mail-Adresse. Nachrichten zu Ihren Bestellungen gehen dorthin, und mit dieser können Sie sich nicht mehr anmelden.

    Wenn Sie es waren, ist nichts zu tun.

    Wenn Sie es nicht waren, kennt jemand Ihr Passwort. Bitte benachrichtigen Sie { $shop } sofort.
mail-session-reuse-subject = Ein Gerät wurde bei { $shop } abgemeldet
mail-session-reuse-body =
    Eine alte Anmeldung eines Ihrer Geräte wurde bei { $shop } erneut verwendet. Jemand könnte sie kopiert haben, daher haben wir dieses Gerät abgemeldet.

    Wenn Ihnen sonst nichts auffällt, melden Sie sich einfach neu an.

    Im Zweifel ändern Sie Ihr Passwort: Das meldet auch alle anderen Geräte ab.
mail-second-factor-changed-subject = Ihr zweiter Faktor bei { $shop } wurde geändert
mail-second-factor-changed-body = Der zweite Faktor Ihres Kontos wurde eingerichtet oder entfernt, oder seine Wiederherstellungscodes wurden ersetzt. Wenn Sie das weder getan noch veranlasst haben, ändern Sie Ihr Passwort und benachrichtigen Sie sofort einen Administrator.
mail-second-factor-guessed-subject = Falsche Codes für Ihr Konto bei { $shop }
mail-second-factor-guessed-body = Jemand hat Ihr richtiges Passwort und sechs falsche Codes in Folge eingegeben. Wenn Sie das nicht waren, kennt jemand Ihr Passwort: Ändern Sie es jetzt.

mail-order-test-subject = [Test] { $subject }
mail-order-test = Dies ist eine Testbestellung. Es wurde kein echtes Geld abgebucht, und es wird keines erstattet.
mail-order-items = Artikel:
mail-order-item = { $quantity } x { $name }
mail-order-item-each = je { $amount }
mail-order-item-ships-from = Vorbestellung: Versand ab { $date }
mail-order-item-not-returnable = Keine Rückgabe
mail-order-item-cancel-until = Stornierbar bis { $time }
mail-order-item-not-cancelable = Nach der Zahlung nicht stornierbar
mail-order-subtotal = Zwischensumme
mail-order-shipping-fee = Versand
mail-order-shipping-fee-none = Kostenlos
mail-order-shipping-fee-unknown = Noch nicht enthalten
mail-order-total = Gesamt
mail-order-tax = Inkl. { $rate } MwSt. ({ $amount })
mail-order-phone = Telefon: { $phone }
mail-order-address = Lieferadresse:
mail-order-carrier = Versanddienstleister: { $carrier }
mail-order-tracking-number = Sendungsnummer: { $number }
mail-order-not-returnable = Keine Rückgabe:
mail-order-no-return = Die Artikel dieser Bestellung können nicht zurückgegeben werden.
mail-order-reason = Grund: { $reason }
mail-order-link = Bestellung ansehen
mail-order-link-pay = Bestellung bezahlen
mail-order-promoted-subject = Es hat geklappt bei { $shop }: Bestellung { $order }
mail-order-promoted = Sie standen bei { $shop } auf der Warteliste und sind jetzt an der Reihe. Unter der Nummer { $order } haben wir für Sie reserviert:
mail-order-won-subject = Sie haben die Verlosung bei { $shop } gewonnen: Bestellung { $order }
mail-order-won = Sie haben die Verlosung bei { $shop } gewonnen! Unter der Nummer { $order } haben wir für Sie reserviert:
mail-order-promoted-pay-by = Bitte zahlen Sie bis { $time }. Danach geht der Artikel an die nächste Person.
mail-order-held = Vielen Dank für Ihre Bestellung { $order }! Wir reservieren für Sie:
mail-order-held-pay-by = Bitte zahlen Sie bis { $time }. Danach verfällt die Bestellung.
mail-order-extended-subject = Mehr Zeit zum Bezahlen der Bestellung { $order } bei { $shop }
mail-order-extended = Wir reservieren Bestellung { $order } etwas länger für Sie:
mail-order-extended-pay-by = Sie können jetzt bis { $time } zahlen.
mail-order-reinstated-subject = Ihre Bestellung bei { $shop } wurde als { $order } wiederhergestellt
mail-order-reinstated = Ihre Bestellung { $expired } war nicht mehr gültig. Wir haben sie zu denselben Preisen als Bestellung { $order } neu aufgegeben:
mail-order-reinstated-pay-by = Bitte zahlen Sie bis { $time }. Wenn Sie schon überwiesen haben, zahlen Sie nicht erneut: Wir schreiben Ihnen, sobald das Geld verbucht ist.
mail-order-address-missing = Uns fehlt noch Ihre Lieferadresse. Bitte ergänzen Sie sie vor der Zahlung.
mail-order-transfer = Wenn Sie per Überweisung zahlen, überweisen Sie bitte { $amount } mit dem Verwendungszweck { $order }:
mail-order-address-by = Uns fehlt noch Ihre Lieferadresse. Bitte ergänzen Sie sie bis { $time }, sonst verfällt die Bestellung.
mail-order-paid-subject = Ihre Bestellung { $order } bei { $shop } ist bezahlt
mail-order-paid = Vielen Dank! Ihre Zahlung für Bestellung { $order } ist eingegangen.
mail-order-free-subject = Ihre Bestellung { $order } bei { $shop } ist eingegangen
mail-order-free = Vielen Dank für Ihre Bestellung { $order }! Es ist nichts zu bezahlen.
mail-order-won-free = Sie haben die Verlosung bei { $shop } gewonnen! Ihre Bestellung ist { $order }, und es ist nichts zu bezahlen.
mail-order-replaces = Sie ersetzt die frühere Bestellung { $expired }.
mail-order-placed = Bestellt am { $time }:
mail-order-until-shipped-binding = Wir schreiben Ihnen wieder, sobald das Paket unterwegs ist. Bis wir es packen, können Sie die Adresse ändern.
mail-order-until-shipped = Wir schreiben Ihnen wieder, sobald das Paket unterwegs ist. Bis wir es packen, können Sie die Adresse ändern oder die Bestellung stornieren.
mail-order-return-window = Ab der Zustellung haben Sie { $span } Zeit, Ihre Bestellung zurückzugeben.
mail-order-return-window-except = Ab der Zustellung haben Sie { $span } Zeit, Ihre Bestellung zurückzugeben, außer Artikeln mit dem Vermerk „Keine Rückgabe“.
mail-order-address-changed-subject = Neue Lieferadresse für Bestellung { $order } bei { $shop }
mail-order-address-changed = Die Lieferadresse der Bestellung { $order } wurde geändert.
mail-order-address-check = Wenn diese Adresse falsch ist oder Sie die Änderung nicht veranlasst haben, wenden Sie sich bitte sofort an { $shop }.
mail-order-shipping-subject = Ihre Bestellung { $order } von { $shop } ist unterwegs
mail-order-shipping = Bestellung { $order } wurde versandt.
mail-order-shipping-assumed-subject = Neues zu Ihrer Bestellung { $order } bei { $shop }
mail-order-shipping-assumed =
    Bestellung { $order } steht zum Versand an. Sie können sie daher nicht mehr stornieren und die Adresse nicht mehr ändern.

    Eine Sendungsnummer haben wir noch nicht.
mail-order-tracking-changed-subject = Neue Sendungsdaten für Bestellung { $order } von { $shop }
mail-order-tracking-changed = Wir haben die Sendungsdaten der Bestellung { $order } aktualisiert.
mail-order-delivered-subject = Ihre Bestellung { $order } von { $shop } wurde zugestellt
mail-order-delivered = Bestellung { $order } wurde zugestellt.
mail-order-delivered-assumed-subject = Haben Sie Ihre Bestellung { $order } von { $shop } erhalten?
mail-order-delivered-assumed = Bestellung { $order } sollte inzwischen bei Ihnen sein. Falls nicht, wenden Sie sich bitte an { $shop }.
mail-order-return-by = Sie können sie bis { $time } zurückgeben.
mail-order-return-requested-subject = Ihre Rückgabe zu Bestellung { $order } bei { $shop }
mail-order-return-requested = Ihre Rückgabe zu Bestellung { $order } wurde am { $time } angemeldet.
mail-order-return-items = Sie geben zurück:
mail-order-return-send = Bitte senden Sie diese Artikel mit Ihrer Bestellnummer an { $shop } zurück.
mail-order-return-send-to = Bitte senden Sie diese Artikel mit Ihrer Bestellnummer an:
mail-order-return-in-transit = Das Paket hat uns bereits verlassen und ist vielleicht noch zu Ihnen unterwegs.
mail-order-return-next = Wir schreiben Ihnen wieder, wenn wir Ihre Rückgabe bearbeitet haben.
mail-order-return-rejected-subject = Ihre Rückgabe zu Bestellung { $order } bei { $shop } wurde abgelehnt
mail-order-return-rejected = Leider können wir die Rückgabe zu Bestellung { $order } nicht annehmen.
mail-order-questions = Bei Fragen wenden Sie sich bitte an { $shop }.
mail-order-returned-subject = Ihre Rückgabe zu Bestellung { $order } bei { $shop } wurde angenommen
mail-order-returned = Wir haben die Rückgabe zu Bestellung { $order } angenommen.
mail-order-returned-in-part = Wir haben die Rückgabe einiger Artikel der Bestellung { $order } angenommen. Die übrigen behalten Sie.
mail-order-payment-failed-subject = Ihre Zahlung für Bestellung { $order } bei { $shop } ist fehlgeschlagen
mail-order-payment-failed = Die Zahlung für Bestellung { $order } ist fehlgeschlagen, daher wurde die Bestellung storniert.
mail-order-again = Wenn die Artikel noch verfügbar sind, können Sie sie erneut bestellen.
mail-order-expired-subject = Ihre Bestellung { $order } bei { $shop } ist verfallen
mail-order-expired = Bestellung { $order } wurde nicht rechtzeitig bezahlt, daher sind die Artikel nicht mehr für Sie reserviert.
mail-order-expired-free = Für Bestellung { $order } haben wir nicht rechtzeitig eine Lieferadresse erhalten. Die Artikel sind daher nicht mehr für Sie reserviert.
mail-order-canceled-subject = Ihre Bestellung { $order } bei { $shop } wurde storniert
mail-order-canceled = Wir haben Bestellung { $order } storniert.
mail-order-canceled-by-customer = Bestellung { $order } wurde wie gewünscht storniert.
mail-cancellation-requested-subject = Ihre Bitte um Stornierung der Bestellung { $order } bei { $shop }
mail-cancellation-requested = Ihre Bitte, die Bestellung { $order } zu stornieren, ist am { $time } bei uns eingegangen. Sie ist noch nicht storniert, weil wir sie bereits packen. Wir melden uns, sobald wir wissen, ob wir das Paket aufhalten können.
mail-cancellation-passed-on = Ihre Bitte, die Bestellung { $order } zu stornieren, ist am { $time } bei uns eingegangen. Sie ist noch nicht storniert. Wir prüfen Ihre Anfrage und melden uns wieder.
mail-cancellation-rejected-subject = Ihre Bestellung { $order } bei { $shop } kann nicht storniert werden
mail-cancellation-rejected = Leider können wir die Bestellung { $order } nicht mehr stornieren.
mail-order-return-over = Die Frist für eine Rücksendung ist abgelaufen.
mail-order-delayed = Diese E-Mail hat sich verspätet. Sie beschreibt Ihre Bestellung mit Stand { $time }. Seitdem hat sich die Bestellung geändert.
mail-order-exchanged = Wir haben Artikel der Bestellung { $order } umgetauscht. Der Preis bleibt gleich.
mail-order-exchanged-subject = Ein Umtausch in Ihrer Bestellung { $order } bei { $shop }
mail-order-was-free = Die Bestellung war kostenlos.
mail-order-not-charged = Es wurde nichts abgebucht.
mail-order-not-paid = Für diese Bestellung ist keine Zahlung eingegangen. Wenn Sie schon gezahlt haben, wenden Sie sich bitte an { $shop }.
mail-order-payment-unknown = Ihre Zahlung wird noch geprüft. Falls sie eingeht, erstatten wir sie.
mail-order-refund-subject = Eine Erstattung zu Ihrer Bestellung { $order } bei { $shop }
mail-order-refund = Sie erhalten für Bestellung { $order } Geld zurück.
mail-order-refund-pending = Wir erstatten { $amount }. Es kann einige Tage dauern, bis das Geld bei Ihnen ist.
mail-order-refund-succeeded = Wir haben { $amount } erstattet. Es kann einige Tage dauern, bis das Geld auf Ihrem Konto erscheint.
mail-order-refund-failed = Eine Erstattung von { $amount } ist fehlgeschlagen. Wir schulden Ihnen diesen Betrag weiterhin.
mail-order-refund-none = Es ist nichts mehr zu erstatten.
mail-order-refunds-earlier = Frühere Erstattungen zu dieser Bestellung betragen { $amount }.
mail-order-refund-shipping = Die Versandkosten von { $amount } sind in der Erstattung enthalten.
mail-order-refunds-shipping = Diese Erstattungen enthalten die Versandkosten von { $amount }.
mail-order-refund-tax = Diese Erstattung enthält { $amount } MwSt.
mail-order-refunded-items = Nicht mehr Teil der Bestellung:
mail-order-units-removed = Einige Artikel sind nicht mehr Teil der Bestellung { $order }. Für sie wird nichts erstattet.
mail-order-units-removed-subject = Eine Änderung Ihrer Bestellung { $order } bei { $shop }
mail-order-nothing-recorded = Für diese Bestellung haben wir keine Zahlung verbucht.
mail-order-total-changed-subject = Neuer Gesamtbetrag für Bestellung { $order } bei { $shop }
mail-order-total-changed = Der Gesamtbetrag der Bestellung { $order } hat sich mit der Adresse geändert. Dies ersetzt unsere frühere E-Mail:
mail-order-reminder-subject = Erinnerung: Bestellung { $order } bei { $shop } wartet auf Ihre Zahlung
mail-order-reminder = Für Bestellung { $order } haben wir noch keine Zahlung verbucht. Wir reservieren weiterhin für Sie:
mail-order-late-transfer = Ihre Überweisung von { $amount } ist eingegangen, aber Bestellung { $order } war nicht mehr offen. Wir erstatten den Betrag.
mail-order-accepted-amount = Wir haben { $amount } als vollständige Zahlung angenommen.
mail-order-refund-failed-subject = Die Erstattung zu Ihrer Bestellung { $order } bei { $shop } verzögert sich
mail-order-refund-again = Wir versuchen es erneut oder fragen Sie nach einem anderen Weg.
mail-withdrawal-subject = Ihr Widerruf zu Bestellung { $order } bei { $shop } ist eingegangen
mail-withdrawal-received = Ihr Widerruf ist am { $time } bei uns eingegangen:
mail-withdrawal-whole = Die Bestellung war noch nicht bezahlt, daher gilt der Widerruf für die ganze Bestellung. Wenn Sie einzelne Artikel möchten, bestellen Sie diese bitte erneut.
mail-withdrawal-statement = Ich, { $name }, widerrufe den Vertrag über diese Artikel der Bestellung { $order }.
mail-withdrawal-rejected-subject = Zu Ihrem Widerruf der Bestellung { $order } bei { $shop }
mail-withdrawal-rejected = Nach unserer Prüfung besteht für Bestellung { $order } kein Widerrufsrecht. Die Bestellung bleibt daher bestehen.

mailing-link-order = Bestellung ansehen
mailing-link-place = Ihren Platz ansehen
mailing-place-kept = Sie behalten Ihren Platz. Sie können ihn jederzeit aufgeben.
mailing-test-subject = [Test] { $subject }
mailing-message-why = { $shop } schreibt Ihnen, weil Sie { $name } bestellt haben oder darauf warten.
mailing-called-off-subject = { $name } ist abgesagt
mailing-called-off = Es tut uns leid: { $shop } hat den Drop { $name } abgesagt.
mailing-called-off-place = Ihr Eintrag entfällt damit. Es wurde nichts abgebucht.
mailing-order-refunded = Bestellung { $order } ist storniert. Wir erstatten { $amount }. Das kann einige Tage dauern.
mailing-order-in-part = Die Artikel dieses Drops sind nicht mehr Teil der Bestellung { $order }, und wir erstatten { $amount }.
mailing-order-rest-stays = Der Rest der Bestellung bleibt.
mailing-order-unknown = Bestellung { $order } ist storniert. Falls Ihre Zahlung eingegangen ist, erstatten wir sie.
mailing-order-canceled = Bestellung { $order } ist storniert. Es ist nichts zu zahlen oder zu erstatten.
mailing-order-unpaid = Bestellung { $order } ist storniert, bitte bezahlen Sie sie nicht.
mailing-order-other-items = Ihre übrigen Artikel sind ebenfalls storniert. Sie können sie erneut bestellen.
mailing-order-shipped = Die Artikel dieses Drops in Bestellung { $order } sind versandt, daher bleibt diese Bestellung, wie sie ist.
mailing-order-handed-over = Bestellung { $order } wurde Ihnen übergeben und wird daher nicht automatisch erstattet. Bitte melden Sie sich dazu bei uns.
mailing-terms-subject = Die Bedingungen für { $name } haben sich geändert
mailing-terms = Die Bedingungen für { $name } haben sich seit Ihrem Eintrag geändert.
mailing-terms-now = Jetzt gilt:
mailing-term-price = Preis: je { $amount }
mailing-term-fee = Versand: { $amount }
mailing-term-not-served = Wir liefern nicht mehr an Ihre Adresse. Sie können vor der Zahlung eine andere angeben.
mailing-term-limit = Höchstmenge pro Person: { $count }
mailing-term-capped = Sie erhalten höchstens { $count } Stück, also weniger als gewünscht.
mailing-term-hold = Zahlungsfrist: { $span }
mailing-term-opens = Start: { $time }
mailing-term-closes = Ende: { $time }
mailing-term-no-parcel = Es wird nichts versandt
mailing-ships-from-subject = Neuer Versandtermin für { $name }
mailing-ships-from = Der Termin hat sich geändert: { $name } wird jetzt ab { $date } versandt.
mailing-pick-up-subject = Neue Abholhinweise für { $name }
mailing-pick-up = Ort oder Zeit der Abholung von { $name } hat sich geändert.
mailing-ships-at-once = { $name } ist keine Vorbestellung mehr und kann ab sofort versandt werden.
mailing-withdrawn-subject = { $name } wird nicht angeboten
mailing-withdrawn = { $name } wird zurzeit nicht angeboten, daher ruht die Warteliste. Wir schreiben Ihnen, wenn sich das ändert.
mailing-offered-subject = { $name } wird wieder angeboten
mailing-offered = { $name } wird wieder angeboten.
mailing-entered-subject = Sie nehmen an der Verlosung für { $name } teil
mailing-entered = Sie nehmen an der Verlosung für { $quantity } x { $name } teil. Die Teilnahme ist unverbindlich. Wenn Sie gewinnen, erhalten Sie eine E-Mail.
mailing-receipt = Ihr Teilnahmebeleg ist angehängt. Damit können Sie die Verlosung später prüfen.
mailing-sold-out-subject = { $name } ist ausverkauft
mailing-sold-out = { $name } ist ausverkauft, und für Sie war leider nichts dabei. Das ändert sich nur, wenn Artikel hinzukommen oder zurückkommen.
mailing-closed-subject = { $name } ist beendet
mailing-closed = Der Drop { $name } endete, bevor etwas für Sie frei wurde. Ihr Eintrag entfällt damit. Es wurde nichts abgebucht.
mailing-ended-subject = Ihr Eintrag für { $name } entfällt
mailing-ended = Sie waren für { $name } an der Reihe, aber wir konnten nichts für Sie reservieren. Ihr Eintrag entfällt damit.
mailing-ended-limit = Sie haben die Höchstmenge pro Person erreicht.
mailing-ended-blocked = Ihr Konto ist gesperrt.
mailing-ended-other = Bei Fragen melden Sie sich bitte bei uns.
mailing-ended-ordered = Wir haben { $name } für Sie bestellt, daher entfällt Ihr Eintrag auf der Warteliste.
mailing-removed = Wir haben Ihren Eintrag für { $name } entfernt.
mailing-postponed-subject = { $name } ist verschoben
mailing-postponed = { $name } ist verschoben auf { $time }.
mailing-changed-item = Der Artikel hat sich geändert. Es ist jetzt: { $name }.
mailing-changed-price = Der Preis beträgt jetzt { $amount }.
mailing-changed-tax = Beim Bezahlen können jetzt Steuern zum Preis hinzukommen.
mailing-changed-units = Es werden weniger Artikel verlost: { $count }.
mailing-changed-fewer = Es werden weniger Artikel verlost.
mailing-changed-limit = Die Höchstmenge pro Person beträgt jetzt { $count }.
mailing-changed-hold = Die Zahlungsfrist hat sich geändert.
mailing-changed-closing = Das Ende des Drops hat sich geändert.
mailing-changed-parcel = Es hat sich geändert, ob der Artikel versandt wird.
mailing-changed-returns = Die Bedingungen für Stornierung oder Rückgabe haben sich geändert.
mailing-fees-subject = Der Versand von { $name } hat sich geändert
mailing-fees = Der Versand von { $name } kostet in einige Länder jetzt mehr oder ist nicht mehr möglich. Sie haben noch keine Adresse angegeben.
mailing-fees-now = Wir liefern jetzt nach:
mailing-other-countries = alle anderen Länder
mailing-delayed-subject = Der Start von { $name } verzögert sich
mailing-delayed = { $name } ist pausiert, daher werden noch keine Artikel vergeben. Wenn Sie an der Reihe sind, erhalten Sie eine E-Mail.
mail-order-balance-subject = Bestellung { $order } bei { $shop } ist noch nicht vollständig bezahlt
mail-order-address-subject = Uns fehlt noch Ihre Adresse für Bestellung { $order } bei { $shop }
mail-order-received-so-far = Für Bestellung { $order } haben wir bisher { $amount } erhalten.
mail-order-carried-over = Für Ihre frühere Bestellung haben wir { $amount } von Ihnen erhalten. Diesen Betrag erstatten wir nicht, sondern rechnen ihn auf Ihre neue Bestellung an.
mail-order-still-missing = Es fehlen noch { $amount }.
mail-order-set-off = Rückgaben und Erstattungen haben den offenen Betrag der Bestellung { $order } um insgesamt { $amount } gesenkt.
mail-order-nothing-missing = Es ist nichts mehr zu zahlen.
mail-order-rest-by = Bitte zahlen Sie den Rest bis { $time }.
mail-order-correction-subject = Korrektur zu Bestellung { $order } bei { $shop }
mail-order-transfer-reversed = Wir hatten für Bestellung { $order } irrtümlich eine Überweisung verbucht und haben das korrigiert.
mail-order-nothing-owed = Es steht keine Rückzahlung an Sie aus.
mail-order-still-owed = Wir zahlen Ihnen noch { $amount } zurück.
mail-order-surplus = Wir haben { $amount } mehr erhalten, als Bestellung { $order } kostet, und zahlen das zurück.
mail-withdrawal-code-subject = Ihr Code für einen Widerruf bei { $shop }: { $code }
mail-withdrawal-code-intro = Mit diesem Code widerrufen Sie eine Bestellung bei { $shop }:
mail-withdrawal-code-outro = Er gilt einmal, für 10 Minuten, und erlaubt nichts anderes. Wenn Sie ihn nicht angefordert haben, ignorieren Sie diese E-Mail.
mail-digest-subject = Heute bei { $shop }
mail-digest-heading = Das wartet auf Sie:
mail-digest-withdrawals = Zu entscheidende Widerrufe
mail-digest-to-ship = Zu versendende Bestellungen
mail-digest-returns = Angemeldete Rücksendungen
mail-digest-reviews = Zu prüfende Zahlungen
mail-digest-owed = Bestellungen mit offener Erstattung
mail-digest-listed = Weitere Bestellungen, die Aufmerksamkeit brauchen
mail-digest-transfers = Erwartete Überweisungen, nach ihrer Frist geordnet:
mail-digest-transfer = { $order }: { $amount }, bis { $time }
mail-digest-link = Konsole öffnen
mail-digest-outro = Sie erhalten diese E-Mail nur an Tagen, an denen etwas wartet. Sie können sie in den Einstellungen der Konsole abschalten.
mailing-not-drawn-subject = Sie wurden für { $name } nicht ausgelost
mailing-not-drawn = Die Verlosung für { $name } hat stattgefunden. Leider wurden Sie nicht ausgelost. Ihnen wurde nichts berechnet.
mailing-not-drawn-place = Sie haben Platz { $place } von { $entries } gezogen.
mailing-joined-subject = Sie stehen auf der Warteliste für { $name }
mailing-joined = Sie stehen auf der Warteliste für { $quantity } x { $name }. Wenn Sie an der Reihe sind, schreiben wir Ihnen, und Sie entscheiden, ob Sie bestellen.
mailing-parcel-waits = Ihr Paket wartet noch auf einen anderen Artikel. Es wird deshalb ab dem { $date } verschickt.
mailing-term-short-hold = Zeit zum Bestellen, sobald Sie an der Reihe sind: { $span }
