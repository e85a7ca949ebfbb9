//! The values that feature level 3 added.

use firstcome_domain::access_code::row::KeptUse;
use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::event::OrderEvent;
use firstcome_domain::mailing::row::{MailingQuota, Recipient};
use firstcome_domain::mailing::{About, Audience, Content, Mailing, MailingMail, Stage};
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::shop::FormerSeller;
use firstcome_domain::waitlist::row::UnitsWait;

use super::*;

const POOL: PoolId = PoolId::Sale(SALE);

pub(crate) fn contents() -> Vec<Content> {
    vec![
        Content::Message { to: Audience::Line, subject: "Late".into(), text: "Sorry".into() },
        Content::CalledOff("no stock".into()),
        Content::Terms,
        Content::Shipping(Some(profile().shipping)),
        Content::ShipsFrom,
        Content::Offer,
        Content::Entered,
        Content::SoldOut,
        Content::Closed,
    ]
}

/// How a notice's id is derived is part of the stored format too.
pub(super) fn mailing(content: Content) -> Mailing {
    Mailing {
        id: content.notice_id(POOL),
        target: POOL,
        content,
        pools: vec![PoolId::Product(PRODUCT)],
        since: stamp(120),
        stage: Stage::Forget,
        pool: 121,
        next: (Revision::new(122), 123),
        queued: 124,
    }
}

pub(crate) fn done() -> Vec<Done> {
    let extra = Arc::new(SettingsExtra {
        line_mails: true,
        code_login: true,
        show_customers: true,
        ..SettingsExtra::default()
    });
    vec![
        Done::Message(Arc::new(mailing(Content::Terms))),
        Done::SettingsWithExtra(Box::default(), extra),
    ]
}

pub(crate) fn refusals() -> Vec<Refusal> {
    vec![Refusal::NotWaiting, Refusal::EntryRemoved, Refusal::CodeLoginOff]
}

pub(crate) fn order_events() -> Vec<OrderEvent> {
    let line = |pool| EventLine { pool, quantity: 2, unit_price: 125 };
    let exchanged = OrderEvent::Exchanged(line(POOL), line(PoolId::Product(PRODUCT)));
    vec![exchanged, OrderEvent::ShipsFromChanged]
}

pub(crate) fn events() -> Vec<Event> {
    vec![Event::WaitlistLowered { entry: ENTRY, pool: POOL, quantity: 3 }]
}

pub(crate) fn order_notices() -> Vec<OrderNotice> {
    vec![OrderNotice::Exchanged, OrderNotice::UnitsRemoved]
}

fn add_optional_fields(all: &mut Values) {
    let mut order = order();
    order.extra.return_window_ms = Some(126);
    order.extra.is_fee_split = true;
    order.payment.extra.refunded_units =
        vec![(firstcome_domain::id::RefundId::new(162), [(700, 163)].into())];
    order.extra.paid_lines.clone_from(&order.lines);
    order.extra.exchanged = vec![(POOL, 127)];
    order.lines[0].extra = LineExtra {
        cancel_until: Some(Millis::new(128)),
        ordered_ships_from: Some(Some(date())),
        is_called_off: true,
        kept_quantity: 2,
        is_from_exchange: true,
        draw_place: Some(147),
        own_tax_basis_points: Some(700),
        ..LineExtra::default()
    };
    add(all, "orders.plans", &order);
    let mut sale = sale();
    sale.extra.follows_product = true;
    sale.extra.earlier_openings = vec![Millis::new(129)];
    sale.extra.called_off_at = Some(Millis::new(130));
    add(all, "sales.plans", &sale);
    let mut user = user();
    user.extra.code_sessions = vec![firstcome_domain::id::SessionId::new(164)];
    add(all, "users.code_sessions", &user);
    let mut profile = profile();
    profile.shipping_tax = vec![Some(0), None];
    (profile.intro, profile.payment_instructions) = (Some("Hello".into()), Some("IBAN".into()));
    add(all, "shop.texts", &firstcome_domain::shop::Shop { profile, ..Default::default() });
    let entry = WaitlistEntry { status: EntryStatus::PassedOver, ..waitlist_entry() };
    add(all, "waitlist_entries.passed_over", &entry);
    let reason = Some(EntryEnd::RemovedByShop);
    add(all, "waitlist_entries.removed", &WaitlistEntry { reason, ..entry });
}

fn add_mails(all: &mut Values) {
    let of_mailing = |about| {
        Notice::Mailing(MailingMail {
            mailing: MESSAGE,
            since: Revision::new(131),
            pool: POOL,
            about,
        })
    };
    let notices = [
        of_mailing(About::Order(ORDER)),
        of_mailing(About::Entry(ENTRY)),
        Notice::PlaceEnded(ENTRY),
        Notice::UsePassword,
    ];
    let changes =
        order_notices().into_iter().map(|change| Notice::OrderChanged { order: ORDER, change });
    for (position, notice) in notices.into_iter().chain(changes).enumerate() {
        let mail = effect(Work::Mail(Mail::Notice { user: USER, notice }));
        add(all, format!("effects.plans.{position}"), &mail);
    }
}

/// Every value with its name, encoded.
pub(crate) fn all(level: Level) -> Values {
    let mut values = level2::all(level);
    let all = &mut values;
    for content in contents() {
        add_row(all, &mailing(content));
    }
    add_row(all, &Recipient { mailing: MESSAGE, user: USER, since: Revision::new(132) });
    add_row(all, &MailingQuota { queued: [(133, 134)].into() });
    add_row(
        all,
        &SettingsExtra {
            line_mails: true,
            code_login: true,
            show_customers: true,
            ..SettingsExtra::default()
        },
    );
    add_row(all, &FormerSeller { until: Millis::new(135), seller: profile().seller });
    add_row(all, &UnitsWait { sale: SALE, until: Millis::new(136) });
    add_row(all, &KeptUse { sale: SALE, holder: [8; 16], uses: 137 });
    let (outcome, place, early, removed, removal) = report_rows();
    add_row(all, &outcome);
    add_row(all, &place);
    add_row(all, &early);
    add_row(all, &removed);
    add_row(all, &removal);
    add_row(all, &shop_rows().0);
    add_row(all, &shop_rows().1);
    add_row(all, &incidents());

    add_optional_fields(all);
    add_mails(all);
    let changed = |what| Event::OrderChanged { order: ORDER, status: Status::Paid, what };
    let called_off = Event::Sale { sale: SALE, what: SaleEvent::CalledOff, phase: Phase::Closed };
    let facts = order_events().into_iter().map(changed).chain(events()).chain([called_off]);
    add_facts(all, facts.collect());
    add_actions(all, "level3.", level_3_actions());
    add_outcomes(all, "level3.", done(), refusals());
    values
}
