//! Routes for staff, under `/v1/admin`.

pub(crate) mod access_code;
mod admission;
pub(crate) mod api_key;
pub(crate) mod archive;
pub(crate) mod audit;
pub(crate) mod checkout_test;
pub(crate) mod clock;
#[cfg(test)]
mod columns_page;
pub(crate) mod effect;
pub(crate) mod event;
pub(crate) mod export;
mod export_columns;
pub(crate) mod extension;
pub(crate) mod image;
pub(crate) mod import;
mod interrupted;
pub(crate) mod keys;
pub(crate) mod label_export;
mod ledger;
pub(crate) mod message;
mod month;
pub(crate) mod order;
mod order_batch;
pub(crate) mod order_columns;
mod order_counts;
pub(crate) mod order_filter;
mod order_for;
mod order_search;
mod packing;
pub(crate) mod payment;
pub(crate) mod product;
pub(crate) mod reconciliation;
pub(crate) mod refund;
pub(crate) mod revenue;
pub(crate) mod sale;
pub(crate) mod sale_totals;
pub(crate) mod second_factor;
pub(crate) mod settings;
mod staff_note;
pub(crate) mod stock;
mod title;
mod transaction;
mod transfer;
pub(crate) mod user;
pub(crate) mod waitlist;
pub(crate) mod webhook;

use super::table::Route;

/// The route tables of this folder.
pub(super) static TABLES: &[&[Route]] = &[
    access_code::ROUTES,
    api_key::ROUTES,
    archive::ROUTES,
    audit::ROUTES,
    clock::ROUTES,
    effect::ROUTES,
    event::ROUTES,
    export::ROUTES,
    extension::ROUTES,
    image::ROUTES,
    import::ROUTES,
    keys::ROUTES,
    ledger::ROUTES,
    waitlist::ROUTES,
    message::ROUTES,
    month::ROUTES,
    order::ROUTES,
    order_search::ROUTES,
    order_counts::ROUTES,
    order_batch::ROUTES,
    packing::ROUTES,
    staff_note::ROUTES,
    transfer::ROUTES,
    payment::ROUTES,
    product::ROUTES,
    reconciliation::ROUTES,
    refund::ROUTES,
    revenue::ROUTES,
    sale::ROUTES,
    sale_totals::ROUTES,
    checkout_test::ROUTES,
    second_factor::ROUTES,
    settings::ROUTES,
    stock::ROUTES,
    title::ROUTES,
    transaction::ROUTES,
    user::ROUTES,
    webhook::ROUTES,
];
