//! The rules of the domain, tested at their border: a command in, an outcome and rows out.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod address;
mod api_keys;
mod audit;
mod changed_drop;
mod commands;
mod corrections;
mod domain_rules;
mod draw;
mod draw_report_histories;
mod draw_reports;
mod extension;
mod fields;
mod history;
mod invariants;
mod kept_places;
mod keyring;
mod mailings;
mod model;
mod order_archive;
mod payment_facts;
mod payments;
mod people;
mod per_person;
mod personal;
mod pitfalls;
mod plans;
mod properties;
mod reconciliation;
mod recording;
mod registry;
mod restore;
mod retention;
mod scripts;
mod second_factor;
mod shop;
mod sign_in;
mod tax;
mod told;
mod totals;
mod users;
mod variants;
mod waitlist;
mod webhooks;
mod wishlist;
