//! What mails say about orders in states that are hard to catch through the API.

use firstcome_domain::id::RefundId;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::order::{
    Capture, EndReason, Line, LineExtra, OrderExtra, Payment, PaymentStatus, RefundState, Source,
};
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::{RefundEntry, RefundReason, RefundStatus};
use firstcome_domain::product::row::{ProductExtra, ProductImage};
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::stock::row::PoolId;
use firstcome_domain::value::{Currency, Money, RowStamp, Sealed};
use firstcome_domain::{ImageId, Millis, ProductId, Revision, Stamp, UserId};
use serde_json::json;

use super::*;
use crate::mail::MailOptions;

/// 2026-11-22 01:00 UTC.
const NOW: Millis = Millis::new(1_795_309_200_000);
const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
const TOTAL: i64 = 250_990;
const REFUND: Topic = Topic::Changed(OrderNotice::Refund(RefundId::new(0)));
const RETURN: Topic = Topic::Changed(OrderNotice::ReturnRequested(NOW));

fn line(name: &str, quantity: u32, amount: i64, extra: LineExtra) -> Line {
    let product = ProductId::new(quantity.into());
    let currency = Currency::new("EUR").unwrap();
    let name = name.to_owned();
    let unit_price = Money { amount, currency };
    Line { pool: PoolId::Product(product), product, name, unit_price, quantity, extra }
}

/// Returns order C00001: two lamps and a poster that cannot be returned, paid unless its status
/// awaits payment.
fn facts(status: Status) -> OrderFacts {
    let ships_from = Some(Date::of(NOW.plus(60 * DAY_MS)));
    let lines = vec![
        line("Lamp", 2, 125_000, LineExtra { ships_from, ..LineExtra::default() }),
        line("Poster", 1, 990, LineExtra { is_final_sale: true, ..LineExtra::default() }),
    ];
    let mut payment = Payment::default();
    if status.is_sold() || matches!(status, Status::Canceled | Status::Returned) {
        let provider = Some(Provider::Stripe);
        let provider_ref = "pi_1".to_owned();
        let refund = RefundState::None;
        payment.captures.push(Capture { provider, provider_ref, amount: TOTAL, refund });
    }
    let order = Order {
        id: OrderId::new(1),
        customer: UserId::new(1),
        lines,
        total: TOTAL,
        currency: Currency::new("EUR").unwrap(),
        address: Some(Sealed(Vec::new())),
        source: Source::Direct,
        status,
        entered_at: NOW,
        pay_by: Some(NOW.plus(DAY_MS)),
        pay_by_max: None,
        extended: None,
        due_at: Some(NOW.plus(14 * DAY_MS)),
        payment,
        tracking_no: None,
        reason: None,
        ticket: Stamp { revision: Revision::new(1), now: NOW },
        row: RowStamp::default(),
        extra: OrderExtra { position: Some(0), ..OrderExtra::default() },
    };
    let address = json!({
        "recipient": "Ann Lee", "phone": "+49-30-123456", "line1": "Torstr. 1", "line2": "3rd floor",
        "postcode": "10119", "city": "Berlin", "country": "DE",
    });
    let address = Some(serde_json::from_value(address).unwrap());
    OrderFacts {
        pickup_instructions: Vec::new(),
        signature: None,
        agreed: Agreed::default(),
        is_resent: false,
        order,
        address,
        replaces: None,
        return_window_ms: 14 * DAY_MS,
        products: Vec::new(),
    }
}

impl OrderFacts {
    fn refund(&mut self, amount: i64, reason: RefundReason, status: RefundStatus) {
        let refunds = &mut self.order.payment.extra.refunds;
        refunds.push(RefundEntry {
            id: RefundId::new(refunds.len().try_into().unwrap()),
            capture: 0,
            amount,
            status,
            reason,
            note: None,
            provider_ref: None,
            failure_code: None,
            created_at: NOW,
        });
    }

    fn mail_in(&self, locale: Locale, topic: Topic, url: Option<&str>) -> Option<Email> {
        let options = MailOptions { shop_name: "Lux".parse().unwrap(), ..MailOptions::default() };
        let profile = Profile { url: url.map(str::to_owned), ..Profile::default() };
        self.render(topic, String::new(), locale, &Storefront::new(&options, &profile))
    }

    fn mail(&self, topic: Topic) -> Option<Email> {
        self.mail_in(Locale::ENGLISH, topic, Some("https://lux.example"))
    }

    /// Checks that a mail's subject and text contain all of `said` and none of `unsaid`.
    #[track_caller]
    fn says(&self, topic: Topic, said: &[&str], unsaid: &[&str]) {
        let Email { subject, text, .. } = self.mail(topic).expect("a mail");
        let all = format!("{subject}\n{text}");
        for words in said {
            assert!(all.contains(words), "no {words:?} in {all}");
        }
        for words in unsaid {
            assert!(!all.contains(words), "{words:?} in {all}");
        }
    }
}

/// Returns every topic, with a status in which its mail is sent.
fn topics() -> Vec<(Topic, Status)> {
    use Status::{Canceled, Delivered, Expired, Paid, PaymentFailed, Returned, Shipping};
    let entered = [Paid, Shipping, Delivered, PaymentFailed, Expired, Canceled, Returned];
    let others = [
        (Topic::Promoted, Status::PaymentPending),
        (Topic::Changed(OrderNotice::Extended), Status::PaymentPending),
        (Topic::Changed(OrderNotice::Reinstated), Status::PaymentPending),
        (Topic::Changed(OrderNotice::AddressChanged), Paid),
        (Topic::Changed(OrderNotice::TrackingChanged), Shipping),
        (Topic::Changed(OrderNotice::ReturnRejected), Delivered),
        (REFUND, Paid),
        (RETURN, Status::ReturnRequested),
    ];
    entered.map(|status| (Topic::Entered(status), status)).into_iter().chain(others).collect()
}

/// Returns an order with content for every mail topic, and markup in every free-text field.
fn eventful(status: Status) -> OrderFacts {
    let typed = || "<i>{ $shop }".to_owned();
    let mut facts = facts(status);
    facts.replaces = Some("D00002".to_owned());
    facts.refund(100, RefundReason::Granted, RefundStatus::Pending);
    facts.order.payment.extra.refunds[0].note = Some(typed().into());
    facts.order.lines[0].name = typed();
    facts.order.tracking_no = Some(typed().into());
    facts.order.extra.carrier = Some(typed());
    facts.order.extra.return_rejection = Some(typed().into());
    facts.address.as_mut().unwrap().recipient = typed();
    facts
}

#[test]
fn every_mail_in_every_language_has_the_order_number_and_link_and_escapes_user_input() {
    let url = format!("https://lux.example/orders/{}", OrderId::new(1));
    for (topic, status) in topics() {
        for locale in Locale::all() {
            let facts = eventful(status);
            let mail = facts.mail_in(locale, topic, Some("https://lux.example")).unwrap();
            let Email { subject, text, html, .. } = &mail;
            assert!(subject.contains("C00001") && subject.contains("Lux"), "{subject}");
            assert!(text.contains("C00001") && !text.contains("mail-"), "{text}");
            assert!(text.ends_with(&format!(":\n\n{url}\n")), "{text}");
            assert!(html.contains(&format!("<a href=\"{url}\"")), "{html}");
            let is_english = locale.base() == Locale::ENGLISH;
            assert_eq!(text.contains("Hello,"), is_english, "{text}");
            assert!(!is_english || text.replace('\u{20ac}', "").is_ascii(), "{text}");
            let typed = text.matches("<i>{ $shop }").count();
            assert!(typed > 0 || topic == Topic::Entered(Status::Delivered), "{text}");
            assert_eq!(html.matches("&lt;i&gt;{ $shop }").count(), typed, "{html}");

            // Without a link, the sentence that introduces the link is left out too.
            let bare = facts.mail_in(locale, topic, None).unwrap().text;
            let dropped = text.strip_prefix(&bare).unwrap();
            assert_eq!(dropped.trim().split("\n\n").count(), 2, "{bare}");
        }
    }
}

#[test]
fn the_order_confirmation_lists_items_prices_shipping_tax_and_the_delivery_address() {
    let mut facts = facts(Status::Paid);
    let order = &mut facts.order;
    order.lines[0].extra.options.insert("Colour".into(), "Red".into());
    (order.lines[0].extra.tax_basis_points, order.lines[1].extra.tax_basis_points) = (1900, 700);
    (order.extra.shipping.amount, order.extra.shipping.tax_basis_points) = (490, 1900);
    order.total += 490;
    let mail = facts.mail(Topic::Entered(Status::Paid)).unwrap();
    assert_eq!(mail.subject, "Your order C00001 at Lux is paid");
    let expected = "Hello,

Thank you! We have received your payment for order C00001.

Ordered on Sun, Nov 22, 2026, 1:00 AM UTC:

2 x Lamp (Colour: Red): €2,500.00
  €1,250.00 each
  Pre-order: ships from Jan 21, 2027
1 x Poster: €9.90
  Not returnable
Subtotal: €2,509.90
Shipping: €4.90
Total: €2,514.80
  Includes €0.65 tax at 7%
  Includes €399.94 tax at 19%

Delivery address:
Ann Lee
Torstr. 1
3rd floor
10119 Berlin
Germany
Phone: +49-30-123456

Everything is sent in one parcel, so it all waits for the pre-order.

We will write again when it is on its way. Until we pack it, you can change the address or cancel the order.

You have the right to return your order within 14 days of delivery, except for items marked as not \
returnable.

View your order:

https://lux.example/orders/ord_00000000000000000000000001
";
    assert_eq!(mail.text, expected);
}

#[test]
fn a_mail_does_not_show_shipping_as_free_if_the_fee_is_unknown_for_lack_of_an_address() {
    let mut facts = facts(Status::PaymentPending);
    facts.order.address = None;
    facts.says(Topic::Promoted, &["Shipping: Free"], &["tax"]);
    let fee = Money { amount: 490, currency: facts.order.currency };
    let shipping = vec![ShippingRule { countries: vec![None], fee, free_from: None }];
    let shop =
        Storefront::new(&MailOptions::default(), &Profile { shipping, ..Profile::default() });
    let text = facts.render(Topic::Promoted, String::new(), Locale::ENGLISH, &shop).unwrap().text;
    assert!(text.contains("Shipping: Not yet included"), "{text}");
}

#[test]
fn every_mail_names_the_product_and_shows_its_picture() {
    let mut product = Product {
        id: ProductId::new(2),
        name: String::new(),
        description: None,
        image_url: None,
        no_shipping: false,
        price: Money { amount: 1, currency: Currency::new("EUR").unwrap() },
        discontinued: false,
        waitlist: false,
        due_at: None,
        row: RowStamp::default(),
        extra: ProductExtra::default(),
    };
    product.extra.images.push(ProductImage { id: ImageId::new(7), alt: None });
    let picture =
        format!("<img src=\"https://lux.example/v1/images/{}?size=small", ImageId::new(7));
    for (topic, status) in topics() {
        let mut facts = eventful(status);
        facts.order.lines[0].name = "Lamp".to_owned();
        facts.products.push(Arc::new(product.clone()));
        let Email { text, html, .. } = facts.mail(topic).unwrap();
        assert!(text.contains("x Lamp") && html.contains(&picture), "{topic:?}: {html}");
        assert!(!facts.mail_in(Locale::ENGLISH, topic, None).unwrap().html.contains("<img"));
    }
}

#[test]
fn an_order_mail_says_you_won_for_a_draw_winner_but_not_for_a_buyer_from_the_waitlist() {
    let mut facts = facts(Status::PaymentPending);
    facts.says(Topic::Promoted, &["You got one!"], &["won"]);
    facts.order.lines[0].extra.draw_place = Some(0);
    facts.says(
        Topic::Promoted,
        &["You won the draw at Lux: order", "Please pay by"],
        &["you got one"],
    );
    (facts.order.status, facts.order.total) = (Status::Paid, 0);
    facts.says(Topic::Entered(Status::Paid), &["You won the draw", "nothing to pay"], &[]);
}

#[test]
fn a_mail_includes_bank_transfer_instructions_only_once_the_order_total_is_known() {
    let mut facts = facts(Status::PaymentPending);
    facts.says(Topic::Promoted, &[], &["transfer"]);
    let payment_instructions = Some("<b>Bank\nIBAN DE00".to_owned());
    let profile = Profile { payment_instructions, ..Profile::default() };
    let shop = Storefront::new(&MailOptions::default(), &profile);
    let mail = |facts: &OrderFacts| {
        facts.render(Topic::Promoted, String::new(), Locale::ENGLISH, &shop).unwrap()
    };
    let Email { text, html, .. } = mail(&facts);
    assert!(text.contains("€2,509.90 with the reference C00001:\n\n<b>Bank\nIBAN DE00"), "{text}");
    assert!(html.contains("&lt;b&gt;Bank<br>"), "{html}");
    facts.order.address = None;
    assert!(!mail(&facts).text.contains("IBAN"));
}

#[test]
fn the_order_confirmation_mentions_only_the_terms_that_apply_to_the_order() {
    let mut facts = facts(Status::Paid);
    let paid = Topic::Entered(Status::Paid);
    facts.order.lines[1].extra.is_final_sale = false;
    for (seconds, span) in
        [(86_400, "1 day"), (129_600, "36 hours"), (60, "1 minute"), (90, "90 seconds")]
    {
        facts.return_window_ms = seconds * 1_000;
        facts.says(paid, &[&format!("within {span} of delivery.")], &["returnable"]);
    }
    facts.says(paid, &["cancel the order"], &[]);
    facts.order.lines[0].extra.cancel_until = Some(facts.order.row.updated.now);
    facts.says(paid, &["change the address"], &["cancel the order"]);
    for line in &mut facts.order.lines {
        (line.extra.is_final_sale, line.extra.no_shipping) = (true, true);
    }
    (facts.address, facts.order.total) = (None, 0);
    let unsaid = ["right to return", "on its way", "address", "paid", "payment"];
    facts.says(paid, &["cannot be returned", "nothing to pay"], &unsaid);
}

#[test]
fn a_mail_does_not_say_shipped_or_delivered_if_the_order_got_that_status_automatically() {
    let claims = ["shipped", "on its way", "arrived", "delivered"];
    for (status, claim) in [(Status::Shipping, "shipped"), (Status::Delivered, "delivered")] {
        let mut facts = facts(status);
        let topic = Topic::Entered(status);
        facts.says(topic, &[claim], &["Tracking number"]);
        facts.order.extra.is_assumed = true;
        facts.says(topic, &[], &claims);
        // Orders of feature level 1 have no `is_assumed` flag and no order number.
        facts.order.extra = OrderExtra::default();
        facts.says(topic, &[&format!("Order {}", facts.order.id)], &claims);
    }
}

#[test]
fn a_mail_says_refunded_only_after_the_refund_has_succeeded() {
    let canceled = Topic::Entered(Status::Canceled);
    let mut facts = facts(Status::Canceled);
    facts.order.payment.captures[0].refund = RefundState::Pending;
    // Level 1 lists no refunds.
    facts.says(canceled, &["We are refunding €2,509.90."], &["refunded", "owe"]);

    facts.refund(990, RefundReason::Granted, RefundStatus::Succeeded);
    facts.refund(250_000, RefundReason::Canceled, RefundStatus::Pending);
    let earlier = "Earlier refunds for this order come to €9.90.";
    facts.says(canceled, &["We are refunding €2,500.00.", earlier], &["refunded", "owe"]);
    facts.order.payment.extra.refunds[1].status = RefundStatus::Failed;
    facts.says(canceled, &["€2,500.00 did not go through"], &["refunded", "refunding"]);
    facts.refund(250_000, RefundReason::Canceled, RefundStatus::Succeeded);
    facts.says(canceled, &["We have refunded €2,500.00.", earlier], &["refunding", "owe"]);
}

#[test]
fn the_mail_about_a_partial_refund_reflects_its_current_status() {
    let mut facts = facts(Status::Paid);
    facts.order.payment.extra.granted = 990;
    facts.refund(990, RefundReason::Granted, RefundStatus::Pending);
    facts.says(REFUND, &["We are refunding €9.90."], &["refunded", "No longer"]);
    facts.order.payment.extra.refunds[0].status = RefundStatus::Failed;
    facts.says(REFUND, &["We still owe you"], &["refunded", "refunding"]);
    facts.refund(990, RefundReason::Granted, RefundStatus::Succeeded);
    assert!(facts.mail(REFUND).is_none());
}

#[test]
fn the_mail_about_a_canceled_or_expired_order_promises_no_refund_if_nothing_was_paid() {
    for status in [Status::Canceled, Status::Expired] {
        let mut facts = facts(status);
        let topic = Topic::Entered(status);
        facts.order.payment = Payment::default();
        facts.order.reason = Some(EndReason::ByCustomer);
        facts.says(topic, &["received no payment"], &["refund"]);
        facts.order.payment.status = PaymentStatus::Confirming;
        facts.says(topic, &["If it goes through, we will refund it"], &["no payment"]);
        facts.order.total = 0;
        facts.says(topic, &["free of charge"], &["refund", "paid"]);
    }
}

#[test]
fn the_return_acknowledgement_lists_the_items_unless_the_return_is_already_complete() {
    let mut facts = facts(Status::ReturnRequested);
    facts.order.lines[0].extra.refunded_quantity = 1;
    let said = [
        "on Sun, Nov 22, 2026, 1:00 AM UTC",
        "returning:\n1 x Lamp\n\n",
        "Not returnable:\n1 x Poster",
    ];
    facts.says(RETURN, &said, &[]);
    (facts.order.status, facts.order.lines[0].extra.refunded_quantity) = (Status::Confirmed, 2);
    facts.says(RETURN, &[said[0]], &["returning", "Please send"]);
}

#[test]
fn mails_that_a_cancellation_makes_obsolete_are_not_sent() {
    let facts = eventful(Status::Canceled);
    let outlived = [
        Topic::Promoted,
        Topic::Changed(OrderNotice::Extended),
        Topic::Changed(OrderNotice::Reinstated),
        Topic::Changed(OrderNotice::AddressChanged),
        Topic::Changed(OrderNotice::TrackingChanged),
        Topic::Changed(OrderNotice::ReturnRejected),
        Topic::Entered(Status::Shipping),
        Topic::Entered(Status::Delivered),
    ];
    for (topic, _) in topics() {
        assert_eq!(facts.mail(topic).is_none(), outlived.contains(&topic), "{topic:?}");
    }
}
