# The console's imports.

console-import-check = Check the file
console-import-checked = The file has no errors. Nothing has been imported yet.
console-import-corrected = Lines that replace a tracking number or a carrier: { $count }
console-import-file = CSV file or Excel workbook (.xlsx)
console-import-fix = Correct these lines and choose the file again. If a column was not understood, say below what it is.
console-import-ignored = Columns that are not read:
console-import-more = Further lines, not shown: { $count }
console-import-nothing = Nothing was imported
console-import-products-note = Columns: name, price (such as 12.50EUR), stock. Optional: sku, description, image_url, options and more. Product exports of this shop, Shopify and WooCommerce work as they are. A line with a known ID or SKU updates that product, but never its stock.
console-import-refused = These lines were refused when their turn came.
console-import-same-name = If a changed line has the name of an existing product
console-import-same-name-create = Create another product
console-import-same-name-refuse = Stop and tell me
console-import-same-name-update = Update that product
console-import-shipments-note = Columns: order_id (the ID or the number), tracking_no. Optional: carrier. Other columns are ignored, and lines without a tracking number are skipped.
console-import-title = Import
console-import-unreadable = The file is larger than 10 MiB, or did not arrive whole.
console-import-check-again = Check again
console-import-columns = Columns
console-import-columns-hint = Choose what each column of your file is. A column with a dash is not read.
console-import-detected = { $field } (detected)
console-import-unread = Do not read
console-import-sheet = Sheet
console-import-other-sheets = Sheets that are not read:
console-import-other-file = Another file

word-import_create = New
word-import_update = Update
word-import_ship = Shipment
word-import_correct = Correction
word-skipped = Skipped
word-import_lines = Lines
word-import_note = Note
word-import_changed = Changes
word-import_visibility = Buyers see it
word-import_listed = Yes
word-import_sale_only = Yes, sold only in sales
word-import_draft = No: draft
word-import_discontinued = No: discontinued

# By the code of a note. The API sends the English text.

word-import-note-stock_ignored = The stock was ignored: an import never changes that of an existing product. Restock the product instead.
word-import-note-stock_unknown = The stock is missing, negative or not counted, so a new product starts with 0 units.
word-import-note-stock_of_parent = The stock was ignored: only the variants of this product have units.
word-import-note-empty_cell = An empty cell removes nothing: the product keeps its value.
word-import-note-edited_since = This line was imported before, and the product was edited since. The edits stay.
word-import-note-same_name = Another product has the same name.
word-import-note-inherited = A variant has the name, text, picture and flags of its parent. Its own were ignored.
word-import-note-more_pictures = A product has one picture address. Further ones were ignored.
word-import-note-bad_picture = The address of the picture cannot be used, and was ignored.
word-import-note-shortened = The name, the description or an option was too long, and was shortened.
word-import-note-shared_sku = Several lines have this SKU, so it was ignored.
word-import-note-sale_price = The sale price was taken, not the regular price. It stays until you change it.
word-import-note-any_option = An attribute that allows any value was left out.
word-import-note-mixed_shipping = Only some variants need shipping. Here, all of them do.
word-import-note-not_for_sale = Skipped: it has no price, no variant or no option, or is a grouped or external product.
word-import-note-picture_only = Skipped: the line has only a further picture.
word-import-note-no_tracking_no = Skipped: the line has no tracking number.
word-import-note-carrier_ignored = The carrier was ignored: it can be stored once the upgrade is finalized.
word-import-note-row_of_sums = Skipped: the line is a row of sums.
word-import-note-option_list = The option looks like a list, and was taken as one value. Several variants need a line each.
word-import-note-cleaned = Control characters were removed from a text.
word-import-note-left_out = A SKU, description, picture, stock or shipping flag could not be read, and was left out.
word-import-note-unclear_status = It is not clear whether the product is published, so it is a draft.
