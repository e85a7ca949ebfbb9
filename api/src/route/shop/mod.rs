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
pub(crate) mod waitlist;
pub(crate) mod wishlist;
