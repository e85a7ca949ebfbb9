//! What a response discloses about stock.

use firstcome_api_types::stock::*;
use firstcome_domain::SaleId;
use firstcome_domain::sale::{Disclosure, Phase};
use firstcome_domain::stock::{Balances, Pool, PoolId};
use firstcome_domain::value::RowStamp;

fn pool(available: u64, sold: u64) -> Pool {
    let balances = Balances { available, sold, ..Balances::default() };
    Pool { id: PoolId::Sale(SaleId::new(1)), balances, waiting: 0, row: RowStamp::default() }
}

#[test]
fn stock_counts_are_omitted_if_a_sale_hides_its_stock_or_shows_only_a_rough_level() {
    let shown = |disclosure, pool: &Pool| {
        serde_json::to_value(StockBody::sale(pool, disclosure, Some(Phase::Open))).unwrap()
    };
    let exact = shown(Disclosure::Exact, &pool(7, 93));
    assert_eq!((&exact["stocked"], &exact["available"]), (&100.into(), &7.into()));
    for (pool, level) in [
        (pool(0, 100), "none"),
        (pool(10, 0), "low"),
        (pool(11, 0), "plenty"),
        (pool(50, 950), "low"),
        (pool(51, 949), "plenty"),
    ] {
        let bucketed = shown(Disclosure::Bucketed, &pool);
        assert_eq!(bucketed["level"], level);
        assert!(bucketed.get("available").is_none() && bucketed.get("stocked").is_none());
    }
    let hidden = shown(Disclosure::Hidden, &pool(7, 93));
    assert_eq!(hidden["state"], "open");
    assert!(hidden.get("level").is_none() && hidden.get("available").is_none());
}
