//! Random weeks of a clerk who imports overlapping statements, types transfers by hand, reverses them, and
//! cancels and reinstates orders. No money may be recorded twice, or for the wrong order.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use crate::scenario::*;
use crate::transfers::balance::transfer;
use crate::transfers::records::bank_shop;
use crate::transfers::statements::{days_ago, import, number, unpaid_orders};

const BUYERS: usize = 5;
const DAYS: i64 = 5;
const STEPS: usize = 30;

/// Money that has really arrived at the bank.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Credit {
    day: String,
    buyer: usize,
    amount: i64,
    text: String,
}

struct Week {
    shop: Shop,
    random: StdRng,
    /// Each buyer's first order.
    orders: Vec<Value>,
    bank: Vec<Credit>,
    /// How many times imports have recorded each distinct statement line.
    imported: BTreeMap<Credit, usize>,
    /// The outcomes and reasons that imports have reported.
    seen: BTreeSet<String>,
}

impl Week {
    async fn new(seed: u64) -> Self {
        let shop = bank_shop().await;
        let mut random = StdRng::seed_from_u64(seed);
        let orders = unpaid_orders(&shop, &shop.lamp(json!({})).await, BUYERS as u128).await;
        let mut bank = Vec::new();
        for _ in 0..8 {
            let buyer = random.random_range(0..BUYERS);
            let is_named = random.random_bool(0.8);
            let credit = Credit {
                day: days_ago(&shop, random.random_range(1..=DAYS)),
                buyer,
                amount: *[18_000, 18_000, 9_000].choose(&mut random).unwrap(),
                text: if is_named { number(&orders[buyer]) } else { "Lamp" }.to_owned(),
            };
            if random.random_bool(0.2) {
                bank.push(credit.clone());
            }
            bank.push(credit);
        }
        Self { shop, random, orders, bank, imported: BTreeMap::new(), seen: BTreeSet::new() }
    }

    /// Returns a buyer's first order and those that have reinstated it.
    async fn purchase(&self, buyer: usize) -> Vec<Value> {
        let mut orders = Vec::new();
        let mut next = self.orders[buyer]["id"].as_str().map(str::to_owned);
        while let Some(id) = next {
            let order = self.shop.get(&format!("{ORDERS}/{id}")).await;
            next = order["reinstated_as"].as_str().map(str::to_owned);
            orders.push(order);
        }
        orders
    }

    async fn latest_order(&self, buyer: usize) -> Value {
        self.purchase(buyer).await.pop().unwrap()
    }

    /// Returns how many transfers of this amount the buyer has sent, less those that the shop has recorded.
    async fn unrecorded(&self, buyer: usize, amount: i64) -> i64 {
        let sent = self.bank.iter().filter(|it| it.buyer == buyer && it.amount == amount).count();
        let mut left = i64::try_from(sent).unwrap();
        for order in self.purchase(buyer).await {
            for transfer in order["payment"]["transfers"].as_array().into_iter().flatten() {
                if transfer["status"] == "received" && transfer["amount"]["amount"] == amount {
                    left -= 1;
                }
            }
        }
        left
    }

    async fn step(&mut self) {
        let credit = self.bank.choose(&mut self.random).unwrap().clone();
        let order = self.latest_order(credit.buyer).await;
        let (step, body) = match self.random.random_range(0..12) {
            0..5 => return self.import_some_days().await,
            5 if self.unrecorded(credit.buyer, credit.amount).await > 0 => {
                transfer(&self.shop, &order, json!({ "amount": credit.amount })).await;
                return;
            }
            5 | 6 => ("/transfer-reversals", json!({ "number": self.random.random_range(1..3) })),
            7 => ("/cancellations", json!({})),
            8 if order["status"] == "payment_pending" => {
                advance(&self.shop.site, 5 * DAY).await;
                return has_status(&self.shop, &order, "expired").await;
            }
            _ => ("/reinstatements", json!({})),
        };
        // The rules refuse the steps that do not fit the order.
        assert!(self.shop.act(ORDERS, &order, step, body).await.status < 500);
    }

    /// Picks a random statement line, and returns the query parameter that assigns it to its
    /// buyer's order. The simulated clerk checks whether the money is already recorded only if the
    /// dry run warns of a transfer of the same amount.
    async fn assignment(&mut self, credits: &[Credit], file: &str) -> String {
        let at = self.random.random_range(0..credits.len());
        let Credit { buyer, amount, .. } = credits[at];
        let purpose = *["", ":reinstate", ":pay_back"].choose(&mut self.random).unwrap();
        let assignment = format!("assign={}:{}{purpose}", at + 2, number(&self.orders[buyer]));
        let checked = import(&self.shop, &format!("dry_run=true&{assignment}"), file).await.is(200);
        let is_warned = checked["lines"][at]["reason"] == "same_amount";
        if is_warned && self.unrecorded(buyer, amount).await > 0 {
            return assignment + ":repeat";
        }
        assignment
    }

    async fn import_some_days(&mut self) {
        let mut ends = [(); 2].map(|()| self.bank.choose(&mut self.random).unwrap().day.clone());
        ends.sort();
        let mut credits = self.bank.clone();
        credits.retain(|credit| (&ends[0]..=&ends[1]).contains(&&credit.day));
        credits.sort();
        if self.random.random() {
            credits.reverse();
        }
        let mut file = String::from("date,payer,text,amount\n");
        for Credit { day, buyer, amount, text } in &credits {
            writeln!(file, "{day},Buyer {buyer},{text},{amount}").unwrap();
        }
        let query = if self.random.random() {
            self.assignment(&credits, &file).await
        } else {
            String::new()
        };
        let report = import(&self.shop, &query, file).await.is(200);
        self.check_report(&credits, &report).await;
    }

    async fn check_report(&mut self, credits: &[Credit], report: &Value) {
        let lines: Vec<_> = credits.iter().zip(report["lines"].as_array().unwrap()).collect();
        for credit in credits {
            let known = lines.iter().filter(|it| it.0 == credit && it.1["outcome"] == "known");
            assert_eq!(known.count(), self.imported.get(credit).copied().unwrap_or(0), "{report}");
        }
        for (credit, line) in lines {
            let outcome = line["reason"].as_str().or(line["outcome"].as_str()).unwrap();
            self.seen.insert(outcome.to_owned());
            if outcome == "recorded" {
                *self.imported.entry(credit.clone()).or_default() += 1;
                let purchase = self.purchase(credit.buyer).await;
                assert!(purchase.iter().any(|order| order["id"] == line["order"]["id"]), "{line}");
                if purchase.len() > 1 {
                    self.seen.insert("reinstated".to_owned());
                }
            }
        }
    }
}

#[tokio::test]
async fn random_bank_statement_imports_never_record_money_twice_or_for_the_wrong_order() {
    let mut seen = BTreeSet::new();
    for seed in 0..12 {
        let mut week = Week::new(seed).await;
        for step in 0..STEPS {
            week.step().await;
            for buyer in 0..BUYERS {
                for amount in [9_000, 18_000] {
                    let left = week.unrecorded(buyer, amount).await;
                    assert!(
                        left >= 0,
                        "seed {seed}, step {step}: {:?}",
                        week.purchase(buyer).await
                    );
                }
            }
        }
        seen.extend(week.seen);
    }
    for outcome in ["recorded", "known", "same_amount", "other_line", "ended", "paid", "reinstated"]
    {
        assert!(seen.contains(outcome), "no history has a line that is {outcome}");
    }
}
