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
//! # Glossary
//!
//! ## The log
//!
//! | Term | Meaning |
//! |---|---|
//! | command | a request to change the state; one log entry carries one command |
//! | decision | the outcome of one log entry, with the rows that it writes |
//! | draft | the write buffer of a decision in progress |
//! | outcome | the result of a command: a success or a refusal |
//! | refusal | the rejection of a command, with a stable error code |
//! | revision | the index of a log entry |
//! | log time | the time in a log entry, which is the only clock that rules read |
//! | stamp | the revision and the log time of a log entry |
//! | ticket | the stamp of the entry that created something; it decides who was first |
//! | receipt | an outcome stored under an idempotency key, for retries |
//! | event | a published fact, numbered by revision and offset |
//! | journal | the stock movements, events and receipt of each decision |
//! | feature level | the version of the rules and stored formats that a cluster uses |
//! | `due_at` | the time at which a row's timer is due |
//! | sweep | running due timers before a command is decided |
//! | Tick | the command that only runs due timers and drops expired rows |
//! | catch-up | running the due timers of the rows that a command touches |
//!
//! ## People and access
//!
//! | Term | Meaning |
//! |---|---|
//! | user | a person who calls the shop, with a role |
//! | customer | a user who buys; also called a buyer |
//! | staff | users with the role support, operator or admin |
//! | account | the e-mail address and credentials that a user signs in with |
//! | session | one login, renewed by rotating its refresh token |
//! | second factor | the authenticator app of a member of staff |
//! | recovery code | a single-use substitute for the second factor |
//! | API key | the credential of a program that acts for a member of staff |
//! | scope | one permission of an API key |
//! | e-mail code | a secret that is mailed to an address to verify it |
//! | proof | the token that a correct e-mail code is exchanged for |
//! | mailbox | all spellings of one e-mail address |
//! | identity | a keyed hash that stands for one person across accounts |
//! | access code | a code that admits a buyer to a presale |
//! | audit log | the hash-chained record of what staff did |
//!
//! ## Products and stock
//!
//! | Term | Meaning |
//! |---|---|
//! | shop | the shop's public profile, with its shipping rules and tax rate |
//! | product | an item with a price and general stock |
//! | sale | a limited offer of one product |
//! | drop | a sale together with its product, as the console and the manual call it |
//! | discontinued | taken off sale; a command's flag and the manual also say "withdrawn" |
//! | window | the time in which a sale is open: `opens_at <= now < closes_at` |
//! | variant | a product that is one size or colour of another product |
//! | parent | the product, or the sale, that groups several variants |
//! | whole sale | the parent sale if there is one, and otherwise the sale itself |
//! | call-off | canceling a sale, with its unpaid orders and its unshipped units |
//! | image | an uploaded picture, named by its hash |
//! | unit | one countable piece of stock |
//! | pool | the stock of one product or one sale |
//! | unit state | where a unit is: available, held, sold or scrapped; "account" in the API's ledger |
//! | balance (stock) | the number of units in one state |
//! | movement | units going from one state to another |
//! | ledger | the append-only list of movements |
//! | usage | the units of a whole sale that one customer holds or has bought |
//!
//! ## Orders
//!
//! | Term | Meaning |
//! |---|---|
//! | order | one purchase by one customer |
//! | line | a quantity from one pool, as part of an order |
//! | target | the product or sale that a line names |
//! | order number | the short name of an order, for people |
//! | hold | the units that an unpaid order sets aside; it has no row of its own |
//! | reservation | an unpaid order that does not bind its buyer yet |
//! | short hold | the early deadline of a reservation from the storefront |
//! | commitment | the step by which a buyer makes a reservation binding |
//! | `pay_by` | the time at which an unpaid order expires |
//! | extension | a later payment deadline |
//! | reinstatement | a new order that replaces one that has expired or otherwise ended |
//! | withdrawal | a buyer's legal statement that they withdraw from the contract |
//! | concern | a reason why an order needs the attention of staff |
//! | address | a shipping address, saved or sent with an order; always sealed |
//! | label | a shipping label, assumed to exist once the address was exported for one |
//! | being packed | a paid order whose slip or label exists, so that only staff can cancel it |
//! | handed over | fulfilled without a parcel, as with a pickup |
//! | wishlist | the products and sales that a customer keeps for later |
//! | cart | the storefront's name for the wishlist; it holds no units |
//! | item | one target on a wishlist, with a quantity |
//! | order archive | the files that hold old orders and ledger rows |
//! | carry-forward | the sums of archived rows, which stay in the state |
//!
//! ## Waitlists and draws
//!
//! | Term | Meaning |
//! |---|---|
//! | waitlist | the queue for a sold-out pool; buyers and the API also call it the line |
//! | entry | one customer's request on a waitlist |
//! | promotion | turning an entry into an unpaid order when units are available |
//! | pace | the most promotions per second that a sale allows |
//! | draw | the random ordering of everybody who entered before the opening |
//! | leaf | an entry's hash in the list of a draw |
//! | freeze | fixing the list of a draw at the opening |
//! | place | an entry's position after the shuffle |
//! | cursor | the next place of a draw to be served |
//! | draw report | what became of a draw's units and places; "outcome" in the API |
//! | place status | what became of one place; "fate" in the API |
//! | intervention | a staff action that can change who gets a frozen draw's units |
//! | act | a staff intervention in a draw that no other field of its report shows |
//!
//! ## Money
//!
//! | Term | Meaning |
//! |---|---|
//! | capture | money received for an order, through a provider or by bank transfer |
//! | void | releasing an authorisation without taking the money |
//! | refund | money that is given back to the buyer |
//! | granted | the part of a payment that staff decided to refund, keeping the rest |
//! | owed | money that must be refunded and is not yet confirmed as refunded |
//! | shortfall | owed money with no refund in progress, because one failed |
//! | chargeback | money that the shop lost in a dispute |
//! | review | a problem with a payment that staff must look at |
//! | transfer | a bank transfer that staff have recorded for an order |
//! | balance (order) | the record of an order's transfers, and of where that money is now |
//! | deposit | the money transferred so far for an order that is still unpaid |
//! | statement | a file from the bank, whose lines become transfers |
//! | waiver | accepting less than the total as full payment |
//! | reversal (transfer) | undoing a transfer that staff recorded by mistake |
//! | carry-over | moving an ended order's transfers to the order that reinstates it |
//! | transaction | one stored movement of money, such as a payment or a refund |
//! | reversal (transaction) | money that was booked as refunded or lost, but stays with the shop |
//! | booking (revenue) | a transaction with its breakdown by tax rate |
//! | revenue | the money received and refunded, summed by time |
//! | reconciliation | comparing a provider's transactions of one day with the orders |
//! | finding | a difference that a reconciliation has found |
//! | incident | a recorded failure at a payment provider, such as a rejected key |
//!
//! ## The other shop
//!
//! | Term | Meaning |
//! |---|---|
//! | other shop, external shop | the seller's existing shop, used for checkout; "external" or "elsewhere" in names |
//! | bridge | the seller's own program that connects this shop to the other shop |
//! | payment link | an order in the other shop, at which a buyer pays for an order here |
//! | counterpart | the other shop's report about a payment link |
//! | flagged link | a link that was paid late or for a wrong total, and must not be shipped |
//! | mismatch | a difference between an order and its payment link; it opens a review |
//!
//! ## Mail and notifications
//!
//! | Term | Meaning |
//! |---|---|
//! | effect | an entry of the outbox: a mail or a call to a payment provider |
//! | relay | the SMTP server that sends the shop's mail; in draws, a server of beacon rounds |
//! | mailing | one pass over the buyers and the waitlist of a sale or product |
//! | message | a mailing with a text written by staff |
//! | notice | an automatic mail, or mailing, about something that happened |
//! | mail cap | the daily limit on mails that a buyer's own actions trigger |
//! | reminder (sale) | a mail that a buyer books for shortly before a sale opens |
//! | next-drop request | a buyer's wish to hear of a product's next sale, which becomes a reminder |
//! | reminder (payment) | the mail about a bank transfer that has not arrived |
//! | digest | the daily mail that tells admins what is waiting for them |
//! | webhook | an endpoint of the shop's own server that receives events |
//! | delivery | one attempt to send an event to a webhook |
//!
//! ## The cluster
//!
//! | Term | Meaning |
//! |---|---|
//! | node | one running `firstcome` server |
//! | host | the machine of a node |
//! | member | a node that the cluster has given an id; a voter or a learner |
//! | founder | a node that the settings list for forming a new cluster |
//! | roster | a member's answer to a node that asks who belongs to the cluster |
//! | clearance | a new leader's permission to run timers and effects, once it has compared its data with the bucket |
//! | peer state | what one node remembers of another's log, and tells it on each new connection |
//! | mode | a reason why a node cannot do all of its work, with a list of what it forbids |
//! | drained | taken out of service by an operator or by SIGTERM |
//! | quarantined | still running, but without Raft, because its files are damaged or gone |
//! | repair | leaving the cluster with damaged data, and joining again under a new id |
//! | scrub | reading all of a node's files to verify their checksums |
//! | checkpoint | writing the rows that changed in memory to the state file |
//! | snapshot | a copy of all rows, which the leader sends to a node that is too far behind |
//!
//! ## Operations
//!
//! | Term | Meaning |
//! |---|---|
//! | master key | the versioned secret in the nodes' key files |
//! | keyring | the cluster's record of master key versions, and its own wrapped keys |
//! | sealed | encrypted and authenticated before proposing; rules only copy such values |
//! | connection | the settings for a provider, the mail relay, the other shop or the backup bucket |
//! | invitation | a token that lets one new host join the cluster |
//! | name | a domain name under which the shop is served |
//! | address of the shop | the first of the shop's names; the others redirect to it |
//! | outage | a period without a quorum |
//! | alarm | a condition that needs an operator |
//! | all-clear | the mail that says that an alarm has ended |
//! | hold (restore) | the pause of sales and effects after a restore, until an operator ends it |
//! | incarnation | one history of a cluster; each restore or recovery starts a new one |
//! | reopening | the check of a restored shop against its providers and its bucket, which ends the hold |
//! | bucket | the S3 store that gets the backups, the log and the claims |
//! | gate | the wait for a round before the shop moves money, mails about an order or draws |
//! | claim | a file in the bucket that names the current incarnation, or the leader that writes its log |
//! | retraction | deleting a claim of one's own |
//! | listing | what one list of the bucket's files shows about the claims, backups and log |
//! | fencing | closing a host once it sees a later claim than its own |
//! | round | one upload of the log to the bucket, followed by one list of the claims |
//! | clone | a running copy of a one-node cluster, which could sell the same stock again |
//! | leader job | periodic work that only the leader does, one bounded step at a time |
//! | budget | the limit on how many requests of one kind a node has in flight |
//! | visit | one request for a page, with the API calls that it makes |
//! | watcher | a visitor who is not staff, a winner or purchasing; refused first under load |
//! | rehearsal | a trial drop on real nodes, with stand-ins for payments and mail |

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

pub mod buyer_text;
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
pub use kernel::text::BuyerText;
pub use kernel::value::{Millis, Revision, Stamp};
pub use kernel::{id, value};
pub use outcome::{Done, Outcome, Refusal};
pub use view::{RowSource, View};
