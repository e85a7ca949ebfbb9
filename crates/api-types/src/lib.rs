//! What clients of the REST API send and receive: one file per kind of object. [`op`] lists the
//! operations that take and return them.
//!
//! The server serializes these types and derives the OpenAPI document from them. Clients that
//! deserialize the same types, as the web pages do, fail to compile when a field is renamed. Each
//! response is built only from stored rows, by a function named `of`.
//!
//! A string field with a fixed set of values is an enum in [`words`], and error codes are in [`code`].
//! Each of these enums has the variant `Other`, so that a client can read a value that a later release
//! adds.
//!
//! A client may talk to a node of the previous or of a newer release. So a response field that the
//! previous release lacks is an `Option`, or has `#[serde(default)]` with `#[schema(required = true)]`,
//! which keeps it required in OpenAPI. A draw's documents keep their defaults, because people save them.
//!
//! This crate does not deal with sockets, Raft, keys or the validation of requests.

#![expect(
    missing_docs,
    reason = "doc comments of fields are OpenAPI text, which fills in the rest"
)]

pub mod access_code;
pub mod address;
pub mod admission;
pub mod api_key;
pub mod audit;
pub mod auth;
pub mod bench;
pub mod brief;
pub mod certificate;
pub mod checkout_test;
pub mod cluster;
pub mod code;
pub mod connection;
pub mod country;
pub mod diagnosis;
pub mod draw;
pub mod effect;
pub mod empty;
pub mod event;
pub mod event_data;
pub mod extension;
pub mod file;
pub mod health;
pub mod host;
pub mod image;
pub mod import;
pub mod keyring;
pub mod ledger;
mod lenient;
pub mod list;
pub mod me;
pub mod membership;
pub mod message;
pub mod money;
pub mod month;
pub mod name;
pub mod op;
pub mod operation;
pub mod order;
pub mod order_archive;
pub mod order_batch;
pub mod order_counts;
pub mod order_search;
pub mod outcome;
pub mod packing;
pub mod password;
pub mod patch;
pub mod payment;
pub mod payment_method;
pub mod problem;
pub mod product;
pub mod product_flag;
pub mod reconciliation;
pub mod refund;
pub mod reminder;
pub mod reopening;
pub mod revenue;
pub mod rfc3339;
pub mod sale;
pub mod sale_totals;
pub mod second_factor;
pub mod session;
pub mod settings;
pub mod setup;
pub mod shop;
pub mod statement;
pub mod stock;
pub mod time;
pub mod title;
pub mod tracking;
pub mod transfer;
pub mod upgrade;
pub mod user;
pub mod variant;
pub mod waitlist;
pub mod webhook;
pub mod wishlist;
pub mod withdrawal;
pub mod withdrawal_channel;
pub mod words;
