//! Reads a product export of `WooCommerce`.
//!
//! Each line has a type. A `variation` names its `variable` parent, anywhere in the file, by its SKU or
//! as `id:44`.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::kernel::date::Date;
use firstcome_input::date;

use super::super::report::Note;
use super::cells::Reader;
use super::columns::CURRENCY;
use super::entry::{Entry, Family};
use super::html;
use super::visibility::{DRAFT, PUBLISHED};
use crate::request::sheet::{Column, Layout, Line, Table};

pub(super) const LAYOUT: Layout = Layout {
    required: &[
        Column::new("type", &["유형", "타입"]),
        Column::words("name", &["이름"]),
        Column::number("regular_price", &["정상 가격"]),
    ],
    optional: &[
        Column::new("id", &["아이디"]),
        Column::new("sku", &[]).minor(),
        PUBLISHED,
        DRAFT,
        Column::new("status", &[]),
        Column::words("short_description", &["요약 설명", "짧은 설명"]).minor(),
        Column::words("description", &["설명"]).minor(),
        Column::number("stock", &["재고"]),
        Column::number("sale_price", &["할인 가격"]),
        Column::new("sale_starts", &["Date sale price starts"]),
        Column::new("sale_ends", &["Date sale price ends"]),
        Column::new("images", &["이미지"]).minor(),
        Column::new("parent", &["상위", "부모"]),
        Column::new("attribute_1_name", &["속성 1 이름"]),
        Column::new("attribute_1_values", &["속성 1 값"]),
        Column::new("attribute_2_name", &["속성 2 이름"]),
        Column::new("attribute_2_values", &["속성 2 값"]),
        Column::new("attribute_3_name", &["속성 3 이름"]),
        Column::new("attribute_3_values", &["속성 3 값"]),
        Column::new("attribute_4_name", &["속성 4 이름"]),
        Column::new("attribute_4_values", &["속성 4 값"]),
        CURRENCY,
    ],
    ignored: &["Is featured?", "Tax status", "In stock?", "Categories"],
    ignores_others: true,
};
/// The number of attribute columns that are read. It is one more than the options a variant may have, so
/// that a variant with too many is refused instead of truncated.
const ATTRIBUTES: usize = 4;
/// Product types that are not a single item with a single price.
const NOT_FOR_SALE: [&str; 5] = ["grouped", "external", "bundle", "composite", "subscription"];

/// Checks whether the "Type" column holds `WooCommerce` product types, such as `simple` or `variable`,
/// rather than the seller's own categories.
pub(super) fn has_types(table: &Table) -> bool {
    let is_type = |word: &str| {
        ["simple", "variable", "variation", "grouped", "external"]
            .iter()
            .any(|it| word.trim().eq_ignore_ascii_case(it))
    };
    table.header.has("id") && table.header.has("sale_price")
        || table.lines.iter().any(|line| line.cell("type").split(',').any(is_type))
}

pub(super) fn read(table: &Table, today: Date, reader: &mut Reader<'_>) -> Vec<Family> {
    let mut families = Vec::new();
    let mut variations = Vec::new();
    let mut parents = BTreeMap::new();
    let has_types = has_types(table);
    // The type names may be translated and so go unrecognised. A line that refers to a parent therefore
    // counts as a variation, unless its type is `simple` or `variable`.
    let is_variation = |line: &Line| {
        let has_parent =
            line.filled("parent").is_some() && line.filled("attribute_1_values").is_some();
        is_of_type(line, "variation")
            || (has_parent && !is_of_type(line, "simple") && !is_of_type(line, "variable"))
    };
    let with_variations: BTreeSet<_> = table
        .lines
        .iter()
        .filter(|it| is_variation(it))
        .filter_map(|it| it.filled("parent"))
        .collect();
    for line in &table.lines {
        let is_priced = ["regular_price", "sale_price"].iter().any(|it| line.filled(it).is_some());
        let is_named = with_variations.contains(line.cell("sku"))
            || with_variations.contains(format!("id:{}", line.cell("id")).as_str());
        let is_variable = is_of_type(line, "variable") || (is_named && !is_priced);
        let is_no_product = has_types && NOT_FOR_SALE.iter().any(|kind| is_of_type(line, kind));
        if is_no_product || !(is_priced || is_variable) {
            reader.report.skip(line.number, Note::NotForSale);
        } else if is_variation(line) {
            variations.push(line);
        } else {
            let id = line.filled("id").map(|id| format!("id:{id}"));
            if is_variable {
                let names = id.clone().into_iter().chain(line.filled("sku").map(str::to_owned));
                parents.extend(names.map(|name| (name, families.len())));
            }
            let head = reader.entry(line, |reader| product(line, today, reader));
            families.push((is_variable, Family { handle: id, ..Family::of(head) }));
        }
    }
    for line in variations {
        let variant = reader.entry(line, |reader| variant(line, today, reader));
        if variant.options.is_empty() && !variant.is_wrong {
            reader.report.skip(line.number, Note::NotForSale);
            continue;
        }
        let parent = line.cell("parent");
        let place = *parents.entry(parent.to_owned()).or_insert_with(|| {
            let head =
                Entry { line: line.number, sku: Some(parent.to_owned()), ..Entry::default() };
            families.push((true, Family { is_reference: true, ..Family::of(head) }));
            families.len() - 1
        });
        let (_, family) = &mut families[place];
        if !family.is_reference {
            pictures(line, &mut family.head, reader);
        }
        family.variants.push(variant);
    }
    let mut kept = Vec::new();
    for (is_variable, mut family) in families {
        if is_variable && family.variants.is_empty() {
            reader.report.skip(family.head.line, Note::NotForSale);
            continue;
        }
        if is_variable && family.head.stock.take().is_some_and(|units| units > 0) {
            reader.report.note(family.head.line, Note::StockOfParent);
        }
        if !family.is_reference {
            reader.foreign_shipping(&mut family);
        }
        kept.push(family);
    }
    kept
}

/// Checks whether the line's `type` cell contains `kind`. It may list several, such as `simple,
/// downloadable, virtual`.
fn is_of_type(line: &Line, kind: &str) -> bool {
    line.cell("type").to_lowercase().contains(kind)
}

fn product(line: &Line, today: Date, reader: &mut Reader<'_>) -> Entry {
    let texts = ["short_description", "description"].map(|column| text(line.cell(column)));
    let description = if texts[0] == texts[1] { texts[0].clone() } else { texts.join("\n\n") };
    let mut entry = Entry {
        name: reader.foreign_name(line, &html::unescape(line.cell("name"))),
        description: reader.foreign_description(line, description.trim()),
        ..offer(line, today, reader)
    }
    .with("draft", reader.is_draft(line, &["status"]));
    pictures(line, &mut entry, reader);
    entry
}

fn variant(line: &Line, today: Date, reader: &mut Reader<'_>) -> Entry {
    let mut pairs = Vec::new();
    for number in 1..=ATTRIBUTES {
        let name = line.filled(&format!("attribute_{number}_name"));
        match (name, line.filled(&format!("attribute_{number}_values"))) {
            (Some(name), Some(value)) => pairs.push((name.to_owned(), value.replace("\\,", ","))),
            (Some(_), None) => reader.report.note(line.number, Note::AnyOption),
            (None, _) => {}
        }
    }
    if line.filled("description").is_some() {
        reader.report.note(line.number, Note::Inherited);
    }
    Entry {
        options: reader.options(line, &pairs),
        // In the `published` column, 0 means that the variation is disabled, while -1 only means that
        // its parent is a draft.
        discontinued: line.all("published").any(|it| it == "0").then_some(true),
        ..offer(line, today, reader)
    }
}

/// Reads the SKU, price and stock from the line of a product or variation. Uses the sale price if
/// it applies `today`.
fn offer(line: &Line, today: Date, reader: &mut Reader<'_>) -> Entry {
    let mut day = |column| {
        reader.value(line, column, "invalid", |cell| {
            date::read(cell.split([' ', 'T']).next().unwrap_or(cell)).or_else(|_| date::read(cell))
        })
    };
    let is_on_sale = line.filled("sale_price").is_some()
        && day("sale_starts").is_none_or(|first| first <= today)
        && day("sale_ends").is_none_or(|last| today <= last);
    if is_on_sale {
        reader.report.note(line.number, Note::SalePrice);
    }
    let column = if is_on_sale { "sale_price" } else { "regular_price" };
    Entry {
        sku: reader.sku(line),
        // The export writes prices with the decimal separator of the shop's locale, and without a
        // thousands separator.
        price: reader.price(line, column, !line.cell(column).contains(',')),
        ..reader.foreign_stock(line).with("no_shipping", Some(is_of_type(line, "virtual")))
    }
}

/// Sets the product's picture from the line's comma-separated `images` cell. A comma inside a URL
/// is escaped with a backslash.
fn pictures(line: &Line, product: &mut Entry, reader: &mut Reader<'_>) {
    for url in line.cell("images").replace("\\,", "%2C").split(',') {
        reader.foreign_picture(line, url, product);
    }
}

/// Converts an exported HTML description to plain text. The export writes a line break as `\n`, and
/// those two characters as `\\n`.
fn text(cell: &str) -> String {
    let parts: Vec<_> = cell.split(r"\\n").map(|part| part.replace("\n\\n", "\n")).collect();
    let parts: Vec<_> = parts.iter().map(|part| part.replace(r"\n", "\n")).collect();
    html::text(&parts.join(r"\n"), true)
}
