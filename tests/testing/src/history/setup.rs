//! Sets up the shop for a random history, and generates staff commands that are not about a single
//! order.

use firstcome_domain::command::*;
use firstcome_domain::extension::row::ExtensionLength;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::label::LabelScope;
use firstcome_domain::product::{Product, ProductExtra};
use firstcome_domain::restore::RestorePoint;
use firstcome_domain::sale::Sale;
use firstcome_domain::settings::row::{Settings, SettingsExtra};
use firstcome_domain::shop::{Pages, Profile, ShippingRule};
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::{Account, User};
use firstcome_domain::value::{CountryCode, EmailIndex, Money, Sealed};
use firstcome_domain::{Feature, Outcome, ProductId, SaleId, UserId, View as _};

use super::{ADMIN, DAY, History, MINUTE};
use crate::{fixture, samples};

pub(super) const LAMP: ProductId = ProductId::new(1);
const PRE_ORDER: ProductId = ProductId::new(6);
pub(super) const HOODIE: ProductId = ProductId::new(7);
pub(super) const SIZES: [ProductId; 2] = [ProductId::new(8), ProductId::new(9)];
const LAMP_SALE: SaleId = SaleId::new(1);
const HOODIE_SALE: SaleId = SaleId::new(2);
/// The second sale of the hoodie. It exists only at levels with `Feature::OtherSaleUnits`.
const SECOND_SALE: SaleId = SaleId::new(3);
const CUSTOMERS: u8 = 8;

/// The name, the price and the tax rate of each product, and whether it needs no shipping.
const PRODUCTS: [(&str, i64, u16, bool); 7] = [
    ("Lamp", 1_000, 1_900, false),
    ("Mug", 333, 700, false),
    ("Sticker", 0, 1_900, false),
    ("Ticket", 2_500, 700, true),
    ("Free pass", 0, 0, true),
    ("Record", 1_990, 1_900, false),
    ("Hoodie", 4_900, 1_900, false),
];

pub(super) fn price(amount: i64) -> Money {
    Money { amount, ..fixture::product(LAMP, 0).price }
}

impl History {
    pub(super) fn set_up(&mut self, level: Level) {
        fixture::raises(level).for_each(|raise| self.must(raise));
        if level.has(Feature::Reopening) {
            // Marks the shop as once restored from a backup. Only then may staff re-enter orders
            // that a restore lost.
            self.memory.put(RestorePoint::default());
        }
        for number in 1..=CUSTOMERS {
            let account = Account { email_index: EmailIndex([number; 32]), ..samples::account() };
            let data_key = Some(Sealed(vec![number; 66]));
            let account = Some(account);
            self.memory.put(User {
                data_key,
                account,
                ..User::unknown(UserId::new(number.into()))
            });
        }
        for (id, (name, amount, rate, no_shipping)) in (1..).map(ProductId::new).zip(PRODUCTS) {
            let extra = ProductExtra {
                tax_basis_points: Some(rate),
                is_final_sale: no_shipping && self.chance(50),
                ships_from: (id == PRE_ORDER).then(|| Date::of(self.now.plus(10 * DAY))),
                ..ProductExtra::default()
            };
            let product = fixture::product(id, if id == HOODIE { 0 } else { 60 });
            let name = name.to_owned();
            let price = price(amount);
            self.must(Action::ProductCreate(ProductCreate {
                name,
                price,
                no_shipping,
                extra,
                ..product
            }));
        }
        for (id, size) in SIZES.into_iter().zip(["M", "L"]) {
            let options = [("Size".to_owned(), size.to_owned())].into();
            let extra = VariantCreateExtra::default();
            let variant = VariantCreate {
                id,
                parent: HOODIE,
                options,
                sku: None,
                price: None,
                stock: 5,
                extra,
            };
            self.must(Action::VariantCreate(variant));
        }
        // If the hoodie gets a second sale, then in half of the histories its first sale starts
        // with no units of one variant (clothing size).
        let has_second = level.has(Feature::OtherSaleUnits);
        let sizes =
            vec![(SIZES[0], 2), (SIZES[1], if has_second && self.chance(50) { 0 } else { 2 })];
        let sale_only = level.has(Feature::DropDefaults).then_some(false);
        let beside_stock = SaleCreateExtra { sale_only, ..SaleCreateExtra::default() };
        for (id, product, units, variants) in
            [(LAMP_SALE, LAMP, 2, Vec::new()), (HOODIE_SALE, HOODIE, 0, sizes)]
        {
            let sale = fixture::sale(id, product, units);
            self.must(Action::SaleCreate(SaleCreate {
                variants,
                waitlist: true,
                per_customer_limit: 2,
                extra: beside_stock.clone(),
                ..sale
            }));
        }
        if has_second {
            let variants = SIZES.map(|id| (id, 3)).to_vec();
            let ships_from = self.chance(25).then(|| Date::of(self.now.plus(10 * DAY)));
            self.must(Action::SaleCreate(SaleCreate {
                variants,
                price: Some(price(5_900)),
                waitlist: true,
                extra: SaleCreateExtra { ships_from, ..beside_stock },
                ..fixture::sale(SECOND_SALE, HOODIE, 0)
            }));
        }
        let profile = self.new_profile();
        let settings = self.new_settings();
        self.must(profile);
        self.must(settings);
    }

    fn must(&mut self, action: Action) {
        let outcome = self.apply(&Command::new(ADMIN, action)).outcome;
        assert!(matches!(outcome, Outcome::Done(_)), "the shop could not be set up: {outcome:?}");
    }

    pub(super) fn some_customer(&mut self) -> UserId {
        UserId::new(1 + self.below(CUSTOMERS.into()) as u128)
    }

    /// Picks a sale's stock pool: that of the lamp, of one hoodie variant, or of a later drop.
    pub(super) fn some_sale(&mut self) -> PoolId {
        if let Some(drop) = self.last_drop().filter(|it| !it.closed)
            && self.chance(50)
        {
            return PoolId::Sale(self.pick(&drop.sales_with_stock().collect::<Vec<_>>()));
        }
        let has_second = self.memory.get::<Sale>(SECOND_SALE).is_some();
        let drop = if has_second && self.chance(20) { SECOND_SALE } else { HOODIE_SALE };
        let sizes = self.memory.get::<Sale>(drop).map(|it| it.extra.variants.clone());
        PoolId::Sale(self.pick(&[sizes.unwrap_or_default(), vec![LAMP_SALE]].concat()))
    }

    /// Picks a sale, or the general stock of a product without sizes.
    pub(super) fn some_pool(&mut self) -> PoolId {
        if self.chance(35) {
            self.some_sale()
        } else {
            PoolId::Product(ProductId::new(1 + self.below(6) as u128))
        }
    }

    pub(super) fn some_size(&mut self) -> PoolId {
        PoolId::Product(self.pick(&SIZES))
    }

    /// Chooses a staff command that is not about a specific order, but may change orders or the
    /// actions allowed on them.
    pub(super) fn change_of_shop(&mut self) -> Action {
        let sale = self.pick(&[LAMP_SALE, HOODIE_SALE]);
        let id = self.some_customer();
        let if_version = self.memory.get::<User>(id).map_or(0, |it| it.row.version);
        let reason = Sealed(vec![1; 40]);
        match self.below(24) {
            0..3 => self.new_profile(),
            3..5 => self.new_settings(),
            5..10 => {
                let extra = AddressExportExtra { labels: Some(LabelScope::default()) };
                Action::AddressExport(AddressExport { orders: "all".into(), reason, extra })
            }
            10..14 => Action::UserManage(UserManage {
                id,
                if_version,
                role: None,
                blocked: Some(self.chance(50)),
            }),
            14 => Action::UserErase(UserErase { id, if_version: None }),
            15..17 => {
                let more = self.pick(&[
                    ExtensionLength::Add(30 * MINUTE),
                    ExtensionLength::Until(self.now.plus(DAY)),
                ]);
                Action::OrderExtend(OrderExtend { target: ExtensionTarget::Sale(sale), more })
            }
            17 => Action::SaleCallOff(SaleCallOff {
                id: sale,
                reason: "The goods never came.".into(),
            }),
            18 => Action::SaleClose(SaleClose { id: sale, if_version: None }),
            19 => Action::SaleRefundRetry(SaleRefundRetry { id: sale, reason: None }),
            20..22 => {
                let pool = self.some_sale();
                let adjustment = Adjustment::In;
                Action::StockAdjust(StockAdjust { pool, adjustment, quantity: 1, note: None })
            }
            _ => self.new_shipping_day(),
        }
    }

    fn new_profile(&mut self) -> Action {
        let version = self.fresh();
        let rule = |country, fee| ShippingRule {
            countries: vec![CountryCode::new(country)],
            fee: price(fee),
            free_from: None,
        };
        let has_fees = self.chance(70);
        let profile = Profile {
            url: Some("https://shop.example".into()),
            shipping: if has_fees { vec![rule("DE", 490), rule("AT", 990)] } else { Vec::new() },
            tax_basis_points: Some(1_900),
            shipping_tax: if has_fees { vec![None, Some(2_000)] } else { Vec::new() },
            withdrawal: self.chance(70),
            payment_instructions: self
                .chance(75)
                .then(|| "IBAN DE02 1203 0000 0000 2020 51".into()),
            delivery_time: Some(format!("{version} days")),
            pages: Pages {
                terms: Some(format!("Terms {version}")),
                returns: Some(format!("Returns {version}")),
                privacy: None,
            },
            ..Profile::default()
        };
        Action::ShopUpdate(ShopUpdate { if_version: self.memory.shop().row.version, profile })
    }

    fn new_settings(&mut self) -> Action {
        let old = self.memory.settings();
        let settings = Settings {
            pay_within_ms: self.pick(&[15 * MINUTE, 5 * DAY, 5 * DAY]),
            ship_after_ms: self.pick(&[None, Some(DAY)]),
            deliver_after_ms: self.pick(&[None, Some(2 * DAY)]),
            return_after_ms: self.pick(&[None, None, Some(DAY)]),
            return_window_ms: self.pick(&[DAY, 14 * DAY]),
            refund_limit: self.pick(&[None, Some(1_200)]),
            ..old
        };
        let extra = SettingsExtra {
            is_checkout_external: self.chance(15),
            // The daily limit would drop mails that tests look for.
            buyer_mails_per_day: Some(1_000),
            ..SettingsExtra::default()
        };
        let update = SettingsUpdate { if_version: old.row.version, settings };
        Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra })
    }

    fn new_shipping_day(&mut self) -> Action {
        let ahead = self.pick(&[0, 5 * DAY, 30 * DAY]);
        let mut update = self.no_update(PRE_ORDER);
        update.extra.ships_from = Some(Some(Date::of(self.now.plus(ahead))));
        Action::ProductUpdate(update)
    }

    pub(super) fn no_update(&self, id: ProductId) -> ProductUpdate {
        fixture::no_product_update(
            id,
            self.memory.get::<Product>(id).map_or(0, |it| it.row.version),
        )
    }
}
