//! Routes for buying: the catalogue, orders, payments, waitlists and wishlists.

pub(crate) mod catalogue;
pub(crate) mod order;
pub(crate) mod payment;
pub(crate) mod payment_callback;
pub(crate) mod payment_method;
pub(crate) mod waitlist;
pub(crate) mod wishlist;
