//! Commands about products, sales, stock, the settings and the feature level.

use firstcome_domain::Feature;
use firstcome_domain::command::{
    Action, Adjustment, Allotment, FeatureLevelRaise, ProductChanges, ProductCreate,
    ProductSetStatus, ProductUpdate, RaiseExtra, SaleAllot, SaleClose, SaleCreate, SaleCreateExtra,
    SalePause, SaleResume, SaleUpdate, SaleUpdateExtra, SettingsUpdate, StockAdjust, Tick,
    VariantCreate, VariantCreateExtra,
};
use firstcome_domain::id::{ProductId, SaleId};
use firstcome_domain::kernel::date::Date;
use firstcome_domain::product::ProductExtra;
use firstcome_domain::sale::Admission;
use firstcome_domain::sale::AdmissionChanges;
use firstcome_domain::sale::Disclosure;
use firstcome_domain::value::Millis;
use firstcome_domain::view::View as _;
use goldenscript::ArgumentConsumer;

use super::args::{Fail, flag, millis, millis_or_none, name, number, text, won};
use super::{Parsed, Script, Store};
use crate::fixture;
use crate::memory::Lookups as _;

impl<S: Store> Script<S> {
    pub(super) fn about_catalogue(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Parsed {
        Ok(Some(match verb {
            "product" => self.product_create(args)?,
            "price" | "terms" | "discontinue" | "offer" => self.product_edit(verb, args)?,
            "variant" => {
                let size = name(args)?;
                Action::VariantCreate(VariantCreate {
                    id: self.product(size),
                    parent: self.product("p"),
                    options: [("Size".to_owned(), size.to_owned())].into(),
                    sku: None,
                    price: number(args, "price")?.map(won),
                    stock: number(args, "units")?.unwrap_or(0),
                    extra: VariantCreateExtra::default(),
                })
            }
            "sale" => self.sale_create(args)?,
            "update" => self.sale_update(args)?,
            "pause" | "resume" | "close" => {
                let id = self.sale(name(args)?);
                let if_version = number(args, "version")?;
                match verb {
                    "pause" => Action::SalePause(SalePause { id, if_version }),
                    "resume" => Action::SaleResume(SaleResume { id, if_version }),
                    _ => Action::SaleClose(SaleClose { id, if_version }),
                }
            }
            "adjust" => {
                let pool = self.pool(name(args)?);
                let way = name(args)?;
                let adjustment = match way {
                    "in" => Adjustment::In,
                    "out" => Adjustment::Out,
                    "scrap" => Adjustment::Scrap,
                    "unscrap" => Adjustment::Unscrap,
                    _ => return Err("in, out, scrap or unscrap".into()),
                };
                let quantity = name(args)?.parse()?;
                Action::StockAdjust(StockAdjust { pool, adjustment, quantity, note: None })
            }
            "allot" => {
                let id = self.sale(name(args)?);
                let way = name(args)?;
                let allotment = match way {
                    "up" => Allotment::UpFromGeneral,
                    "new" => Allotment::UpFromNew,
                    "down" => Allotment::Down,
                    _ => return Err("up, new or down".into()),
                };
                let quantity = name(args)?.parse()?;
                Action::SaleAllot(SaleAllot { id, allotment, quantity, note: None })
            }
            "settings" => self.settings_update(args)?,
            "finalize" => Action::FeatureLevelRaise(FeatureLevelRaise {
                to: 2,
                release: "0.2.0".into(),
                extra: RaiseExtra::default(),
            }),
            "tick" => Action::Tick(Tick),
            _ => return Ok(None),
        }))
    }

    fn product_create(&mut self, args: &mut ArgumentConsumer<'_>) -> Result<Action, Fail> {
        Ok(Action::ProductCreate(ProductCreate {
            id: self.product(name(args)?),
            name: args.take_key("name").unwrap_or("Thing").into(),
            description: None,
            image_url: None,
            no_shipping: flag(args, "no_shipping")? == Some(true),
            price: won(number(args, "price")?.unwrap_or(1000)),
            stock: number(args, "units")?.unwrap_or(0),
            waitlist: flag(args, "waitlist")? == Some(true),
            extra: ProductExtra {
                is_final_sale: flag(args, "returnable")? == Some(false),
                ships_from: millis(args, "ships_from")?.map(date),
                tax_basis_points: number(args, "tax")?,
                cancel_until: millis(args, "cancel_until_ms")?.map(Millis::new),
                ..ProductExtra::default()
            },
        }))
    }

    fn product_edit(
        &mut self,
        verb: &str,
        args: &mut ArgumentConsumer<'_>,
    ) -> Result<Action, Fail> {
        let id = self.product(name(args)?);
        let if_version = number(args, "version")?.unwrap_or(self.versions(id.get()));
        if matches!(verb, "discontinue" | "offer") {
            let discontinued = verb == "discontinue";
            return Ok(Action::ProductSetStatus(ProductSetStatus { id, if_version, discontinued }));
        }
        let price = if verb == "price" { Some(won(name(args)?.parse()?)) } else { None };
        Ok(Action::ProductUpdate(ProductUpdate {
            id,
            if_version,
            name: None,
            description: None,
            image_url: None,
            no_shipping: flag(args, "no_shipping")?,
            price,
            waitlist: None,
            extra: ProductChanges {
                is_final_sale: flag(args, "returnable")?.map(|is_returnable| !is_returnable),
                ships_from: millis(args, "ships_from")?.map(|at| Some(date(at))),
                ..ProductChanges::default()
            },
        }))
    }

    fn sale_create(&mut self, args: &mut ArgumentConsumer<'_>) -> Result<Action, Fail> {
        let id = self.sale(name(args)?);
        let product = args.take_key("product").unwrap_or("p");
        // A script's sale leaves its product on sale, so that the script means the same at every level.
        let sale_only = self.store.view().level().has(Feature::DropDefaults).then_some(false);
        Ok(Action::SaleCreate(SaleCreate {
            id,
            product: self.product(product),
            title: "Sale".into(),
            units: number(args, "units")?.unwrap_or(1),
            price: number(args, "price")?.map(won),
            opens_at: Millis::new(millis(args, "opens_ms")?.unwrap_or(0)),
            closes_at: millis(args, "closes_ms")?.map(Millis::new),
            per_customer_limit: number(args, "limit")?.unwrap_or(1),
            pay_within_ms: millis(args, "pay_within_ms")?,
            disclosure: match args.take_key("disclosure") {
                Some("hidden") => Disclosure::Hidden,
                Some("bucketed") => Disclosure::Bucketed,
                _ => Disclosure::Exact,
            },
            waitlist: flag(args, "waitlist")? == Some(true),
            allow_past: true,
            variants: Vec::new(),
            extra: SaleCreateExtra { sale_only, ..SaleCreateExtra::default() },
            admission: if flag(args, "draw")? == Some(true) {
                fixture::local_draw()
            } else {
                Admission::default()
            },
        }))
    }

    fn sale_update(&mut self, args: &mut ArgumentConsumer<'_>) -> Result<Action, Fail> {
        let id = self.sale(name(args)?);
        Ok(Action::SaleUpdate(SaleUpdate {
            id,
            if_version: number(args, "version")?.unwrap_or(self.versions(id.get())),
            title: text(args, "title"),
            price: number(args, "price")?.map(won),
            opens_at: millis(args, "opens_ms")?.map(Millis::new),
            closes_at: millis(args, "closes_ms")?.map(|at| Some(Millis::new(at))),
            per_customer_limit: number(args, "limit")?,
            pay_within_ms: millis(args, "pay_within_ms")?.map(Some),
            disclosure: None,
            waitlist: None,
            admission: AdmissionChanges::default(),
            extra: SaleUpdateExtra::default(),
        }))
    }

    fn settings_update(&self, args: &mut ArgumentConsumer<'_>) -> Result<Action, Fail> {
        let mut settings = self.store.view().settings();
        settings.pay_within_ms = millis(args, "pay_within_ms")?.unwrap_or(settings.pay_within_ms);
        settings.max_pending_orders =
            number(args, "max_pending_orders")?.unwrap_or(settings.max_pending_orders);
        settings.return_window_ms =
            millis(args, "return_window_ms")?.unwrap_or(settings.return_window_ms);
        settings.refund_limit = number(args, "refund_limit")?.or(settings.refund_limit);
        for (key, timer) in [
            ("ship_after_ms", &mut settings.ship_after_ms),
            ("deliver_after_ms", &mut settings.deliver_after_ms),
            ("return_after_ms", &mut settings.return_after_ms),
        ] {
            *timer = millis_or_none(args, key, *timer)?;
        }
        Ok(Action::SettingsUpdate(SettingsUpdate { if_version: settings.row.version, settings }))
    }

    fn versions(&self, id: u128) -> u64 {
        let view = self.store.view();
        let sale = view.sale(SaleId::new(id)).map(|row| row.row.version);
        let product = view.product(ProductId::new(id)).map(|row| row.row.version);
        sale.or(product).unwrap_or(0)
    }
}

fn date(at_ms: i64) -> Date {
    Date::of(Millis::new(at_ms))
}
