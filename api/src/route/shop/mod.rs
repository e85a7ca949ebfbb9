//! Routes for buying: the catalogue, orders, payments, waitlists and wishlists.

pub(crate) mod catalogue;
mod delivery;
pub(crate) mod draw;
pub(crate) mod image;
pub(crate) mod order;
pub(crate) mod order_address;
pub(crate) mod outcome;
pub(crate) mod payment;
pub(crate) mod payment_callback;
pub(crate) mod payment_method;
pub(crate) mod profile;
mod reminder;
mod sale_events;
pub(crate) mod waitlist;
pub(crate) mod wishlist;
pub(crate) mod withdrawal;

use super::table::Route;

/// The route tables of this folder.
pub(super) static TABLES: &[&[Route]] = &[
    catalogue::ROUTES,
    sale_events::ROUTES,
    draw::ROUTES,
    image::ROUTES,
    order::ROUTES,
    order_address::ROUTES,
    outcome::ROUTES,
    payment::ROUTES,
    payment_callback::ROUTES,
    payment_method::ROUTES,
    profile::ROUTES,
    reminder::ROUTES,
    waitlist::ROUTES,
    wishlist::ROUTES,
    withdrawal::ROUTES,
];
