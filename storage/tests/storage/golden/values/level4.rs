//! The values that feature level 4 added.

use firstcome_domain::connection::Service;
use firstcome_domain::effect::row::{AdminNotice, OrderNotice};
use firstcome_domain::event::OrderEvent;
use firstcome_domain::id::RefundId;
use firstcome_domain::mailing::row::Detail;
use firstcome_domain::mailing::{Audience, Content, Mailing};
use firstcome_domain::order::statement::{Verdict, Withdrawal, WithdrawalEffect};
use firstcome_domain::payment::facts::Review;
use firstcome_domain::payment::link::{
    Ending, External, ExternalOrderState, LinkState, PaymentLink, Phase,
};
use firstcome_domain::settings::row::SettingsExtra;

use super::*;

pub(crate) fn contents() -> Vec<Content> {
    let to = Audience::CalledOff;
    let subject = "Late".into();
    let text = "Sorry".into();
    vec![
        Content::Stopped { to, subject, text },
        Content::RefundRetry,
        Content::Changed([Detail::Opening, Detail::Offer, Detail::Tax].into()),
        Content::CancelUntil,
        Content::Delayed,
        Content::Fees,
    ]
}

pub(crate) fn refusals() -> Vec<Refusal> {
    vec![
        Refusal::AmountDiffers { total: money(222) },
        Refusal::WithdrawalOff,
        Refusal::NothingToWithdraw,
        Refusal::WithdrawalOpen,
        Refusal::MessageSent,
        Refusal::HandledElsewhere { number: Some("W237".into()) },
    ]
}

pub(crate) fn order_events() -> Vec<OrderEvent> {
    let lines = vec![EventLine { pool: PoolId::Sale(SALE), quantity: 2, unit_price: 223 }];
    vec![
        OrderEvent::Withdrawn(lines, WithdrawalEffect::Refunded),
        OrderEvent::WithdrawalDecided(true),
        OrderEvent::LabelOutdated,
    ]
}

pub(crate) fn order_notices() -> Vec<OrderNotice> {
    vec![
        OrderNotice::AddressWanted,
        OrderNotice::TotalChanged,
        OrderNotice::Reminder,
        OrderNotice::LateTransfer(224),
        OrderNotice::RefundFailed(RefundId::new(225)),
        OrderNotice::Withdrawn(226),
        OrderNotice::WithdrawalRejected(Millis::new(227)),
        OrderNotice::PaidLate,
    ]
}

fn add_orders(all: &mut Values) {
    let (labels, reminder, transaction) = order_rows();
    add_row(all, &labels);
    add_row(all, &reminder);
    add_row(all, &transaction);
    for (position, content) in contents().into_iter().enumerate() {
        add(
            all,
            format!("mailings.level4.{position}"),
            &Mailing { content, ..level3::mailing(Content::Terms) },
        );
    }
    let mut order = order();
    let verdict =
        Verdict { at: Millis::new(228), is_accepted: true, reason: Some("agreed".into()) };
    let extra = &mut order.extra;
    extra.withdrawals.push(Withdrawal {
        at: Millis::new(229),
        name: Sealed(vec![230; 40]),
        units: vec![(PoolId::Sale(SALE), 231)],
        effect: WithdrawalEffect::WithStaff,
        refund: 232,
        verdict: Some(verdict),
    });
    (extra.tax_country, extra.is_transfer_asked, extra.offers_withdrawal) =
        (Some(country()), true, true);
    (extra.left_without_parcel, extra.is_reopened, extra.had_label) = (true, true, true);
    (extra.is_label_outdated, extra.is_listed_by_call_off) = (true, true);
    let line = &mut order.lines[0].extra;
    (line.outlasts_call_off, line.withdrawn_quantity, line.is_return_granted) = (true, 233, true);
    order.payment.extra.difference = -234;
    order.payment.extra.received.push((235, Millis::new(236)));
    add(all, "orders.withdrawn", &order);
    let mut profile = profile();
    profile.withdrawal = true;
    add(
        all,
        "shop.withdrawal",
        &firstcome_domain::shop::Shop { profile: profile.clone(), ..Default::default() },
    );
    let look = &mut profile.look;
    [look.color_scheme, look.typeface, look.corners] =
        ["dark", "serif", "square"].map(|it| Some(it.into()));
    (look.background_color, look.cover) =
        (Some([245; 3]), Some(firstcome_domain::ImageId::new(246)));
    look.header_links.push(("About".into(), "/a".into()));
    look.footer_links.push(("Blog".into(), "/b".into()));
    profile.languages.push("de".into());
    add(all, "shop.look", &firstcome_domain::shop::Shop { profile, ..Default::default() });
    for (position, change) in order_notices().into_iter().enumerate() {
        let notice = Notice::OrderChanged { order: ORDER, change };
        add(
            all,
            format!("effects.orders.{position}"),
            &effect(Work::Mail(Mail::Notice { user: USER, notice })),
        );
    }
    let changed = |what| Event::OrderChanged { order: ORDER, status: Status::Paid, what };
    add_facts(all, order_events().into_iter().map(changed).collect());
    add_outcomes(all, "level4.", Vec::new(), refusals());
}

/// Adds the golden values for orders that are paid in the other shop.
fn add_other_shop(all: &mut Values) {
    let state = LinkState::Closed;
    let reference = "238".into();
    let number = Some("W239".into());
    let shop = Some("shop.example".into());
    let link = PaymentLink {
        phase: Phase::Closed(Millis::new(240)),
        seen: Some(ExternalOrderState { state, reference, number, total: Some(241), shop }),
        url: Some(Sealed(vec![242; 40])),
        news: Some(Revision::new(243)),
        is_failed: true,
    };
    let mut order = order();
    order.payment.extra.review = Some(Review::ClosedElsewhere);
    order.payment.extra.external = Some(Box::new(External {
        adds_tax: true,
        links: vec![link, PaymentLink { phase: Phase::Moved, ..PaymentLink::default() }],
        asked_at: Some(Millis::new(244)),
        is_asked: true,
        ending: Some(Ending::ByStaff { restock: true }),
        is_final: true,
        origin: Some(ORDER),
    }));
    add(all, "orders.external", &order);
    let is_checkout_external = true;
    let adds_external_tax = true;
    let settings = SettingsExtra { is_checkout_external, adds_external_tax, ..Default::default() };
    add(all, "settings_extra.external", &settings);
}

/// Every value with its name, encoded.
pub(crate) fn all(level: Level) -> Values {
    let mut values = level3::all(level);
    let all = &mut values;
    let (connection, invitations, acme) = host_rows();
    add_row(all, &connection);
    add_row(all, &invitations);
    add_row(all, &acme);
    add_row(all, &issued_codes());
    let services = [Service::Stripe, Service::Toss, Service::Smtp, Service::External];
    let notices = services.map(AdminNotice::ConnectionChanged).into_iter();
    let notices =
        notices.chain([AdminNotice::PaymentInstructionsChanged, AdminNotice::HostJoined(190)]);
    for (position, notice) in notices.map(Notice::Admin).enumerate() {
        let mail = effect(Work::Mail(Mail::Notice { user: USER, notice }));
        add(all, format!("effects.admins.{position}"), &mail);
    }
    add_orders(all);
    add_other_shop(all);
    add_row(all, &draw_acts());
    add_actions(all, "level4.", level_4_actions());
    for kind in [Kind::Connection, Kind::Invitation, Kind::Message] {
        add(all, format!("refused.{kind:?}"), &Outcome::Refused(Refusal::NotFound(kind)));
    }
    values
}
