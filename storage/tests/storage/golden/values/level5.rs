//! The values that feature level 5 added.

use firstcome_domain::command::{TransferWaive, VariantCreate, VariantCreateExtra};
use firstcome_domain::connection::Service;
use firstcome_domain::effect::row::{AdminNotice, OrderNotice};
use firstcome_domain::event::OrderEvent;
use firstcome_domain::id::RefundId;
use firstcome_domain::order::statement::WithdrawalPeriod;
use firstcome_domain::payment::balance::{Balance, Transfer, TransferStatus};
use firstcome_domain::payment::facts::Review;
use firstcome_domain::payment::link::{
    Comparison, Ending, External, ExternalOrderState, LinkState, Mismatch, PaymentLink, Phase,
};
use firstcome_domain::product::ProductImage;
use firstcome_domain::reminder::{Booking, MailStatus};
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::shop::{Profile, Shop};
use firstcome_domain::waitlist::row::ReservingEntry;
use firstcome_testing::samples::{
    closed_places, crowd_rows, level_5_actions, level_5_rows, order_desk_rows, reminder_rows,
    shop_names,
};

use super::*;

/// Adds the golden value of an order that was compared with the other shop.
fn add_compared_order(all: &mut Values) {
    let state = LinkState::OnHold;
    let reference = "290".into();
    let seen = ExternalOrderState { state, reference, number: None, total: Some(291), shop: None };
    let links =
        vec![PaymentLink { phase: Phase::Releasing, seen: Some(seen), ..PaymentLink::default() }];
    let mut order = order();
    let extra = &mut order.payment.extra;
    extra.review = Some(Review::UnpaidElsewhere);
    let ending = Some(Ending::ClosedElsewhere);
    extra.external = Some(Box::new(External { links, ending, ..External::default() }));
    extra.comparison = Some(Box::new(Comparison {
        offered_totals: [(1, 292)].into(),
        accepted: vec![Mismatch { link: 1, review: Review::TotalDiffers, total: Some(293) }],
        disputed_link: Some(1),
        was_held_for_transfer: true,
        was_closed_there: false,
        awaits_click: true,
        last_link_with_old_address: 295,
    }));
    add(all, "orders.compared", &order);
    add_reservation(all);
    let settings = SettingsExtra { transfer_within_ms: Some(294), ..Default::default() };
    add(all, "settings_extra.transfer", &settings);
}

fn add_variant_images(all: &mut Values) {
    let images = vec![ProductImage { id: IMAGE, alt: None }];
    let extra = ProductExtra { images: images.clone(), has_own_images: true, ..Default::default() };
    add(all, "products.own_images", &Product { extra, ..product() });
    let create = VariantCreate {
        id: OTHER_PRODUCT,
        parent: product().id,
        options: options(),
        sku: None,
        price: None,
        stock: 340,
        extra: VariantCreateExtra { images },
    };
    add_actions(all, "level5.images.", vec![Action::VariantCreate(create)]);
}

fn add_reservation(all: &mut Values) {
    let mut order = order();
    (order.extra.is_reservation, order.extra.committed_at) = (true, Some(Millis::new(350)));
    add(all, "orders.reservation", &order);
    add_row(all, &ReservingEntry { entry: ENTRY });
    let profile = Profile { delivery_time: Some("2 days".into()), ..Profile::default() };
    add(all, "shop.delivery_time", &Shop { profile, ..Shop::default() });
}

pub(crate) fn refusals() -> Vec<Refusal> {
    vec![Refusal::NotReversible, Refusal::NothingReceived, Refusal::TooManyTransfers]
}

pub(crate) fn order_notices() -> Vec<OrderNotice> {
    vec![OrderNotice::BalanceChanged, OrderNotice::TransferReversed]
}

/// Adds the golden values for order handling, such as transfers, tax sums and the daily mail.
fn add_order_desk(all: &mut Values) {
    let (zone, tax_sums, digest) = order_desk_rows();
    add_row(all, &zone);
    add_row(all, &tax_sums);
    add_row(all, &digest);
    let statuses =
        [TransferStatus::Received, TransferStatus::Reversed, TransferStatus::CarriedOver];
    let transfer = |status| Transfer {
        amount: 314,
        received_at: Millis::new(315),
        reference: Some("A".into()),
        status,
    };
    let transfers = statuses.map(transfer).to_vec();
    let mut order = order();
    let balance =
        Balance { transfers, deposit: 316, captures: vec![317], waived: 318, carried_over: 319 };
    order.payment.extra.balance = Some(Box::new(balance));
    order.extra.withdrawal_period =
        Some(WithdrawalPeriod { arrived_at: Millis::new(320), ends_at: Millis::new(321) });
    add(all, "orders.balance", &order);
    add(
        all,
        "settings_extra.daily_mail",
        &SettingsExtra { is_daily_mail_off: true, ..Default::default() },
    );
    add_outcomes(all, "level5.", results(), refusals());
    let action = Action::TransferWaive(TransferWaive { order: order.id });
    let command = Command {
        actor: Actor::Node,
        receipt: None,
        newcomer: None,
        if_version: Some(322),
        action,
    };
    add_command(all, "if_version".to_owned(), &command);
}

fn booked(status: MailStatus) -> Done {
    Done::Reminder(Booking {
        sale: SALE,
        variant: Some(SaleId::new(357)),
        booked_at: Millis::new(358),
        opens_at: Millis::new(359),
        status,
        session_ends_at: Some(Millis::new(360)),
    })
}

fn add_reminders(all: &mut Values) {
    use MailStatus::{Entered, LimitReached, NoMailbox, Sent, TooLate};
    let (reminder, list) = reminder_rows();
    add_row(all, &reminder);
    add_row(all, &list);
    for status in [Sent, TooLate, LimitReached, NoMailbox, Entered] {
        add(all, format!("outcome.reminder.{status:?}"), &Outcome::Done(booked(status)));
    }
    add(all, "outcome.reminder.missing", &Outcome::Refused(Refusal::NotFound(Kind::Reminder)));
}

pub(crate) fn order_events() -> Vec<OrderEvent> {
    vec![OrderEvent::TotalChanged(330), OrderEvent::DeliveryReported]
}

pub(crate) fn events() -> Vec<Event> {
    let payment = ORDER.payment();
    let refund = RefundId::new(331);
    let what = PaymentEvent::RefundChanged;
    vec![
        Event::Refund { payment, refund, what, amount: 332, code: Some("lost".to_owned()) },
        Event::CarriedOver { from: ORDER, to: OrderId::new(333), amount: 334 },
    ]
}

pub(crate) fn results() -> Vec<Done> {
    vec![Done::Response(Sealed(vec![7; 3])), booked(MailStatus::Scheduled)]
}

/// Every value with its name, encoded.
pub(crate) fn all(level: Level) -> Values {
    let mut values = level4::all(level);
    let all = &mut values;
    let (alarm_mails, restore_purpose) = level_5_rows();
    add_row(all, &alarm_mails);
    add_row(all, &restore_purpose);
    let (image_sizes, buyer_mails) = crowd_rows();
    add_row(all, &image_sizes);
    add_row(all, &buyer_mails);
    add_row(all, &shop_names());
    add_row(all, &closed_places());
    add_compared_order(all);
    add_variant_images(all);
    add_order_desk(all);
    add_reminders(all);
    let changes = order_events().into_iter().map(|what| Event::OrderChanged {
        order: ORDER,
        status: Status::Paid,
        what,
    });
    let events = changes.chain(events()).collect();
    let journal = Journal {
        stamp: Stamp::default(),
        actor: Actor::Node,
        receipt: None,
        movements: Vec::new(),
        events,
        node_events: Vec::new(),
    };
    add(all, "journal.level5", &journal);
    let renamed = Notice::Admin(AdminNotice::NameChanged(288));
    let bucket = Notice::Admin(AdminNotice::ConnectionChanged(Service::Backup));
    for (position, notice) in [
        bucket,
        Notice::AlarmRaised(255),
        Notice::AlarmEnded(256),
        renamed,
        Notice::Digest(Millis::new(323)),
        Notice::Reminder { sale: SALE, opens_at: Millis::new(356) },
    ]
    .into_iter()
    .chain(order_notices().into_iter().map(|change| Notice::OrderChanged { order: ORDER, change }))
    .enumerate()
    {
        let mail = effect(Work::Mail(Mail::Notice { user: USER, notice }));
        add(all, format!("effects.level5.{position}"), &mail);
    }
    add_actions(all, "level5.", level_5_actions());
    values
}
