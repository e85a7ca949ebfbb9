drop-option-colour = Farbe
drop-option-size = Größe
drop-preview-back = Zur Verwaltung
drop-preview-notice = Vorschau eines Entwurfs. Nur das Team sieht diese Seite, und niemand kann bestellen.
drop-preview-publish = Veröffentlichen

drop-colour-pictures = Bilder je Farbe
drop-colour-twice = Diese Farbe steht schon in der Tabelle.
drop-colour-without-units = Geben Sie für diese Farbe Stückzahlen ein oder entfernen Sie sie.
drop-existing-product = Vorhandenes Produkt verwenden
drop-grid-hint = Tragen Sie links die Größen, oben die Farben und in den Zellen die Stückzahlen ein. Größen oder Farben können Sie weglassen. Eine leere Zelle ist eine Kombination, die es nicht gibt. Der ganze Bestand geht in den Verkauf.
drop-options-alike = Geben Sie Zeilen und Spalten unterschiedliche Bezeichnungen.
drop-pictures-of = Bilder: { $colour }
drop-preview = Vorschau
drop-no-stock = Von diesem Produkt ist nichts verfügbar. Ein Verkauf nimmt seine Artikel aus dem Bestand.
drop-add-stock = Zuerst Bestand hinzufügen
drop-publish = Drop veröffentlichen
drop-save-draft = Als Entwurf speichern
drop-too-many-variants = Ein Produkt kann höchstens { $count } Varianten haben. Lassen Sie einige Zellen leer.
drop-units = Größen, Farben und Stückzahlen
drop-up-to = bis zu { $left }
drop-use-product = Weiter
word-colour = Farbe
word-colour_option = Bezeichnung der Spalten
word-sale-warning-other_sale = Ein anderer Verkauf dieses Produkts hat noch Bestand, den alle zusätzlich kaufen können. Beenden Sie ihn, falls er vorbei sein soll.
word-sale-warning-variant_without_units = Eine Größe oder Farbe dieses Verkaufs hat keinen Bestand. Käufer können sie nicht wählen, bis Sie den Bestand anpassen.
word-sale-warning-no_units = Der Verkauf hat keinen Bestand, daher kann niemand kaufen. Passen Sie den Bestand an.
word-sale-warning-ships_from_past = Der Versandbeginn liegt in der Vergangenheit, Bestellungen können also sofort versandt werden. Prüfen Sie das Jahr.
drop-copied = Bedingungen und Preise sind die des letzten Drops, „{ $title }“. Termine und Zugangscodes werden nicht übernommen.
drop-in-stock = { $left } auf Lager
drop-new-units = Geben Sie die Stückzahl dieses Drops ein. Zuerst wird der vorhandene Bestand verwendet, der Rest wird neu eingebucht.
drop-units-elsewhere = Dieser Verkauf hat noch Bestand ({ $count }). Um ihn im neuen Drop anzubieten, beenden Sie zuerst diesen Verkauf.
drop-product-ships-from = Ohne eigenes Datum gilt für diesen Drop der Versandbeginn des Bestands: { $date }.
drop-sale-draft = Dieser Verkauf ist ein Entwurf. Käufer sehen ihn nicht, und sein Produkt bleibt unverändert.
drop-units-to-take = Bis Sie ihn veröffentlichen, bleiben die Artikel aus dem Bestand des Produkts ({ $count }) dort kaufbar. Der Verkauf übernimmt dann, was übrig ist.
drop-sell-only-in-sales = Produkt nur in Verkäufen anbieten
console-call-off-units-kept = Nicht versandte Artikel gehen zurück in den Bestand des Produkts. Niemand kann sie kaufen, bis Sie sie in einen anderen Verkauf aufnehmen.
console-sale-closed-note = Der Verkauf ist beendet. Nur Versandbeginn und Abholhinweise seiner Bestellungen lassen sich noch ändern.
console-notice-reminders = Wer eine Erinnerung bestellt hat ({ $number }), erfährt die Änderung per E-Mail, außer nach bereits drei solchen E-Mails.
console-import-unread-values = Diese Spalte wird nicht gelesen. Ihre Werte: { $values }
word-pay_unit-days = Tage
word-to_hand_over = Zu übergebende Bestellungen
console-call-off-units-of-draft = Der neue Bestand dieses Entwurfs wird entfernt, der übrige geht zurück an das Produkt.
successor-size = Im nächsten Drop
successor-size-link = { $size } im nächsten Drop ansehen
word-from_other_sale = Stücke aus einem anderen Drop nehmen
word-hint-from_other_sale = Nur wenn der Drop der Bestellung keine hat. Die Bestellung behält ihren Drop und ihren Preis.
console-try-other-sale = Der Drop der Bestellung hat dafür keine freien Stücke. Hat ein anderer Drop des Produkts welche, wählen Sie „Stücke aus einem anderen Drop nehmen“.
console-no-other-sale = Kein Drop des Produkts kann diese Stücke abgeben. Er muss veröffentlicht und geöffnet sein, ohne Verlosung und ohne Wartende, und darf nicht später versenden als diese Bestellung.
console-statement-reinstate-from-other-sale = { $order } wiederherstellen und bezahlen, notfalls mit Stücken aus einem anderen Drop
drop-discard = Entwurf verwerfen
drop-discard-note = Er war nie öffentlich zu sehen.
drop-has-draft = Dieses Produkt hat schon einen Entwurf. Veröffentlichen oder verwerfen Sie ihn zuerst:
drop-still-waiting = { $count ->
    [one] Eine Person wartet noch auf der Warteliste dieses Verkaufs. Weitere Stücke dort kämen ihr zugute, ein neuer Drop nicht.
   *[other] { $count } Personen warten noch auf der Warteliste dieses Verkaufs. Weitere Stücke dort kämen ihnen zugute, ein neuer Drop nicht.
}
drop-requests = { $count ->
    [one] Eine Person möchte vom nächsten Drop erfahren und erhält dazu eine E-Mail, sofern er keinen Zugangscode braucht.
   *[other] { $count } Personen möchten vom nächsten Drop erfahren und erhalten dazu eine E-Mail, sofern er keinen Zugangscode braucht.
}
drop-own-prices = Andere Preise für einzelne Größen
drop-own-prices-hint = Für den üblichen Preis bleibt das Feld leer.
drop-last-is-pre-order = Der letzte Drop ist eine Vorbestellung mit Versand ab { $date }. Ohne eigenes Datum wird dieser sofort versandt.
next-drop-mail-other-sizes = Die Größe oder Variante, die Sie gewählt hatten, ist nicht dabei.
