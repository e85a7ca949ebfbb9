# A day's work in the console: lists, batches and bank statements.

console-close = Schließen
console-previous-page = Vorherige Seite
console-import-page = { $first }–{ $last } von { $total }
word-all = Alle
word-awaiting_payment = Zahlung ausstehend
word-to_pack = Zu packen
word-to_look_at = Zu prüfen
word-note = Notiz
word-payer = Zahler
word-on_the_shelf = Im Regal
word-cancellation_rejection = Stornierung abgelehnt
word-with_packed = Auch Bestellungen, die schon gepackt werden
word-attention-postponed = Beim Packen verschoben
word-hint-attention-postponed = Der erste Versandtag liegt jetzt in der Zukunft. Halten Sie das Paket zurück, oder versenden Sie es früher, wenn die Ware da ist.
console-order-refunded-units = { $count } von { $total } erstattet
console-note-add = Notiz hinzufügen
console-note-change = Notiz ändern
console-note-hint = Nur das Team sieht sie. Ein leeres Feld löscht die Notiz.
console-transfer-further = Weitere Zahlung verbuchen
console-transfer-further-note = Diese Bestellung ist schon bezahlt. Das Geld deckt zuerst einen erlassenen Rest, alles Weitere steht dem Käufer zu.
console-today-all-sales = Alle Verkäufe
console-sale-all-orders = Alle Bestellungen dieses Verkaufs
console-stock-left = Noch { $count }
console-stock-in-sales = Vom verfügbaren Bestand sind { $count } Stück in den Verkäufen unten.
console-pay-within-draw = Bei einer Verlosung beträgt sie { $time }, weil die Gewinner erst ihre E-Mail lesen müssen.
drop-new-option = Neu: { $option }
drop-variant-twice = Die neue Größe oder Farbe steht schon in der Tabelle.
word-system-settings = Systemeinstellungen
word-group-mail = E-Mails
word-shop-look = Aussehen
word-shop-payment = Zahlung
word-shop-delivery = Lieferung
word-shop-legal = Rechtliches
console-shop-main-language = Hauptsprache
console-shop-other-languages = Weitere Sprachen
console-shop-money = Währung und Steuer
console-shop-money-hint = Preise und Versandkosten enthalten die Steuer. Bestehende Produkte behalten ihre Währung, bestehende Bestellungen ihren Steuersatz.
console-shop-transfers = Überweisungen
console-batch-all = Alle Treffer auswählen
console-batch-print = Lieferscheine drucken
console-batch-print-all = Neue Lieferscheine drucken
console-batch-print-one = Lieferschein drucken
console-batch-export = Datei für den Paketdienst
console-batch-cancel = Bestellungen stornieren
console-batch-block = Stornieren und sperren
console-batch-continue = Weiter
console-batch-back = Zurück zu den Bestellungen
console-batch-empty = Es ist keine Bestellung ausgewählt, oder keine passt mehr.
console-batch-cut-short = Ein Stapel umfasst höchstens 5.000 Bestellungen, und es passen vielleicht mehr. Wiederholen Sie ihn für den Rest.
console-batch-left-out = { $count ->
    [one] 1 Bestellung ist ausgelassen
   *[other] { $count } Bestellungen sind ausgelassen
}
console-batch-will-ship = { $count ->
    [one] 1 Bestellung wird ohne Sendungsnummer als versandt markiert. Der Käufer erhält eine E-Mail.
   *[other] { $count } Bestellungen werden ohne Sendungsnummer als versandt markiert. Die Käufer erhalten eine E-Mail.
}
console-batch-will-extend = { $count ->
    [one] 1 Bestellung erhält eine Zahlungsfrist bis { $time }.
   *[other] { $count } Bestellungen erhalten eine Zahlungsfrist bis { $time }.
}
console-batch-will-cancel = { $count ->
    [one] 1 Bestellung wird storniert. Das lässt sich nicht rückgängig machen.
   *[other] { $count } Bestellungen werden storniert. Das lässt sich nicht rückgängig machen.
}
console-batch-will-block = { $count ->
    [one] 1 Käufer wird gesperrt.
   *[other] { $count } Käufer werden gesperrt.
}
console-batch-refunds = Die Käufer, die bezahlt haben, erhalten { $amount } zurück.
console-batch-progress = { $done } von { $total } Bestellungen sind erledigt. Lassen Sie diese Seite geöffnet.
console-batch-interrupted = Der Shop hat nicht rechtzeitig geantwortet. Sie können gefahrlos fortfahren: Keine Bestellung wird zweimal geändert.
console-batch-done = { $count ->
    [one] Für 1 Bestellung erledigt.
   *[other] Für { $count } Bestellungen erledigt.
}
console-batch-download = { $count ->
    [one] Datei für 1 Bestellung herunterladen
   *[other] Datei für { $count } Bestellungen herunterladen
}
console-batch-packed-too = Auch die einbeziehen, die schon gepackt werden
console-slips-marked = { $count ->
    [one] 1 Bestellung ist als „wird gepackt“ markiert und wird nicht noch einmal angeboten.
   *[other] { $count } Bestellungen sind als „wird gepackt“ markiert und werden nicht noch einmal angeboten.
}
console-slips-rest = { $count ->
    [one] Mit der letzten Bestellung fortfahren
   *[other] Mit den übrigen { $count } Bestellungen fortfahren
}
console-slip-copy = Kopie
word-left_out-changed = Seit der Auswahl geändert
word-left_out-wrong_status = Der Status erlaubt das nicht
word-left_out-no_parcel = Sie hat kein Paket
word-left_out-open_request = Sie wartet auf Ihre Entscheidung über eine Anfrage oder Zahlung
word-left_out-pre_order = Eine Vorbestellung, die noch nicht fällig ist
word-left_out-being_packed = Wird schon gepackt
word-left_out-test_order = Eine Testbestellung
word-left_out-no_address = Die Adresse wurde gelöscht
word-left_out-not_blocked = Der Käufer ließ sich nicht sperren, versuchen Sie es noch einmal
word-left_out-out_of_range = Die neue Frist muss nach der bisherigen und höchstens 14 Tage in der Zukunft liegen
word-import-statements = Kontoauszug importieren
word-import-shipments = Sendungsnummern importieren
word-import-products = Produkte importieren
console-statement-note = Wählen Sie die Datei so, wie Ihre Bank sie exportiert. Sie sehen jede Zeile, bevor etwas verbucht wird, und Auszüge dürfen sich überschneiden.
console-statement-file = CSV-Datei, Excel-Arbeitsmappe (.xlsx) oder CAMT.053
console-statement-settings = Wie die Datei gelesen wird
console-statement-checked = Noch ist nichts verbucht. Zeilen, über die Sie entscheiden müssen, stehen zuerst.
console-statement-submit = Überweisungen verbuchen
console-statement-done = { $count ->
    [one] 1 Überweisung wurde verbucht.
   *[other] { $count } Überweisungen wurden verbucht.
}
console-statement-refused = Zeile { $line } wurde nicht verbucht.
console-statement-differs = Der Bestellung fehlen { $amount }.
console-statement-choice = Was mit Zeile { $line } geschieht
console-statement-record = Verbuchen
console-statement-leave = Nicht verbuchen
console-statement-pay = Verbuchen für { $order }
console-statement-reinstate = Wiederherstellen und bezahlen: { $order }
console-statement-pay-back = Zurückzahlen: { $order }
console-statement-repeat = Eine weitere Überweisung. { $choice }
console-statement-other-order = Andere Bestellnummer
word-to_record = Zu verbuchen
word-left_for_you = Von Ihnen zu entscheiden
word-recorded_earlier = Verbucht
word-date_order = Reihenfolge im Datum
word-date_order-dmy = Tag, Monat, Jahr
word-date_order-mdy = Monat, Tag, Jahr
word-date_order-ymd = Jahr, Monat, Tag
word-skipped-outgoing = übersprungen, weil das Geld das Konto verlassen hat.
word-skipped-pending = übersprungen, weil die Bank sie nicht gebucht hat.
word-skipped-other_currency = übersprungen wegen einer anderen Währung.
word-skipped-no_transaction = übersprungen, weil Datum oder Betrag fehlen.
word-undecided-no_order = Sie nennt keine Bestellung.
word-undecided-several_orders = Sie nennt mehrere Bestellungen.
word-undecided-similar_number = Die Bestellnummer könnte ein Tippfehler für eine andere unbezahlte Bestellung mit diesem Betrag sein.
word-undecided-no_such_order = Diese Bestellung gibt es nicht.
word-undecided-archived = Die Bestellung ist archiviert.
word-undecided-same_amount = Die Bestellung hat schon eine Überweisung über diesen Betrag. Es kann dieselbe sein.
word-undecided-paid = Die Bestellung ist schon bezahlt. Weiteres Geld deckt zuerst einen erlassenen Betrag, der Rest ist zurückzuzahlen.
word-undecided-ended = Die Bestellung ist abgelaufen oder storniert.
word-undecided-unpaid = Die Bestellung wartet auf Zahlung.
word-undecided-no_address = Die Bestellung hat noch keine Adresse, die Summe steht also nicht fest.
word-undecided-other_line = Eine andere Zeile gehört zur selben Bestellung. Verbuchen Sie diese zuerst.
word-undecided-other_currency = Die Bestellung hat eine andere Währung.
word-undecided-too_long_ago = Sie ist älter als ein Jahr.
word-undecided-in_the_future = Ihr Datum liegt in der Zukunft.
word-undecided-left_out = Sie haben sie ausgelassen.
console-statement-order-of = gefordert: { $amount }
word-undecided-similar_line = Eine Zeile mit diesem Tag und Betrag und derselben Bestellung oder demselben Zahler wurde schon erfasst. Es kann dieselbe sein.
word-undecided-before_order = Ihr Datum liegt mehr als 60 Tage vor der Bestellung.
word-skipped-taken_back = Dieser Ausgang nennt eine Bestellung, für die derselbe Betrag eingegangen ist. Hat die Bank das Geld zurückgebucht, erfassen Sie den Eingang nicht, oder stornieren Sie die Überweisung. Haben Sie es zurückgezahlt, markieren Sie es als erstattet.
console-batch-print-packed = Lieferscheine aller Bestellungen drucken, die gepackt werden
console-batch-repeats-too = Datei auch mit diesen herunterladen
console-batch-changed-too = Geänderte Bestellungen mit dem jetzigen Stand aufnehmen
word-batch_warning-being_packed = Diese werden gepackt, ihre Pakete können also schon unterwegs sein. Halten Sie sie zuerst an.
word-batch_warning-label_outdated = Bei diesen haben sich Adresse oder Artikel geändert, seit Lieferschein oder Etikett erstellt wurden.
word-batch_warning-has_note = Diese haben eine Notiz.
word-batch_warning-exported_before = Diese waren in einer früheren Datei und haben vielleicht schon ein Etikett.
console-statement-extra = Als zusätzliche Zahlung für { $order } erfassen
word-undecided-too_little = Das reicht nicht, um die Bestellung wiederherzustellen. Wählen Sie jetzt die Rückzahlung, und stellen Sie sie mit der Zeile wieder her, die die Summe vervollständigt.
word-batch_warning-not_packed = Für diese wurde kein Lieferschein gedruckt, und sie waren in keiner Datei für den Versanddienst.
