//! The rules of a sale: pure, deterministic, synchronous.
//!
//! Everything that decides who gets a unit is in this crate. One log entry carries one
//! [`Command`]; [`decide()`] looks at the rows through a [`View`] and returns a [`Decision`], which
//! holds the [`Outcome`] for the caller and the [`Change`]s that storage applies together. The same
//! view, command and [`Stamp`] give the same decision on every node, on every run: there is no
//! clock, no randomness, no I/O and no hash-map order in here.
//!
//! Reading order: [`kernel`] (values, ids, keys, what a row is), one folder per aggregate with its
//! row, commands and rules ([`order`] is the one that matters most), [`registry`] and [`command`]
//! (the lists of rows and of commands), then [`decide`](mod@decide) on top. `docs/internals/extending.md`
//! shows how to add an aggregate, `docs/internals/rules.md` explains numbers such as S1 and D8.
//!
//! # Glossary (one word per thing, from URL to disk)
//!
//! | Word | Meaning |
//! |---|---|
//! | user, customer | who calls, with a role; "customer" is only the buying side |
//! | account; session | what a user signs in with (never stock); one login, renewed by rotation |
//! | second factor, recovery code | the authenticator app of a member of staff; a single-use substitute for it |
//! | API key, scope | the credential of a program that acts for a member of staff; one of its permissions |
//! | e-mail code, proof | a secret mailed to an address; the token that a correct code is exchanged for |
//! | audit log | what staff did, each entry with the hash of the one before |
//! | effect | an entry of the outbox: a mail or a call to a payment provider |
//! | mailing; message, notice | one pass over the buyers and the waitlist of a sale or product; a mailing with a text by staff, a mailing about a change |
//! | product; sale | a thing with a price and general stock; a limited offer on one product |
//! | variant, parent | a product that is one size or colour of another; that other product, or the sale over several variants |
//! | whole sale | a sale as buyers see it: the parent sale if it has variants, otherwise the sale itself |
//! | unit, pool | one countable piece; the place units are counted (a product's or a sale's) |
//! | bucket, balance | the state of a unit in its pool (available, held, sold, scrapped); the units in one bucket |
//! | movement, ledger | units going between buckets; the append-only list of movements |
//! | order, line, target | a purchase; one pool with a quantity; the product or sale it names |
//! | order number | the short name of an order, for people |
//! | reinstatement | a new order in place of an expired one |
//! | hold | what an order does to its units while `payment_pending`: the order is the hold |
//! | `pay_by`; window | when an unpaid order expires; `opens_at <= now < closes_at` |
//! | address | where orders go: saved by a customer, or sent with an order; always sealed |
//! | wishlist, item | what a customer keeps for later; one target of it with a quantity |
//! | master key, keyring | the secret that is in the nodes' key files, in versions; the cluster's record of those versions, and its own wrapped keys |
//! | connection | how the cluster reaches a payment provider or the mail relay |
//! | invitation | what lets one new host join |
//! | name, address of the shop | a name in DNS under which the shop is served; the first of them |
//! | sealed | encrypted and authenticated before proposing; rules only copy sealed values |
//! | waitlist, entry | the queue behind a sold-out pool, which buyers and the API also call its line; one customer's place in it |
//! | draw, leaf, place | the shuffle of those who entered before the opening; an entry's hash in the draw's list; the entry's position after the shuffle |
//! | freeze; cursor | fixing a draw's list at the opening; the next place of the draw to be served |
//! | draw report; place status | what became of a draw's units and places; what became of one place. The API says "outcome" and "fate" |
//! | identity; access code | a keyed hash that stands for a person; what lets a buyer into a presale |
//! | promotion | an entry becomes an unpaid order, because units are available for it |
//! | reconciliation, finding | a provider's transaction list for one day, compared with the orders; a difference |
//! | extension; outage | a later payment deadline; a period without a quorum |
//! | capture, void, refund | a provider takes the money; releases an authorisation; gives money back |
//! | transfer; deposit; waiver | money that staff saw arrive at the bank; the transfers for an order that is still unpaid; the rest that staff did without |
//! | granted; owed | a partial refund that staff decided on; money to refund that is not yet confirmed as refunded |
//! | revenue | the money taken and refunded, summed by time |
//! | shop | the public profile of the shop, with its shipping rules and tax rate |
//! | image | an uploaded picture, named by its hash |
//! | usage | the units of one sale, over all its variants, that one customer holds or bought |
//! | order archive; carry-forward | files with old orders and ledger rows; their sums, which stay |
//! | command, outcome, refusal | what is proposed; what was decided; a "no" with a code |
//! | stamp, log time | revision and `now` of a log entry; that `now` |
//! | ticket; receipt | place in the log; outcome stored under an idempotency key |
//! | event | a published fact, numbered (revision, offset) |
//! | webhook, delivery | an endpoint of the shop's own server that receives events; one attempt to send one |
//! | alarm; all-clear | a condition that needs an operator; the mail which says that it has ended |
//! | digest | the daily mail to admins about what is waiting |
//! | reminder | a buyer's request for a mail shortly before a sale opens; also the mail about an unpaid transfer |
//! | sweep, Tick, `due_at` | handling due rows; the command that only sweeps; when a row is due |
//! | catch-up | running the due timers of the rows that a command touches, before deciding it |

#![cfg_attr(
    not(test),
    deny(
        clippy::arithmetic_side_effects,
        clippy::float_arithmetic,
        clippy::as_conversions,
        clippy::indexing_slicing,
        clippy::wildcard_enum_match_arm,
        clippy::disallowed_methods,
        clippy::disallowed_types,
    )
)]

pub mod kernel;

pub mod access_code;
pub mod acme;
pub mod address;
pub mod alarm;
pub mod api_key;
pub mod audit;
pub mod cluster;
pub mod connection;
pub mod digest;
pub mod draw;
pub mod effect;
pub mod email_code;
pub mod extension;
pub mod image;
pub mod invitation;
pub mod journal;
pub mod keyring;
pub mod label;
pub mod mailing;
pub mod order;
pub mod order_archive;
pub mod payment;
pub mod person;
pub mod product;
pub mod reconciliation;
pub mod reminder;
pub mod restore;
pub mod revenue;
pub mod sale;
pub mod second_factor;
pub mod session;
pub mod settings;
pub mod shop;
pub mod shop_name;
pub mod sign_in;
pub mod stock;
pub mod test_clock;
pub mod throttle;
pub mod user;
pub mod waitlist;
pub mod webhook;
pub mod wishlist;

pub mod change;
mod checks;
pub mod command;
pub mod decide;
mod draft;
pub mod expiry;
pub mod field;
pub mod invariant;
mod level1;
#[cfg(feature = "next")]
pub mod next;
pub mod outcome;
pub mod permission;
pub mod registry;
mod rule;
mod seeded;
mod slots;
pub mod sweep;
pub mod view;

pub use change::Change;
pub use command::{Action, Actor, Command, Permission, Role};
pub use decide::{
    Answer, Decision, Recorded, adds_rows, decide, early_refusal, find_receipt, unavailable,
};
pub use journal::{event, receipt};
pub use kernel::feature::Feature;
pub use kernel::id::{
    AddressId, ApiKeyId, EffectId, ImageId, MessageId, OrderId, PaymentId, ProductId, SaleId,
    SessionId, UserId, WaitlistEntryId, WebhookId,
};
pub use kernel::value::{Millis, Revision, Stamp};
pub use kernel::{id, value};
pub use outcome::{Done, Outcome, Refusal};
pub use view::View;
