//! The small types and tables that the rules are built from.

mod currency;
mod event;
mod id;
mod key;
mod language;
mod order_number;
mod settings;
mod value;
mod version;
