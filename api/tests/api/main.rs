//! The API as a client sees it: a real one-node cluster in a temporary directory, the real router,
//! and a real loopback socket.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails, and says where")]

mod access_codes;
mod account_changes;
mod account_fields;
mod accounts;
mod addresses;
mod advice;
mod api_keys;
mod back_office;
mod bad_input;
mod bodies;
mod bookkeeping;
mod buying;
mod clock;
mod connections;
mod daily_work;
mod draw;
mod email_change;
mod erased_texts;
mod erasure;
mod fault_scripts;
mod files;
mod floods;
mod ignored_input;
mod images;
mod imports;
mod issuers;
mod keys;
mod languages;
mod lists;
mod mail;
mod manual;
mod my_export;
mod one_chance;
mod order_archive;
mod order_life;
mod order_mails;
mod other_shop;
mod pages;
mod pasted_input;
mod payments;
mod production;
mod protocol;
mod quorum;
mod reconciliation;
mod reference;
mod restored;
mod retries;
mod sales;
mod scenario;
mod second_factor;
mod shared_reads;
mod shop;
mod sign_in;
mod staff;
mod strangers;
mod streams;
mod stripe;
#[path = "../support/mod.rs"]
mod support;
mod toss;
mod transfers;
mod waitlist;
mod webhooks;
mod wishlist;

use support::{provider, site};
