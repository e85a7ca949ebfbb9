//! Runs every staff command against a draw, and checks whether the report lists it in `acts`, shows
//! it as another kind of intervention, or ignores it as harmless.

use std::collections::BTreeSet;

use firstcome_domain::command::*;
use firstcome_domain::draw::report::act::DrawActs;
use firstcome_domain::draw::report::{DrawPlace, PlaceStatus};
use firstcome_domain::extension::ExtensionLength;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::permission::Needs;
use firstcome_domain::sale::Disclosure;
use firstcome_domain::settings::{Settings, SettingsExtra};
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::value::{CountryCode, Currency, Money, Sealed};
use firstcome_domain::{Millis, OrderId, UserId, View as _};
use firstcome_testing::memory::Lookups as _;
use firstcome_testing::samples;

use crate::draw_reports::{Drop, allot, block, erase, remove, warning};
use crate::shop::*;

/// Commands that cannot affect a draw. They change no existing row of a sale, product, pool, entry,
/// order, customer, the shop or its settings, and no draw depends on the rows that they add.
const APART: &str = "ProviderPause ProductCreate VariantCreate SaleCreate SaleVariantAdd FeatureLevelRaise MasterVersionAdd \
    MasterVersionActivate MasterVersionRetire ClusterKeyAdd ClusterChange SessionIssue ApiKeyCreate ApiKeyRevoke \
    EffectsRelease MailResend OrderReveal OrdersReveal OrdersSearch UserReveal ClockAdvance ReconciliationRequest WebhookCreate \
    WebhookUpdate WebhookRemove WebhookRotate WebhookTest WebhookReplay AddressExport ImageChunkPut ImageAdd \
    ImageRemove ImageShrink AccessCodesAdd AccessCodesRevoke MessageSend MessageStop ConnectionSet ConnectionRemove \
    InvitationCreate InvitationRevoke CertificateRenew AdminBootstrap CredentialsDrop EffectsHold SecondFactorReset SecondFactorRestore \
    UnknownPaymentRefund KeyCopyConfirm";

/// Commands that change only an order's payment, or how the order is listed for staff.
const OF_MONEY: &str = "PaymentLook RefundRetry SaleRefundRetry PaymentReview OrdersAcknowledge";

/// Returns a draw that has not opened, with four entrants for two units.
fn collecting() -> Drop {
    Drop::collecting(Shop::empty(), 2, 4)
}

/// Returns a finished draw with four entrants, whose two winners have not paid yet.
fn drawn() -> Drop {
    collecting().throw()
}

/// Returns a draw whose first winner's order is paid and shipped, and that order's id.
fn shipped() -> (Drop, OrderId) {
    let mut drop = drawn();
    let id = drop.won(0).id;
    drop.shop.pay(id.get());
    drop.shop.done(STAFF, ship(id));
    (drop, id)
}

const fn ship(id: OrderId) -> Action {
    Action::OrderShip(OrderShip { id, tracking_no: None, carrier: None })
}

const fn adjust(adjustment: Adjustment, quantity: u64) -> Action {
    Action::StockAdjust(StockAdjust { pool: S, adjustment, quantity, note: None })
}

/// Builds an update of the sale with `change` applied.
fn sale(drop: &Drop, change: impl FnOnce(&mut SaleUpdate)) -> Action {
    let mut update = no_update(SALE, drop.shop.sale().row.version);
    change(&mut update);
    Action::SaleUpdate(update)
}

/// Builds an update of the product with `change` applied.
fn product(drop: &Drop, change: impl FnOnce(&mut ProductUpdate)) -> Action {
    let mut update =
        no_product_update(PRODUCT, drop.shop.memory.product(PRODUCT).unwrap().row.version);
    change(&mut update);
    Action::ProductUpdate(update)
}

/// Builds an update of the settings with `change` applied.
fn settings(drop: &Drop, change: impl FnOnce(&mut Settings)) -> SettingsUpdate {
    let mut settings = drop.shop.memory.settings();
    change(&mut settings);
    SettingsUpdate { if_version: settings.row.version, settings }
}

/// Builds a profile update with one shipping rule, and with withdrawal enabled.
fn shipping(drop: &Drop, country: &str, fee: Money) -> Action {
    let shipping =
        vec![ShippingRule { countries: vec![CountryCode::new(country)], fee, free_from: None }];
    let profile = Profile { shipping, withdrawal: true, ..Profile::default() };
    Action::ShopUpdate(ShopUpdate { if_version: drop.shop.memory.shop().row.version, profile })
}

/// The names of the commands that have been tested so far.
#[derive(Default)]
struct Tried(BTreeSet<&'static str>);

impl Tried {
    /// Runs a staff command, and asserts its effect on the draw. `expected` lists the kinds that
    /// the command adds to `acts`, followed by `shown` if staff are warned of any other
    /// intervention. It is empty for a harmless command. Also checks that staff are warned before
    /// an act is added.
    #[track_caller]
    fn is(&mut self, drop: &mut Drop, action: Action, expected: &str) {
        let acts = |drop: &Drop| {
            drop.shop.memory.get::<DrawActs>(SALE).map_or_default(|it| it.acts.clone())
        };
        let before = acts(drop).len();
        let warned = warning(&drop.shop, ADMIN, action.clone());
        self.0.insert(action.name());
        let name = format!("{action:?}");
        drop.shop.done(ADMIN, action);
        let mut found: Vec<_> = acts(drop)[before..].iter().map(|it| it.kind.as_str()).collect();
        assert_eq!(warned.contains(&"acts"), !found.is_empty(), "{name}");
        found.extend(warned.iter().any(|it| *it != "acts").then_some("shown"));
        assert_eq!(found.join(" "), expected, "{name}");
    }

    /// Builds a staff command from the current rows, runs it, and asserts its `expected` effect on
    /// the draw.
    #[track_caller]
    fn with(&mut self, drop: &mut Drop, action: impl FnOnce(&Drop) -> Action, expected: &str) {
        let action = action(drop);
        self.is(drop, action, expected);
    }

    /// Checks which staff commands count as interventions before the draw opens.
    fn before_the_opening(&mut self) {
        let drop = &mut collecting();
        self.is(drop, pause(SALE), "");
        self.is(drop, resume(SALE), "");
        self.is(drop, allot(Allotment::UpFromGeneral, 3), "");
        self.is(drop, allot(Allotment::Down, 2), "units_withdrawn");
        self.is(drop, adjust(Adjustment::Scrap, 1), "units_withdrawn");
        self.with(drop, |it| sale(it, |it| it.opens_at = Some(Millis::new(2 * MINUTE))), "");
        self.with(
            drop,
            |it| sale(it, |it| (it.title, it.price) = (Some("New".into()), Some(won(1)))),
            "",
        );
        self.with(drop, |it| sale(it, |it| it.price = Some(won(2))), "terms");
        self.with(drop, |it| sale(it, |it| it.admission.per_second = Some(Some(1))), "terms");
        self.with(drop, |it| sale(it, |it| it.closes_at = Some(Some(Millis::new(DAY)))), "closing");
        self.with(drop, |it| product(it, |it| it.description = Some(Some("Red.".into()))), "");
        self.with(drop, |it| product(it, |it| it.extra.is_final_sale = Some(true)), "item");
        self.with(
            drop,
            |it| product(it, |it| it.extra.ships_from = Some(Some(Date::of(Millis::new(DAY))))),
            "item",
        );
        self.with(drop, |it| shipping(it, "DE", won(500)), "shipping");
        self.with(drop, |it| shipping(it, "DE", won(100)), "");
        self.with(
            drop,
            |it| Action::SettingsUpdate(settings(it, |it| it.refund_limit = Some(1))),
            "",
        );
        for (ms, expected) in [(2 * DAY, ""), (DAY, "terms")] {
            self.with(
                drop,
                |it| Action::SettingsUpdate(settings(it, |it| it.pay_within_ms = ms)),
                expected,
            );
        }
        self.with(
            drop,
            |it| Action::SettingsUpdate(settings(it, |it| it.pay_attempts = 1)),
            "settings",
        );
        for (code_login, expected) in [(true, ""), (false, "settings")] {
            let extra = SettingsExtra { code_login, ..SettingsExtra::default() };
            self.with(
                drop,
                |it| {
                    Action::SettingsExtraUpdate(SettingsExtraUpdate {
                        update: settings(it, |_| ()),
                        extra,
                    })
                },
                expected,
            );
        }
        let if_version = drop.shop.memory.product(PRODUCT).unwrap().row.version;
        self.is(
            drop,
            Action::ProductSetStatus(ProductSetStatus {
                id: PRODUCT,
                if_version,
                discontinued: true,
            }),
            "pause",
        );
        self.is(drop, remove(1), "shown");
        self.is(drop, erase(2), "shown");
        self.with(drop, |it| block(&it.shop.memory, 3, true), "shown");
        let id = UserId::new(4);
        let role = Some(Role::Support);
        let if_version = drop.shop.memory.get::<User>(id).unwrap().row.version;
        self.is(
            drop,
            Action::UserManage(UserManage { id, if_version, role, blocked: None }),
            "account",
        );
    }

    /// Checks which staff commands count as interventions while the winners' orders are unpaid.
    fn while_winners_pay(&mut self) {
        let drop = &mut drawn();
        let first = drop.won(0);
        let second = drop.won(1).id;
        let more = ExtensionLength::Add(DAY);
        self.is(
            drop,
            Action::OrderExtend(OrderExtend { target: ExtensionTarget::Sale(SALE), more }),
            "",
        );
        let address = ShipTo::sent(Sealed(vec![8; 40]), CountryCode::new("DE"));
        let elsewhere =
            OrderAddressSet { id: first.id, customer: first.customer, address, previous: None };
        self.is(drop, Action::OrderAddressSet(elsewhere), "order");
        self.is(drop, paid_outside(first.id.get()), "");
        let transfer = TransferRecord {
            order: second,
            reference: None,
            amount: None,
            received_at: None,
            accept_difference: false,
            late: false,
        };
        self.is(drop, Action::TransferRecord(transfer), "");
        self.is(drop, ship(first.id), "");
        self.is(drop, Action::OrderDeliver(OrderDeliver { id: first.id }), "");
        self.is(drop, Action::OrderCancel(OrderCancel { id: second }), "shown");
        self.with(
            drop,
            |it| {
                Action::OrderCancelWithRestock(OrderCancelWithRestock {
                    id: it.won(2).id,
                    restock: false,
                })
            },
            "shown",
        );
        self.is(drop, adjust(Adjustment::In, 1), "");
        self.is(drop, call_off(SALE), "shown");

        let drop = &mut drawn();
        self.with(drop, |it| sale(it, |it| it.per_customer_limit = Some(1)), "shown");
        self.is(drop, pause(SALE), "pause");
        self.is(drop, close(SALE), "closing");
    }

    /// Checks which transfers and staff-recorded withdrawals count as interventions.
    fn with_transfers_and_letters(&mut self) {
        let mut drop = collecting();
        drop.shop.done(ADMIN, shipping(&drop, "DE", won(0)));
        let drop = &mut drop.throw();
        let order = drop.won(0).id;
        let second = drop.won(1).id;
        let part = TransferAdd {
            order,
            amount: 1,
            received_at: None,
            reference: None,
            reinstate_as: None,
            extra: SupplyExtra::default(),
        };
        self.is(drop, Action::TransferAdd(part), "");
        let line = StatementRecord {
            line: [1; 16],
            gist: None,
            order,
            money: won(2),
            received_at: drop.won(0).ticket.now,
            reference: None,
            purpose: firstcome_domain::payment::statement::Purpose::Pay,
            is_repeat: false,
        };
        self.is(drop, Action::StatementRecord(line), "");
        self.is(drop, Action::TransferWaive(TransferWaive { order }), "");
        self.is(
            drop,
            Action::TransferReverse(TransferReverse {
                order,
                number: 1,
                amount: None,
                received_at: None,
            }),
            "",
        );
        self.is(drop, Action::OrderCancel(OrderCancel { id: order }), "shown");
        let statement = OrderWithdraw { id: second, name: Sealed(vec![9; 40]), lines: Vec::new() };
        self.is(
            drop,
            Action::WithdrawalRecord(WithdrawalRecord { statement, received_at: None }),
            "shown",
        );
        assert_eq!(drop.outcome().count(PlaceStatus::RemovedByShop), 2);
    }

    /// Checks which staff commands count as interventions after a winner's order has shipped.
    fn after_shipping(&mut self) {
        let (mut drop, id) = shipped();
        self.is(&mut drop, Action::OrderRefund(OrderRefund::whole(id)), "");
        self.is(&mut drop, adjust(Adjustment::Unscrap, 1), "units_held_back");

        let (mut drop, id) = shipped();
        drop.wait(3 * DRAW_PAY_WITHIN);
        self.is(&mut drop, close(SALE), "closing");
        drop.wait(DRAW_PAY_WITHIN);
        self.with(
            &mut drop,
            |it| {
                Action::OrderReinstate(OrderReinstate {
                    expired: it.won(1).id,
                    id: oid(100),
                    extra: SupplyExtra::default(),
                })
            },
            "",
        );
        self.is(
            &mut drop,
            Action::OrderRefund(OrderRefund { restock: Some(true), ..OrderRefund::whole(id) }),
            "units_taken_back",
        );

        let (mut drop, id) = shipped();
        let buyer = customer(drop.order[0]);
        let back = || Action::OrderReturn(OrderReturn { id });
        drop.shop.done(buyer, back());
        self.is(&mut drop, Action::ReturnReject(ReturnReject { id, reason: "worn".into() }), "");
        drop.shop.done(buyer, back());
        self.is(
            &mut drop,
            Action::ReturnReceive(ReturnReceive {
                id,
                restock: true,
                extra: ReturnReceiveExtra::default(),
            }),
            "",
        );
    }
}

/// Commands that are tested in `draw_reports` and `draw_report_histories` instead.
const ELSEWHERE: &str = "OrderCreateFor OrderReenter OrderExchange PaymentResolve";

#[test]
fn every_staff_command_is_classified_by_whether_it_can_affect_a_draw() {
    let mut tried = Tried::default();
    tried.before_the_opening();
    tried.while_winners_pay();
    tried.after_shipping();
    tried.with_transfers_and_letters();

    let mut drop = drawn();
    let name = "shop.example".to_owned();
    drop.shop.done(Actor::Node, Action::NameReport(NameReport::Created { name, has_www: false }));
    let name = "new.example".to_owned();
    let default_url = Some("https://new.example".to_owned());
    let rename =
        NameChange { kind: firstcome_domain::shop_name::ChangeKind::Use, name, default_url };
    tried.is(&mut drop, Action::NameChange(rename), "");

    let mut drop = collecting();
    let ticket = product(&drop, |it| it.extra.is_final_sale = Some(true));
    drop.shop.done(ADMIN, ticket);
    tried.with(&mut drop, |it| shipping(it, "DE", won(0)), "shipping");
    let mut drop = drop.throw();
    let id = drop.won(0).id;
    drop.shop.pay(id.get());
    drop.shop.done(
        customer(drop.order[0]),
        Action::OrderWithdraw(OrderWithdraw { id, name: Sealed(vec![9; 40]), lines: Vec::new() }),
    );
    tried.is(
        &mut drop,
        Action::WithdrawalDecide(WithdrawalDecide {
            id,
            accept: true,
            reason: None,
            shipped: false,
        }),
        "",
    );

    let mut drop = drawn();
    let order = drop.won(0);
    let id = order.id;
    let customer_id = order.customer;
    drop.shop.pay(id.get());
    tried.is(&mut drop, Action::OrdersPack(OrdersPack { ids: vec![id] }), "");
    tried.is(&mut drop, Action::OrdersExport(OrdersExport { ids: vec![id] }), "");
    tried.is(&mut drop, Action::SlipPrint(SlipPrint { id, even_if_packed: true }), "");
    tried.is(&mut drop, Action::StaffNoteSet(StaffNoteSet { id, note: Some("Call.".into()) }), "");
    drop.shop.done(customer(customer_id.get()), Action::CancellationAsk(CancellationAsk { id }));
    tried.is(
        &mut drop,
        Action::CancellationReject(CancellationReject { id, reason: "No.".into() }),
        "order",
    );
    tried.is(&mut drop, Action::OrderUnpack(OrderUnpack { id }), "");
    drop.shop.done(STAFF, ship(id));
    let address = ShipTo::Sent(Sealed(vec![8; 40]));
    let redirect =
        OrderRedirect(OrderAddressSet { id, customer: customer_id, address, previous: None });
    tried.is(&mut drop, Action::OrderRedirect(redirect), "order");
    let at = Millis::new(drop.shop.now);
    tried.is(&mut drop, Action::OrderDeliverAt(OrderDeliverAt { id, at }), "");

    let mut drop = collecting();
    let pick_up = product(&drop, |it| it.no_shipping = Some(true));
    drop.shop.done(ADMIN, pick_up);
    let mut drop = drop.throw();
    let id = drop.won(0).id;
    drop.shop.pay(id.get());
    tried.is(&mut drop, Action::OrderHandOver(OrderHandOver { id }), "");

    let listed = [APART, OF_MONEY, ELSEWHERE].into_iter().flat_map(str::split_whitespace);
    let known: BTreeSet<_> = tried.0.into_iter().chain(listed).collect();
    let of_staff = samples::all_actions()
        .into_iter()
        .filter(|it| matches!(it.needs(), Needs::Staff(_) | Needs::OwnerOr(_)));
    let new: BTreeSet<_> =
        of_staff.map(|it| it.name()).filter(|name| !known.contains(name)).collect();
    assert!(new.is_empty(), "try {new:?} against a draw, or say why no draw depends on it");
}

#[test]
fn pausing_a_sale_before_its_draw_or_holding_back_units_is_reported_as_a_staff_action() {
    let mut drop = collecting();
    drop.shop.done(STAFF, pause(SALE));
    assert_eq!(drop.throw().shop.memory.get::<DrawActs>(SALE).unwrap().total(), 1);

    let mut drop = collecting();
    drop.shop.done(STAFF, allot(Allotment::Down, 2));
    Tried::default().is(&mut drop.throw(), allot(Allotment::UpFromNew, 1), "units_held_back");
}

#[test]
fn a_draw_report_lists_at_most_100_staff_actions_but_counts_them_all() {
    let mut drop = collecting();
    let mut tried = Tried::default();
    tried.with(&mut drop, |it| product(it, |it| it.no_shipping = Some(true)), "item");
    let mut drop = drop.throw();
    tried.with(&mut drop, |it| shipping(it, "KR", won(900)), "");
    for _ in 0..150 {
        drop.shop.done(STAFF, pause(SALE));
        drop.shop.done(STAFF, resume(SALE));
    }
    let row = drop.shop.memory.get::<DrawActs>(SALE).unwrap();
    assert_eq!((row.acts.len(), row.total(), row.was_public), (100, 151, false));
    tried.with(&mut drop, |it| sale(it, |it| it.disclosure = Some(Disclosure::Hidden)), "");
    assert!(drop.shop.memory.get::<DrawActs>(SALE).unwrap().was_public);
}

#[test]
fn a_shipping_edit_that_would_invalidate_draw_entries_is_refused() {
    let mut drop = collecting();
    let in_euros =
        shipping(&drop, "DE", Money { amount: 490, currency: Currency::new("EUR").unwrap() });
    assert_eq!(drop.shop.code(ADMIN, in_euros.clone()), "invalid_field");
    drop.shop.done(ADMIN, product(&drop, |it| it.no_shipping = Some(true)));
    drop.shop.done(ADMIN, in_euros);
    assert_eq!(
        drop.shop.code(ADMIN, product(&drop, |it| it.no_shipping = Some(false))),
        "invalid_field"
    );
}

/// The limit of 3 spans both sizes, so one unit of the other size cuts this entrant's share from 3 to 2.
#[test]
fn a_staff_order_that_uses_up_part_of_an_entrants_purchase_limit_shows_in_the_draw_report() {
    let mut shop = crate::changed_drop::shop(true);
    let [small, large] = shop.sale().extra.variants[..] else { panic!("two sizes") };
    let units = |allotment, quantity| {
        Action::SaleAllot(SaleAllot { id: small, allotment, quantity, note: None })
    };
    shop.done(STAFF, units(Allotment::Down, 2));
    shop.done(customer(1), enter(1, PoolId::Sale(small), 3, Pass::default()));
    shop.now = DAY;
    shop.done(Actor::Node, Action::DrawThrow(firstcome_testing::fixture::throw(SALE)));
    let order = order_for(1, 50, &[(PoolId::Sale(large), 1)]);
    assert!(warning(&shop, STAFF, order.clone()).contains(&"acts"));
    shop.done(STAFF, order);
    shop.pay(50);
    shop.done(STAFF, units(Allotment::UpFromGeneral, 3));
    let place = shop.memory.get::<DrawPlace>((small, 0)).unwrap();
    assert_eq!((place.fate, place.quantity), (PlaceStatus::Holding, 2));
    let acts = shop.memory.get::<DrawActs>(small).unwrap();
    assert_eq!(acts.acts.first().map(|it| it.kind.as_str()), Some("order"));
}

#[test]
fn closing_a_draw_before_it_opens_is_not_reported_as_a_staff_action() {
    let mut drop = collecting();
    drop.shop.done(STAFF, close(SALE));
    assert_eq!(drop.shop.memory.get::<DrawActs>(SALE), None);
}

#[test]
fn restocking_scrapped_units_is_reported_as_a_staff_action_only_after_entries_have_closed() {
    let mut tried = Tried::default();
    let mut drop = Drop::collecting(Shop::empty(), 3, 4);
    drop.shop.done(STAFF, adjust(Adjustment::Scrap, 2));
    tried.is(&mut drop, adjust(Adjustment::Unscrap, 1), "");
    tried.is(&mut drop.throw(), adjust(Adjustment::Unscrap, 1), "units_held_back");
}

#[test]
fn changing_the_role_of_a_blocked_entrant_is_reported_as_a_staff_action() {
    let mut drop = collecting();
    drop.shop.done(ADMIN, block(&drop.shop.memory, 1, true));
    let id = UserId::new(1);
    let if_version = drop.shop.memory.get::<User>(id).unwrap().row.version;
    let promote = UserManage { id, if_version, role: Some(Role::Support), blocked: None };
    Tried::default().is(&mut drop, Action::UserManage(promote), "account");
}
