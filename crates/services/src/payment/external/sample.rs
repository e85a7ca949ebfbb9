//! Builds the sample order for testing a sale's checkout in the seller's external shop.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::order::row::ShippingFee;
use firstcome_domain::product::Product;
use firstcome_domain::sale::Sale;
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::value::Money;
use firstcome_domain::{RowSource, SaleId, View as _};

use super::driver::{Cart, CartLine, SampleSale};
use crate::payment::gateway::Buyer;

impl SampleSale {
    /// Builds a sample order with one unit of each variant of a sale. It ships to the seller's own
    /// country if that is served, or else to the first country that the shipping rules name.
    /// Returns `None` if there is no such sale. `makes_order` asks the checkout test to place a
    /// real test order in the external shop, and is ignored if the total is zero.
    pub fn of(rows: &dyn RowSource, id: SaleId, makes_order: bool) -> Option<Self> {
        let sale = rows.get::<Sale>(id)?;
        let shop = rows.shop();
        let profile = &shop.profile;
        let currency = sale.price.currency;
        let named = profile.shipping.iter().flat_map(|it| it.countries.iter().flatten().copied());
        let served = profile.country.filter(|it| profile.shipping_rule(*it).is_some());
        let country = served.into_iter().chain(named).next().or(profile.country);
        let parcel_tax = country.and_then(|it| profile.shipping_tax_of(it));
        let mut lines = Vec::new();
        let mut units = Vec::new();
        let mut has_parcel = false;
        for id in sale.sales_with_stock() {
            let variant = rows.get::<Sale>(id)?;
            let product = rows.get::<Product>(variant.product)?;
            let is_shipped = !product.no_shipping;
            let own_tax = product.extra.tax_basis_points.or(profile.tax_basis_points);
            let tax = if is_shipped { parcel_tax.or(own_tax) } else { own_tax };
            lines.push(CartLine {
                sku: product.extra.sku.clone().unwrap_or_default(),
                quantity: 1,
                unit_price: variant.price.amount,
                tax_basis_points: tax.unwrap_or(0),
            });
            let pool = rows.get::<Pool>(PoolId::Sale(id));
            units.push(pool.map_or(0, |it| it.balances.available + it.balances.held));
            has_parcel |= is_shipped;
        }
        let fee = ShippingFee::of(profile, country, Money { amount: sale.price.amount, currency });
        let shipping = if has_parcel { fee.unwrap_or_default() } else { ShippingFee::default() };
        let destination = if has_parcel { country } else { None };
        let address = destination.map(|country| DeliveryAddress {
            recipient: "firstcome test".to_owned(),
            country: Some(country.as_str().to_owned()),
            phone: String::new(),
            line1: String::new(),
            label: None,
            postcode: None,
            region: None,
            city: None,
            line2: None,
        });
        let number = format!("TEST{:06}", rand::random_range(0..1_000_000));
        let cart = Cart { number, currency, lines, shipping };
        let settings = rows.get::<SettingsExtra>(());
        let settings = settings.unwrap_or_default();
        Some(Self {
            // Skip the test order if the total is zero, because free orders are never sent to the
            // external shop for payment.
            makes_order: makes_order && cart.total() > 0,
            cart,
            units,
            buyer: Buyer { address, ..Buyer::default() },
            adds_tax: settings.adds_external_tax,
            holds_for_transfers: settings.transfer_ms(rows.level()).is_some(),
        })
    }
}
