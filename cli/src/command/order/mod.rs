//! `firstcome order ...`: orders, for customers and for staff.

pub(super) mod list;
mod name;
pub(super) mod place;
mod refund;
mod search;
mod settle;
mod transfer;
mod withdrawal;

use clap::{ArgGroup, Subcommand};
use firstcome_api_types::audit::OrdersRevealRequest;
use firstcome_api_types::audit::RevealRequest;
use firstcome_api_types::extension::NewExtension;
use firstcome_api_types::op;
use firstcome_api_types::order::StaffNote;
use firstcome_api_types::order::{
    NewCancellation, NewExchange, NewReturn, OrderAddress, Reinstatement, ReturnReceipt,
    ReturnRejection, Shipment,
};
use firstcome_api_types::payment::{Confirmation, NewPayment};
use firstcome_domain::Role;
use firstcome_domain::stock::PoolId;
use serde_json::Value;

pub(super) use self::name::OrderName;
use firstcome_terminal::client::{Client, Remote, print, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object};
use firstcome_terminal::parse;

use super::argument::{signed, with_raw};
use super::time;
use firstcome_api_types::order::{
    Acknowledgement, DeliveryReport, NewCommitment, NewWithdrawal, ReceivedLine,
};
use firstcome_api_types::order_batch::{BatchResult, NewOrderBatch, OrderBatchBody, SeenOrder};
use firstcome_api_types::packing::CancellationRejection;
use firstcome_api_types::withdrawal::WithdrawalDecision;
use firstcome_api_types::words::BatchAction;

/// The help text for an [`OrderName`] argument.
const ORDER: &str = "Order id (ord_...) or number (K0F3QZ)";

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome order create --sale sal_... --quantity 1
  firstcome order create --sale sal_... --key my-key    retry with the same key if unsure
  firstcome order pay ord_...                           with the sandbox: no money moves
  firstcome order create --sale sal_... --for usr_...   staff: for a customer, by their rules
  firstcome order list --staff --sale sal_...
  firstcome order list --staff --email ann@example.com
  firstcome order list --staff --external-subject alice the customer whom the shop calls so
  firstcome order search Order K0F3QZ thanks            staff: or by name, phone or tracking number
  firstcome order transfer K0F3QZ --amount 24.90        staff: record a bank transfer
  firstcome order ship K0F3QZ --tracking-no 1Z999 --carrier UPS
  firstcome order refund K0F3QZ --amount 5.00EUR

Without a session or a token, each `create` acts as a new customer. To order as the same one again,
or to retry with --key, pass --subject usr_...
Later commands about an order act as the customer who placed it.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Place an order; it holds its units until it is paid or expires.
    Create(place::Args),
    /// List the caller's orders, or with --staff those of all customers.
    List(list::Args),
    /// Show an order.
    Show(Target),
    /// Cancel an order that is not shipped, and refund what was paid.
    Cancel {
        #[command(flatten)]
        order: Target,
        /// With --staff: write off the order's units, so that they cannot be sold again.
        #[arg(long, requires = "staff")]
        scrap: bool,
        /// If the order is already being packed, send staff a request to cancel it, as the storefront
        /// does.
        #[arg(long, conflicts_with = "staff")]
        request: bool,
    },
    /// Staff: reject a buyer's request to cancel. To grant it, use `cancel --staff`.
    RejectCancellation {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Reason for the rejection, 1 to 200 characters; shown to the customer.
        #[arg(long)]
        reason: String,
    },
    /// Staff: mark up to 100 paid orders as being packed, as printing their slips does.
    Pack {
        /// Order ids (ord_...).
        #[arg(required = true, value_parser = parse::id)]
        ids: Vec<String>,
    },
    /// Staff: remove the mark that an order is being packed.
    Unpack {
        #[arg(help = ORDER)]
        id: OrderName,
    },
    /// Staff: list the orders that await a bank transfer, those that expire soonest first.
    Awaited(transfer::Awaited),
    /// Staff: set the private note on an order. Its buyer never sees it.
    Note {
        #[arg(help = ORDER)]
        id: OrderName,
        /// The new note, which replaces the current one. An empty text removes the note.
        text: String,
    },
    /// Staff: exchange units of an order that is not shipped for another variant at the same price.
    Exchange {
        #[arg(help = ORDER)]
        id: OrderName,
        /// The sale or product whose units in the order are replaced.
        #[arg(long, value_parser = parse::id)]
        from: String,
        /// The sale or product of the variant that the buyer gets instead.
        #[arg(long, value_parser = parse::id)]
        to: String,
        /// Number of units.
        #[arg(long, default_value_t = 1, value_parser = parse::count::<u32>)]
        quantity: u32,
        /// If the order's sale has too few units, take them from another open sale of the product.
        #[arg(long)]
        from_other_sale: bool,
    },
    /// Set or change the shipping address of an order that is not shipped yet.
    #[command(group(ArgGroup::new("to").required(true)))]
    Address {
        #[command(flatten)]
        order: Target,
        /// Shipping address as JSON: {"recipient":...,"phone":...,"line1":...}.
        #[arg(long, value_parser = parse::json, group = "to")]
        address: Option<Value>,
        /// Saved address of the order's customer (adr_...), instead of --address.
        #[arg(long, group = "to", value_parser = parse::id)]
        address_id: Option<String>,
        /// With --staff: the order was shipped, but its parcel could not be delivered.
        #[arg(long, requires = "staff")]
        undeliverable: bool,
    },
    /// Make a reserved order binding without paying now. A free order is then complete; otherwise you
    /// are asked to pay by bank transfer.
    Commit {
        #[arg(help = ORDER)]
        id: OrderName,
    },
    /// Pay for an order, in full.
    Pay {
        #[arg(help = ORDER)]
        id: OrderName,
        /// The payment provider; see `firstcome payment methods`.
        #[arg(long, default_value = "sandbox")]
        provider: String,
        /// The result that the sandbox payment provider simulates: ok, declined, timeout_then_ok,
        /// unknown, late_webhook or duplicate_webhook.
        #[arg(long, value_name = "TOKEN")]
        sandbox: Option<String>,
    },
    /// Confirm that a delivered order is fine; it can no longer be returned.
    Confirm {
        #[arg(help = ORDER)]
        id: OrderName,
    },
    /// Ask to return an order that was shipped.
    Return {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Return only these units of a sale or product, such as sal_...=1; repeat it for more.
        #[arg(long = "line", value_name = "ID=QUANTITY", value_parser = refund::parse_line)]
        lines: Vec<(PoolId, u32)>,
    },
    /// Withdraw from the purchase contract, if the shop offers online withdrawal.
    Withdraw(withdrawal::Statement),
    /// Withdraw from the purchase contract with a mailed code, if you cannot log in.
    WithdrawWithCode(withdrawal::WithCode),
    /// Staff: record a buyer's withdrawal from a purchase, sent by letter or e-mail.
    RecordWithdrawal(withdrawal::Record),
    /// Staff: accept or reject a buyer's pending withdrawal from a purchase.
    #[command(group(ArgGroup::new("verdict").required(true)))]
    DecideWithdrawal {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Accept the withdrawal: refund the units that it covers, or request their return if they were
        /// shipped.
        #[arg(long, group = "verdict")]
        accept: bool,
        /// Reject the withdrawal; the order continues.
        #[arg(long, group = "verdict", requires = "reason")]
        reject: bool,
        /// Reason for the decision, 1 to 200 characters; shown to the customer.
        #[arg(long)]
        reason: Option<String>,
        /// With --accept: state that the parcel has already been sent, although the order is not marked
        /// as shipped.
        #[arg(long, conflicts_with = "reject")]
        shipped: bool,
    },
    /// Staff: confirm that you have seen orders that are flagged for an outdated shipping label or a
    /// called-off sale. Takes up to 100 orders.
    Acknowledge {
        /// Order ids (ord_...).
        #[arg(required = true, value_parser = parse::id)]
        ids: Vec<String>,
    },
    /// Withdraw a request to return an order, and keep the order.
    WithdrawReturn {
        #[arg(help = ORDER)]
        id: OrderName,
    },
    /// Staff: mark an order as paid, after an external payment.
    Settle(settle::Args),
    /// Staff: record money that arrived by bank transfer, in any status of the order.
    Transfer(transfer::Args),
    /// Staff: reverse or correct a bank transfer that was entered by mistake.
    ReverseTransfer(transfer::Reversal),
    /// Staff: accept the bank transfers received so far as full payment.
    Waive {
        #[arg(help = ORDER)]
        id: OrderName,
    },
    /// Staff: find orders by number, name, phone number, tracking number or reference.
    Search(search::Args),
    /// Staff: show the delivery address; the audit log records who asked and why.
    Reveal {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Why you need the address, 1 to 200 characters.
        #[arg(long)]
        reason: String,
    },
    /// Staff: show the customers of up to 100 orders, with one entry in the audit log.
    Customers {
        /// Order ids (ord_...).
        #[arg(required = true, value_parser = parse::id)]
        ids: Vec<String>,
        /// Why you need the customers' data; required unless the setting `show_customers` is on.
        #[arg(long)]
        reason: Option<String>,
    },
    /// Staff: give an unpaid order more time to pay.
    Extend {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Time to add, such as 10m or 1h30m; up to 14d.
        #[arg(
            long, value_name = parse::DURATION, value_parser = parse::seconds,
            required_unless_present = "pay_by", conflicts_with = "pay_by"
        )]
        add: Option<u64>,
        /// New payment deadline: 2026-12-04T10:00 in the shop's time zone, the same with a UTC offset,
        /// or a duration from now such as +2h.
        #[arg(long, value_name = "TIME")]
        pay_by: Option<String>,
        /// Idempotency key; a retry with the same key never adds the time twice.
        #[arg(long)]
        key: Option<String>,
    },
    /// Staff: place an expired order again, as a new one, if its units are free.
    Reinstate {
        #[arg(help = ORDER)]
        id: OrderName,
        /// If the order's sale has too few units, take them from another open sale of the product.
        #[arg(long)]
        from_other_sale: bool,
    },
    /// Staff: mark an order as shipped, or correct its tracking number or carrier.
    Ship {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Tracking number of the carrier.
        #[arg(long)]
        tracking_no: Option<String>,
        /// Who carries the parcel, such as DHL.
        #[arg(long)]
        carrier: Option<String>,
    },
    /// Staff: mark a shipped order as delivered, or a paid one that needs no shipping.
    Deliver {
        #[arg(help = ORDER)]
        id: OrderName,
        /// When the order arrived: 2026-12-04T10:00 in the shop's time zone, or with an offset. Default:
        /// now.
        #[arg(long, value_name = "TIME")]
        delivered_at: Option<String>,
    },
    /// Staff: record that the buyer has picked up the items that are not shipped, also beside a parcel.
    HandOver {
        #[arg(help = ORDER)]
        id: OrderName,
    },
    /// Staff: refund an order, in full or in part.
    Refund(refund::Args),
    /// Staff: record that a returned order has arrived, and refund it.
    #[command(group(ArgGroup::new("condition").required(true).multiple(true)))]
    ReceiveReturn {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Put the returned units back on sale.
        #[arg(long, group = "condition", conflicts_with = "scrap")]
        restock: bool,
        /// Write off the returned units, so that they cannot be sold again.
        #[arg(long, group = "condition")]
        scrap: bool,
        /// Units that came back and can be sold again, such as sal_...=1; repeat it for more.
        #[arg(long, value_name = "ID=QUANTITY", value_parser = refund::parse_line, group = "condition", conflicts_with_all = ["restock", "scrap"])]
        good: Vec<(PoolId, u32)>,
        /// Units that came back and cannot be sold again, such as sal_...=1; repeat it for more.
        #[arg(long, value_name = "ID=QUANTITY", value_parser = refund::parse_line, group = "condition", conflicts_with_all = ["restock", "scrap"])]
        damaged: Vec<(PoolId, u32)>,
    },
    /// Staff: refuse a return; the order goes back to its earlier status.
    RejectReturn {
        #[arg(help = ORDER)]
        id: OrderName,
        /// Reason for refusing the return, 1 to 200 characters; shown to the customer.
        #[arg(long)]
        reason: String,
    },
}

/// An order that both its customer and staff can act on.
#[derive(clap::Args)]
struct Target {
    #[arg(help = ORDER)]
    id: OrderName,
    /// Act as staff, on any customer's order; needs a staff token.
    #[arg(long)]
    staff: bool,
}

impl Verb {
    /// Returns the target order if this subcommand is a buyer's action on an existing order, or
    /// else `None`.
    const fn own_order(&self) -> Option<&OrderName> {
        match self {
            Self::Show(Target { staff: false, id })
            | Self::Cancel { order: Target { staff: false, id }, .. }
            | Self::Address { order: Target { staff: false, id }, .. }
            | Self::Pay { id, .. }
            | Self::Confirm { id }
            | Self::Return { id, .. }
            | Self::Withdraw(withdrawal::Statement { id, .. })
            | Self::Commit { id }
            | Self::WithdrawReturn { id } => Some(id),
            _ => None,
        }
    }

    /// Returns the idempotency key given with `--key`, if this subcommand acts as staff.
    fn key_of_staff(&self) -> Option<&str> {
        match self {
            Self::Create(order) if order.is_for_another() => order.key.as_deref(),
            Self::Refund(refund) => refund.key.as_deref(),
            Self::Transfer(transfer) => transfer.key.as_deref(),
            Self::Extend { key, .. } => key.as_deref(),
            _ => None,
        }
    }
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let own_order = args.verb.own_order();
    let is_own = own_order.is_some();
    let key = args.verb.key_of_staff();
    let client = match own_order {
        Some(order) => args.remote.client_of_buyer(op::get_any_order(order.as_str())).await?,
        None if matches!(args.verb, Verb::WithdrawWithCode(_)) => {
            args.remote.anonymous_client(None)?
        }
        None if key.is_some() => args.remote.client_for_retries(key)?,
        None => match &args.verb {
            Verb::Create(order) if !order.is_for_another() => {
                args.remote.customer_client(order.key.as_deref())?
            }
            Verb::List(list) if !list.staff => args.remote.client(Role::Customer)?,
            _ => args.remote.client(Role::Admin)?,
        },
    };
    let id_of = async |order: &OrderName| {
        if is_own { order.own_id(&client).await } else { Ok(order.as_str().to_owned()) }
    };
    let call = match args.verb {
        Verb::Create(order) => return order.run(&client, format).await,
        Verb::List(list) => return list.run(&client, format).await,
        Verb::Refund(refund) => return refund.run(&client, format).await,
        Verb::Show(order) if is_own => op::get_order(&id_of(&order.id).await?).call,
        Verb::Show(order) => op::get_any_order(order.id.as_str()).call,
        Verb::Address { order, address, address_id, undeliverable } => {
            let set = if is_own {
                op::set_order_address::OPERATION
            } else if undeliverable {
                op::redirect_order::OPERATION
            } else {
                op::set_any_order_address::OPERATION
            };
            let body = with_raw(&OrderAddress { address_id, address: None }, "address", address);
            set.with_fields::<()>(&[&id_of(&order.id).await?], body).call
        }
        Verb::Pay { id, provider, sandbox } => {
            let body = NewPayment { provider, token: sandbox };
            let payment = client.get(op::create_payment(&id_of(&id).await?, &body)).await?;
            let body = Confirmation {
                amount: payment.amount.amount,
                payment_key: None,
                provider_order_id: None,
            };
            op::confirm_payment(&payment.id, &body).call
        }
        Verb::Reinstate { id, from_other_sale } => {
            let request = op::reinstate_order(id.as_str(), &Reinstatement { from_other_sale });
            return show(&client, request, format, place::placed).await;
        }
        Verb::Cancel { order, request: true, .. } => {
            op::request_cancellation(&id_of(&order.id).await?).call
        }
        Verb::RejectCancellation { id, reason } => {
            op::reject_cancellation(id.as_str(), &CancellationRejection { reason }).call
        }
        Verb::Pack { ids } => return pack(&client, ids, format).await,
        Verb::Unpack { id } => op::unpack_order(id.as_str()).call,
        Verb::Awaited(args) => return args.run(&client, format).await,
        Verb::Note { id, text } => op::set_staff_note(id.as_str(), &StaffNote { note: text }).call,
        Verb::Cancel { order, .. } if is_own => op::cancel_order(&id_of(&order.id).await?).call,
        Verb::Cancel { order, scrap, .. } => {
            op::cancel_any_order(
                order.id.as_str(),
                &NewCancellation { restock: scrap.then_some(false) },
            )
            .call
        }
        Verb::Exchange { id, from, to, quantity, from_other_sale } => {
            op::exchange_units(id.as_str(), &NewExchange { from, to, quantity, from_other_sale })
                .call
        }
        Verb::Commit { id } => {
            op::commit_order(&id_of(&id).await?, &NewCommitment { expected_total: None }).call
        }
        Verb::Confirm { id } => op::confirm_order(&id_of(&id).await?).call,
        Verb::Return { id, lines } => {
            let lines = (!lines.is_empty()).then(|| lines.into_iter().map(refund::line).collect());
            op::return_order(&id_of(&id).await?, &NewReturn { lines }).call
        }
        Verb::WithdrawReturn { id } => op::withdraw_return(&id_of(&id).await?).call,
        Verb::Settle(settle) => return settle.run(&client, format).await,
        Verb::Transfer(transfer) => return transfer.run(&client, format).await,
        Verb::ReverseTransfer(reversal) => return reversal.run(&client, format).await,
        Verb::Waive { id } => op::waive_rest(id.as_str()).call,
        Verb::Search(search) => return search.run(&client, format).await,
        Verb::WithdrawWithCode(statement) => return statement.run(&client, format).await,
        Verb::RecordWithdrawal(record) => return record.run(&client, format).await,
        Verb::Withdraw(statement) => {
            let body = NewWithdrawal { lines: statement.lines(), name: statement.name };
            op::withdraw_from_order(&id_of(&statement.id).await?, &body).call
        }
        Verb::DecideWithdrawal { id, accept, reason, shipped, .. } => {
            op::decide_withdrawal(id.as_str(), &WithdrawalDecision { accept, reason, shipped }).call
        }
        Verb::Acknowledge { ids } => {
            op::acknowledge_orders(&Acknowledgement { order_ids: ids }).call
        }
        Verb::Customers { ids, reason } => {
            let request = op::reveal_orders(&OrdersRevealRequest { order_ids: ids, reason });
            return show(&client, request, format, object).await;
        }
        Verb::Reveal { id, reason } => {
            op::reveal_order(id.as_str(), &RevealRequest { reason }).call
        }
        Verb::Extend { id, add, pay_by, key } => {
            let body = extension(&client, add, pay_by, format).await?;
            op::extend_order(id.as_str(), &body).key_if_any(key).call
        }
        Verb::Ship { id, tracking_no, carrier } => {
            op::ship_order(id.as_str(), &Shipment { tracking_no, carrier }).call
        }
        Verb::HandOver { id } => op::hand_over_order(id.as_str()).call,
        Verb::Deliver { id, delivered_at } => {
            let delivered_at =
                time::resolve(&client, "--delivered-at", delivered_at, format).await?;
            op::deliver_order(id.as_str(), &DeliveryReport { delivered_at }).call
        }
        Verb::ReceiveReturn { id, restock, good, damaged, .. } => {
            let lines = good
                .into_iter()
                .map(|it| (it, true))
                .chain(damaged.into_iter().map(|it| (it, false)));
            let lines: Vec<_> =
                lines.map(|(it, restock)| ReceivedLine::of(refund::line(it), restock)).collect();
            let receipt = ReturnReceipt {
                restock: lines.is_empty().then_some(restock),
                lines: (!lines.is_empty()).then_some(lines),
            };
            op::receive_return(id.as_str(), &receipt).call
        }
        Verb::RejectReturn { id, reason } => {
            op::reject_return(id.as_str(), &ReturnRejection { reason }).call
        }
    };
    show(&client, call, format, object).await
}

/// Marks orders as being packed, with a batch that prints their slips. Prints the ids of those orders,
/// and a warning for each one that was skipped.
async fn pack(client: &Client, ids: Vec<String>, format: Format) -> anyhow::Result<Exit> {
    let mut orders = Vec::new();
    for id in ids {
        let version = client.get(op::get_any_order(id.as_str())).await?.version;
        orders.push(SeenOrder { id, version });
    }
    let batch = NewOrderBatch {
        action: BatchAction::Print,
        orders,
        pay_by: None,
        block_buyers: false,
        include_packed: false,
        dry_run: false,
    };
    let response = client.send(op::run_order_batch(&batch)).await?;
    if format.is_json() || !response.status.is_success() {
        return print(&response, format, object);
    }
    for BatchResult { order_id, left_out, .. } in response.parse::<OrderBatchBody>()?.results {
        match left_out.as_deref() {
            None => crate::output::line(&order_id),
            Some("being_packed") => {
                crate::output::note(&format!("warning: {order_id} was already being packed"));
            }
            Some(code) => crate::output::note(&format!(
                "warning: {order_id} was skipped, so do not pack it: it is not paid, has no parcel, is \
                 not due yet or waits for a decision ({code})"
            )),
        }
    }
    Ok(Exit::Done)
}

/// Builds the request that extends an order's payment deadline, by `add` seconds or to `pay_by`.
pub(super) async fn extension(
    client: &Client,
    add: Option<u64>,
    pay_by: Option<String>,
    format: Format,
) -> anyhow::Result<NewExtension> {
    let pay_by = time::resolve(client, "--pay-by", pay_by, format).await?;
    Ok(NewExtension { pay_by, add_seconds: add.map(signed) })
}
