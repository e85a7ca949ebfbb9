//! Tests of pagination: pages have no gaps or duplicates, whether rows are in memory or on disk.

use std::sync::Arc;

use firstcome_domain::journal::{Journal, LedgerRow};
use firstcome_domain::order::{Order, Status};
use firstcome_domain::product::Product;
use firstcome_domain::sale::Sale;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Millis, Revision};
use firstcome_domain::wishlist::WishlistItem;
use firstcome_storage::State;
use firstcome_storage::query::{Cursor, Direction, OrderFilter, Page, ReadView};

use crate::apply::Store;
use crate::shop::{
    Stream, buy, committed, create_product, create_sale, customer, discontinue, order, product,
    restock, sale, save_address, wish,
};

/// A store whose rows are in the file, in memory, or both.
fn filled(checkpoint_every: usize) -> Store {
    let mut stream = Stream::new(24);
    let store = Store::new();
    for step in 1..=500 {
        store.apply(&stream.entry());
        if step % checkpoint_every == 0 {
            store.state.checkpoint().unwrap();
        }
    }
    store
}

fn orders_by_pages(
    state: &State,
    filter: OrderFilter,
    direction: Direction,
    limit: usize,
) -> Vec<Arc<Order>> {
    let mut found = Vec::new();
    let mut after = None;
    loop {
        let page = state.read(|view| view.orders(filter, direction, after, limit)).unwrap();
        assert!(page.items.len() <= limit);
        found.extend(page.items);
        after = page.next;
        if after.is_none() {
            return found;
        }
    }
}

/// Filters of every kind; `all` has the newest order first.
fn filters(all: &[Arc<Order>]) -> Vec<OrderFilter> {
    let some = |filter: OrderFilter| filter;
    let mut filters = vec![OrderFilter::default()];
    for status in Status::ALL {
        filters.push(some(OrderFilter { status: Some(status), ..Default::default() }));
    }
    for n in 0..5 {
        let customer = Some(customer(n));
        let pool = Some(PoolId::Sale(sale(n)));
        let product = Some(product(n));
        filters.push(OrderFilter { customer, ..Default::default() });
        filters.push(OrderFilter { pool, ..Default::default() });
        filters.push(OrderFilter { product, ..Default::default() });
        let status = Some(Status::Canceled);
        filters.push(OrderFilter { pool, status, ..Default::default() });
        filters.push(OrderFilter { customer, product, status, ..Default::default() });
    }
    let older = &all[all.len() * 3 / 4];
    let newer = &all[all.len() / 4];
    let ticket_after = Some(older.ticket.revision);
    let placed_after = Some(older.ticket.now);
    let placed_before = Some(newer.ticket.now);
    for pool in [None, Some(PoolId::Sale(sale(1)))] {
        filters.push(OrderFilter { pool, ticket_after, ..Default::default() });
        filters.push(OrderFilter { pool, placed_after, placed_before, ..Default::default() });
    }
    filters
}

fn matches(filter: &OrderFilter, order: &Order) -> bool {
    filter.customer.is_none_or(|id| order.customer == id)
        && filter.status.is_none_or(|status| order.status == status)
        && filter.pool.is_none_or(|pool| order.lines.iter().any(|line| line.pool == pool))
        && filter.product.is_none_or(|id| order.lines.iter().any(|line| line.product == id))
        && filter.ticket_after.is_none_or(|ticket| order.ticket.revision > ticket)
        && filter.placed_after.is_none_or(|at| order.ticket.now > at)
        && filter.placed_before.is_none_or(|at| order.ticket.now < at)
}

#[test]
fn order_lists_equal_a_filtered_full_scan_whether_rows_are_in_memory_or_on_disk() {
    for checkpoint_every in [1000, 500, 60, 7] {
        let store = filled(checkpoint_every);
        let all =
            orders_by_pages(&store.state, OrderFilter::default(), Direction::Descending, 1000);
        assert!(all.len() > 50, "too few orders to mean anything");
        let ticket = |order: &Arc<Order>| order.ticket.revision;
        assert!(all.is_sorted_by(|a, b| ticket(a) > ticket(b)), "the newest ticket first");
        assert!(!all.is_sorted_by(|a, b| a.id > b.id), "the ids would do as well");
        let mut matched = 0;
        for filter in filters(&all) {
            let mut expected: Vec<_> =
                all.iter().filter(|order| matches(&filter, order)).cloned().collect();
            matched += expected.len();
            for direction in [Direction::Descending, Direction::Ascending] {
                for limit in [1, 3, 100] {
                    let found = orders_by_pages(&store.state, filter, direction, limit);
                    assert_eq!(found, expected, "{filter:?} {direction:?} by {limit}");
                }
                expected.reverse();
            }
        }
        assert!(matched > all.len() * 3);
    }
}

#[test]
fn paging_through_the_ledger_of_a_pool_returns_exactly_its_movements() {
    for checkpoint_every in [1000, 60] {
        let store = filled(checkpoint_every);
        let all = store.state.read(|view| view.ledger(None, None, 100_000)).unwrap();
        let place = |row: &LedgerRow| (row.key.revision, row.key.offset);
        assert!(all.next.is_none() && all.items.is_sorted_by_key(place));
        for pool in [None, Some(PoolId::Sale(sale(1))), Some(PoolId::Product(product(0)))] {
            let mut found = Vec::new();
            let mut after = None;
            loop {
                let page = store.state.read(|view| view.ledger(pool, after, 3)).unwrap();
                found.extend(page.items);
                after = page.next;
                if after.is_none() {
                    break;
                }
            }
            let wanted = all.items.iter().filter(|row| pool.is_none_or(|id| row.key.pool == id));
            assert!(found.iter().eq(wanted));
            assert!(!found.is_empty());
        }
    }
}

/// Story: most entries of a hot sale are refusals, with a receipt and without movements. The ledger
/// looked through all of them in one call.
#[test]
fn a_ledger_page_stops_at_its_scan_limit_when_most_journal_rows_have_no_stock_movements() {
    let store = Store::new();
    let pool = PoolId::Product(product(1));
    store.apply(&committed(1, 0, Some(create_product(1, 2))));
    for n in 2..=2500_u64 {
        // The first two buyers get the units, and the last entry restocks.
        if n == 2500 {
            store.apply(&committed(n, 0, Some(restock(pool))));
        } else {
            store.apply(&committed(n, 0, Some(buy(n.into(), n.into(), pool, 1, Some(n)))));
        }
    }
    assert_eq!(crate::contents::contents(&store.state).count::<Journal>(), 2500);
    let mut found = Vec::new();
    let mut pages = 0;
    let mut after = None;
    loop {
        let page = store.state.read(|view| view.ledger(None, after, 100)).unwrap();
        found.extend(page.items.iter().map(|row| row.key.revision.get()));
        pages += 1;
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    assert_eq!(found, [1, 2, 3, 2500]);
    assert_eq!(pages, 3, "a page looks at a bounded number of rows");
}

#[test]
fn filtered_catalogue_pages_scan_a_bounded_number_of_rows_and_together_return_every_match() {
    let store = Store::new();
    for n in 0..2500_u64 {
        store.apply(&committed(n + 1, 0, Some(create_product(u128::from(n), 1))));
        if n == 1200 {
            store.state.checkpoint().unwrap();
        }
    }
    let rare = |row: &Product| row.id.get().is_multiple_of(500);
    let mut expected = [0, 500, 1000, 1500, 2000];
    for direction in [Direction::Ascending, Direction::Descending] {
        let (found, pages) = by_pages(&store.state, |view, after| {
            view.products(false, None, direction, after, 10, rare)
        });
        let found: Vec<_> = found.iter().map(|row| row.id).collect();
        assert_eq!(found, expected.iter().map(|n| product(*n)).collect::<Vec<_>>());
        assert_eq!(pages, 3, "a page looks at a bounded number of rows");
        expected.reverse();
    }
}

/// Story: with newest first, `placed_before` scanned from the newest order back to the time range,
/// a thousand rows per page. With oldest first, `placed_after` did the same from the oldest order.
#[test]
fn a_time_filter_seeks_to_its_first_order_without_scanning() {
    let store = Store::new();
    let pool = PoolId::Product(product(1));
    store.apply(&committed(1, 0, Some(create_product(1, 10_000))));
    for n in 2..=3500_u64 {
        // Five orders at each instant.
        let now = i64::try_from(n / 5).unwrap();
        store.apply(&committed(n, now, Some(buy(n.into(), n.into(), pool, 1, None))));
        if n == 2000 {
            store.state.checkpoint().unwrap();
        }
    }
    let at = |ms| Some(Millis::new(ms));
    let early = at(20);
    let late = at(680);
    for (filter, direction, first) in [
        (OrderFilter { placed_before: early, ..Default::default() }, Direction::Descending, 99),
        (OrderFilter { placed_after: late, ..Default::default() }, Direction::Ascending, 3405),
        (OrderFilter { placed_after: late, ..Default::default() }, Direction::Descending, 3500),
        (OrderFilter { placed_before: early, ..Default::default() }, Direction::Ascending, 2),
    ] {
        for pool in [None, Some(pool)] {
            let filter = OrderFilter { pool, ..filter };
            let page = store.state.read(|view| view.orders(filter, direction, None, 10)).unwrap();
            let tickets: Vec<_> = page.items.iter().map(|row| row.ticket.revision.get()).collect();
            let expected: Vec<u64> = match direction {
                Direction::Ascending => (first..first + 10).collect(),
                Direction::Descending => (first - 9..=first).rev().collect(),
            };
            assert_eq!(tickets, expected, "{filter:?} {direction:?}");
        }
    }
    let nothing = OrderFilter { placed_after: late, placed_before: early, ..Default::default() };
    for filter in [
        nothing,
        OrderFilter { placed_before: at(0), ..Default::default() },
        OrderFilter { placed_after: at(1_000_000), ..Default::default() },
    ] {
        for direction in [Direction::Ascending, Direction::Descending] {
            let page = store.state.read(|view| view.orders(filter, direction, None, 10)).unwrap();
            assert!(page.items.is_empty() && page.next.is_none(), "{filter:?} {direction:?}");
        }
    }
}

/// Story: a list of the orders of a product opened one scan for each sale the product ever had.
#[test]
fn orders_of_a_product_with_many_sales_are_listed_by_a_paged_scan_of_all_orders() {
    let store = Store::new();
    for n in 1..=2_u64 {
        store.apply(&committed(n, 0, Some(create_product(n.into(), 10_000))));
    }
    let mut revision = 2;
    let mut next = |command| {
        revision += 1;
        store.apply(&committed(revision, 0, Some(command)));
    };
    for n in 0..100 {
        next(create_sale(n, 1, 5, 5));
    }
    // One of these orders is of the product with many sales.
    for n in 1..=2500 {
        let pool = if n == 700 { PoolId::Sale(sale(50)) } else { PoolId::Product(product(2)) };
        next(buy(n, n, pool, 1, None));
    }
    for direction in [Direction::Ascending, Direction::Descending] {
        let filter = OrderFilter { product: Some(product(1)), ..Default::default() };
        let (found, pages) =
            by_pages(&store.state, |view, after| view.orders(filter, direction, after, 10));
        assert_eq!(found.iter().map(|row| row.id).collect::<Vec<_>>(), [order(700)]);
        assert_eq!(pages, 3, "a page looks at a bounded number of rows");
        // The product with few pools is listed from their index.
        let filter = OrderFilter { product: Some(product(2)), ..Default::default() };
        let page = store.state.read(|view| view.orders(filter, direction, None, 999)).unwrap();
        assert_eq!(page.items.len(), 999);
    }
}

/// Every page of a list joined, and how many there were.
pub(crate) fn by_pages<T, I: Copy>(
    state: &State,
    page: impl Fn(&ReadView, Option<Cursor<I>>) -> Page<Arc<T>, Cursor<I>>,
) -> (Vec<Arc<T>>, usize) {
    let mut found = Vec::new();
    let mut after = None;
    let mut pages = 0;
    loop {
        let page = state.read(|view| page(view, after)).unwrap();
        found.extend(page.items);
        pages += 1;
        after = page.next;
        if after.is_none() {
            return (found, pages);
        }
    }
}

#[test]
fn product_and_sale_lists_equal_a_filtered_full_scan_in_creation_order() {
    for checkpoint_every in [1000, 60, 7] {
        let store = filled(checkpoint_every);
        store.apply(&committed(501, 0, Some(discontinue(product(0)))));
        let mut products = Vec::new();
        let mut sales = Vec::new();
        let view = store.state.view().unwrap();
        view.each::<Product>(|row| {
            products.push(row.clone());
            true
        });
        view.each::<Sale>(|row| {
            sales.push(row.clone());
            true
        });
        products.sort_by_key(|row| row.row.created.revision);
        sales.sort_by_key(|row| row.row.created.revision);
        assert!(products.iter().any(|row| row.discontinued), "all products are offered");
        assert!(products.iter().any(|row| !row.discontinued), "no product is offered");
        assert!(sales.iter().any(|row| row.closed) && sales.iter().any(|row| !row.closed));
        for direction in [Direction::Ascending, Direction::Descending] {
            for offered in [false, true] {
                let (found, _) = by_pages(&store.state, |view, after| {
                    view.products(offered, None, direction, after, 2, |_| true)
                });
                let wanted = products.iter().filter(|row| !offered || !row.discontinued);
                assert!(found.iter().map(|row| &**row).eq(wanted), "{offered} {direction:?}");
            }
            for closed in [None, Some(false), Some(true)] {
                let (found, _) = by_pages(&store.state, |view, after| {
                    view.sales(closed, direction, after, 2, |_| true)
                });
                let wanted = sales.iter().filter(|row| closed.is_none_or(|c| row.closed == c));
                assert!(found.iter().map(|row| &**row).eq(wanted), "{closed:?} {direction:?}");
            }
            products.reverse();
            sales.reverse();
        }
    }
}

#[test]
fn listing_the_open_sales_of_a_product_excludes_closed_sales() {
    for checkpoint_every in [1000, 60] {
        let store = filled(checkpoint_every);
        let all = |view: &ReadView| view.sales(None, Direction::Descending, None, 100, |_| true);
        let sales = store.state.read(all).unwrap().items;
        assert!(sales.iter().any(|row| row.closed) && sales.iter().any(|row| !row.closed));
        for n in 0..3 {
            let open = store.state.read(|view| view.open_sales_of(product(n), 100)).unwrap();
            let wanted = sales.iter().filter(|row| row.product == product(n) && !row.closed);
            assert!(open.iter().eq(wanted));
        }
    }
}

/// Story: a request for one page of events decoded up to ten thousand journal rows.
#[test]
fn an_event_page_stops_at_its_scan_limit_when_most_journal_rows_have_no_events() {
    let store = Store::new();
    let pool = PoolId::Product(product(1));
    store.apply(&committed(1, 0, Some(create_product(1, 1))));
    for n in 2..=2500_u64 {
        // The first gets the unit; the others are refused, with a receipt.
        let command =
            if n == 2500 { restock(pool) } else { buy(n.into(), n.into(), pool, 1, Some(n)) };
        store.apply(&committed(n, 0, Some(command)));
    }
    let mut found = Vec::new();
    let mut pages = 0;
    let mut from = Revision::new(0);
    loop {
        let page = store.state.read(|view| view.events(from, 100)).unwrap();
        found.extend(page.items.iter().map(|row| row.stamp.revision.get()));
        pages += 1;
        let Some(next) = page.next else { break };
        from = next;
    }
    assert_eq!(found, [1, 2, 2500]);
    assert_eq!(pages, 3, "a page looks at a bounded number of rows");
}

/// Returns the revision of the oldest event, and the revision up to which events were removed.
fn oldest_event(state: &State) -> (Option<Revision>, Revision) {
    let view = state.view().unwrap();
    let oldest = view.events(Revision::new(0), 1).items.first().map(|row| row.stamp.revision);
    (oldest, view.events_removed_until())
}

#[test]
fn the_event_list_starts_at_the_requested_revision_and_omits_expired_events() {
    let store = filled(60);
    let all = store.state.read(|view| view.events(Revision::new(0), 100_000)).unwrap();
    assert!(all.next.is_none(), "the list is not over");
    let all = all.items;
    assert!(all.len() > 50);
    assert!(all.is_sorted_by_key(|row| row.stamp.revision));
    let middle = all[20].stamp.revision;
    let rest = store.state.read(|view| view.events(middle, 5)).unwrap();
    assert_eq!(rest.items, all[20..25]);
    let (oldest, removed) = oldest_event(&store.state);
    assert_eq!(oldest, all.first().map(|row| row.stamp.revision));
    assert!(Some(removed) < oldest);
    // A month later a tick removes them.
    let mut last_row = Revision::new(0);
    store.state.view().unwrap().each::<Journal>(|row| {
        last_row = row.stamp.revision;
        true
    });
    let month = 40 * 24 * 3_600_000;
    let last = store.state.applied();
    let revision = last.revision.unwrap().get() + 1;
    let tick = committed(revision, last.now.get() + month, Some(crate::shop::tick()));
    store.apply(&tick);
    let (oldest, removed) = oldest_event(&store.state);
    assert_eq!(removed, last_row);
    assert!(oldest.is_none_or(|oldest| oldest > removed));
    store.state.checkpoint().unwrap();
    let store = store.reopened();
    assert_eq!(oldest_event(&store.state), (oldest, removed));
}

#[test]
fn paging_through_a_wishlist_returns_exactly_its_owners_items() {
    for checkpoint_every in [7, 100, 1000] {
        let store = filled(checkpoint_every);
        let mut all = Vec::new();
        let mut keep = |item: &WishlistItem| {
            all.push(*item);
            true
        };
        store.state.read(|view| view.each(&mut keep)).unwrap();
        assert!(all.len() > 3, "{all:?}");
        for who in 0..9 {
            let mut own: Vec<_> =
                all.iter().filter(|item| item.customer == customer(who)).copied().collect();
            own.sort_by_key(|item| item.row.created.revision);
            for direction in [Direction::Ascending, Direction::Descending] {
                for limit in [1, 2, 100] {
                    let mut found = Vec::new();
                    let mut after = None;
                    loop {
                        let read =
                            |view: &ReadView| view.wishlist(customer(who), direction, after, limit);
                        let page = store.state.read(read).unwrap();
                        found.extend(page.items.iter().map(|item| **item));
                        after = page.next;
                        if after.is_none() {
                            break;
                        }
                    }
                    assert_eq!(found, own, "{direction:?} by {limit}");
                }
                own.reverse();
            }
        }
    }
}

/// A full list is one page; its end is known without another request.
#[test]
fn a_wishlist_of_100_items_fits_in_one_page_without_a_next_cursor() {
    let store = Store::new();
    store.apply(&committed(1, 0, Some(create_product(0, 200))));
    for n in 0..100 {
        let revision = 2 + 2 * u64::try_from(n).unwrap();
        store.apply(&committed(revision, 0, Some(create_sale(n, 0, 1, 1))));
        store.apply(&committed(revision + 1, 0, Some(wish(1, PoolId::Sale(sale(n)), 1))));
    }
    let list = |limit| {
        let read = |view: &ReadView| view.wishlist(customer(1), Direction::Descending, None, limit);
        store.state.read(read).unwrap()
    };
    assert_eq!((list(100).items.len(), list(100).next), (100, None));
    assert_eq!((list(99).items.len(), list(99).next.is_some()), (99, true));
}

/// Pages join in both directions, and the end of a full list is known without another request.
#[test]
fn addresses_are_listed_in_the_order_in_which_they_were_saved() {
    let mut store = Store::new();
    for n in 0..20 {
        let revision = 1 + 2 * u64::try_from(n).unwrap();
        // The ids descend, so their order differs from the order of saving.
        store.apply(&committed(revision, 0, Some(save_address(99 - n, 1))));
        store.apply(&committed(revision + 1, 0, Some(save_address(n, 2 + n))));
    }
    for _ in 0..2 {
        for (direction, first) in [(Direction::Ascending, 99), (Direction::Descending, 80)] {
            for limit in [1, 7, 20, 100] {
                let mut found = Vec::new();
                let mut after = None;
                let mut pages = 0;
                loop {
                    let read =
                        |view: &ReadView| view.addresses(customer(1), direction, after, limit);
                    let page = store.state.read(read).unwrap();
                    found.extend(page.items.iter().map(|address| address.id.get()));
                    pages += 1;
                    after = page.next;
                    if after.is_none() {
                        break;
                    }
                }
                assert_eq!((found.len(), pages), (20, 20_usize.div_ceil(limit)));
                let saved: Vec<u128> = (80..=99).rev().collect();
                let ordered = if first == 99 { saved } else { (80..=99).collect() };
                assert_eq!(found, ordered, "{direction:?} by {limit}");
            }
        }
        store.state.checkpoint().unwrap();
        store = store.reopened();
    }
}
