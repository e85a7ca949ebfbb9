//! Imports a file of products.
//!
//! One reader per format (`own`, `shopify`, `woocommerce`) groups lines into families, each a product
//! with its variants. `matching` finds each family's stored product, `plan` decides on the commands, and
//! `work` runs them.

mod cells;
mod changes;
mod columns;
mod doubts;
mod drafts;
mod entry;
mod foreign;
mod html;
mod matching;
mod own;
mod plan;
mod planner;
mod shopify;
mod sums;
mod variants;
mod visibility;
mod woocommerce;
mod work;

use firstcome_api_types::product::PriceAppliesTo;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::product::command::PriceScope;
use firstcome_domain::{Permission, View as _};

use self::cells::{Origin, Reader};
use self::drafts::Publish;
use self::entry::Family;
use self::matching::SameName;
use self::planner::{Planner, Repricing};
use super::report::{Note, Report};
use super::{step, unread};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::sheet::{self, Layout};
use crate::response::success::ApiResponse;

pub(crate) const LAYOUTS: &[Layout] =
    &[columns::BY_NAME, columns::BY_ID, columns::BY_SKU, shopify::LAYOUT, woocommerce::LAYOUT];
/// The indexes of the Shopify and `WooCommerce` file layouts in [`LAYOUTS`].
const SHOPIFY: usize = 3;
const WOOCOMMERCE: usize = 4;
/// A file with this many unknown columns was not written for this shop.
const FOREIGN_COLUMNS_MIN: usize = 5;

pub(crate) async fn import(call: Call) -> Result<ApiResponse, Problem> {
    let words =
        [("refuse", SameName::Refuse), ("update", SameName::Update), ("create", SameName::Create)];
    let same_name = call.query.word("same_name", &words)?.unwrap_or(SameName::Refuse);
    let scope = call.query.word("price_applies_to", &PriceAppliesTo::WORDS)?.map(PriceScope::from);
    if scope.is_some_and(|it| it.sales) && !call.caller()?.may(Permission::SalesWrite) {
        let detail = "Changing the prices of sales needs the permission sales:write.";
        return Err(Problem::new(Code::PermissionDenied).detail(detail));
    }
    let (mut table, mut file, mut fields) = sheet::read(&call, LAYOUTS).await?;
    if table.layout == WOOCOMMERCE
        && !woocommerce::has_types(&table)
        && !table.header.has("sale_price")
    {
        (table, file, fields) = sheet::read(&call, &LAYOUTS[..SHOPIFY]).await?;
    }
    let origin = if call.query.get("column").is_some() {
        Origin::Mapped
    } else if table.layout >= SHOPIFY || table.unknown.len() >= FOREIGN_COLUMNS_MIN {
        Origin::Foreign
    } else {
        Origin::Own
    };
    let publish = Publish {
        is_requested: call.query.word("publish", &[("true", true), ("false", false)])?
            == Some(true),
        has_mapping: origin == Origin::Mapped,
        omits_columns: call.query.all("column").any(|pair| pair.trim_end().ends_with('=')),
    };
    let has_our_titles =
        file.columns.iter().all(|it| it.field.as_deref().is_none_or(|field| field == it.title));
    let now = call.now();
    let is_dry_run = step::is_dry_run(&call)?;
    let checked = step::check(&call, move |rows| {
        let mut report = Report::new(file.clone());
        let refusal = |problem| sheet::refusal(problem, &file);
        if origin == Origin::Own {
            sheet::report(std::mem::take(&mut table.lost), &mut fields);
        }
        for fault in &table.lost {
            report.note(fault.line, Note::LeftOut);
        }
        let mut reader =
            Reader::new(&table, origin, (&rows.shop().profile, now), &mut fields, &mut report);
        reader.regular_price.take_if(|_| table.layout >= SHOPIFY);
        let mut families = match table.layout {
            SHOPIFY => shopify::read(&table, &mut reader),
            WOOCOMMERCE => woocommerce::read(&table, Date::of(now), &mut reader),
            _ => {
                columns::check(&table, same_name != SameName::Update && origin != Origin::Mapped)
                    .map_err(refusal)?;
                let mut families = own::read(&table, &mut reader);
                let is_export = table.header.has("product_id") && table.unknown.is_empty();
                // Look for signs that the file was misread, which make a new product an unpublished
                // draft. Skip this for this shop's own export, which is unambiguous.
                if !is_export {
                    doubts::mark(&table, has_our_titles, &mut families, &mut reader);
                }
                families
            }
        };
        if table.layout >= SHOPIFY || !has_our_titles {
            doubts::mark_dated_prices(&table, &mut families);
        }
        if table.layout >= SHOPIFY {
            doubts::mark_unavailable(&table, &mut families);
            doubts::mark_free(&table, &mut families);
        }
        for family in &mut families {
            family.has_unclear_status = reader.unclear_status.contains(&family.head.line);
        }
        if origin != Origin::Own && table.header.has("name") {
            reader.drop_shared_skus(&mut families);
        }
        let is_our_export = table.header.has("product_id") && table.unknown.is_empty();
        if table.layout >= SHOPIFY || !(has_our_titles || is_our_export) {
            // Unless the file uses our own column titles, its prices may exclude tax, so add a note.
            let priced = families.iter().flat_map(Family::entries).filter(|it| it.price.is_some());
            priced.for_each(|entry| report.note(entry.line, Note::TaxIncluded));
        }
        if is_dry_run && !is_our_export {
            unread::columns(&table).for_each(|column| report.note_values(column));
        }
        drop(table);
        // Report unreadable stock cells now for lines that already have other errors. Stock is normally
        // checked later and only for new products, but these lines are dropped before that check.
        for entry in families.iter().flat_map(Family::entries) {
            if entry.is_wrong {
                entry.require_stock(&mut fields);
            }
        }
        families.retain(|family| family.entries().all(|entry| !entry.is_wrong));
        let targets = matching::targets(rows, &families, same_name, &mut fields, &mut report);
        let planner = Planner::new(rows, Repricing { scope, now }, &mut fields, &mut report);
        let rounds = plan::rounds(planner, families, targets, publish);
        fields.finish().map_err(refusal)?;
        Ok((rounds, report))
    });
    let (rounds, report) = checked.await?;
    step::carry_out(&call, &rounds, report).await
}
