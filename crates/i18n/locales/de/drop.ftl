drop-option-colour = Farbe
drop-option-size = Größe
drop-preview-back = Zur Verwaltung
drop-preview-notice = Vorschau eines Entwurfs. Nur das Team sieht diese Seite, und niemand kann bestellen.
drop-preview-publish = Veröffentlichen
