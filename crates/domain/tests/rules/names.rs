//! Tests the shop's domain names, how the URL in its profile changes with them, and when a TLS
//! certificate is requested for each name.

use firstcome_domain::acme::{Acme, AcmeCertificate};
use firstcome_domain::command::*;
use firstcome_domain::shop::Profile;
use firstcome_domain::shop_name::ChangeKind::{self, Add, Remove, Use};
use firstcome_domain::shop_name::{ListedName, ShopNames};
use firstcome_domain::{Actor, Millis, View as _};
use firstcome_testing::samples::host_rows;

use crate::shop::*;

const OLD: &str = "shop.example";
const NEW: &str = "new.example";

fn report(shop: &mut Shop, report: NameReport) {
    shop.done(Actor::Node, Action::NameReport(report));
}

fn create(shop: &mut Shop, name: &str) {
    report(shop, NameReport::Created { name: name.into(), has_www: true });
}

/// Returns a shop whose list of domain names was created from `OLD`.
fn listed() -> Shop {
    let mut shop = Shop::empty();
    create(&mut shop, OLD);
    shop
}

fn change(kind: ChangeKind, name: &str) -> Action {
    let default_url = Some(format!("https://{name}"));
    Action::NameChange(NameChange { kind, name: name.into(), default_url })
}

fn row(shop: &Shop) -> ShopNames {
    shop.memory.all::<ShopNames>().next().unwrap().clone()
}

fn names(shop: &Shop) -> Vec<String> {
    row(shop).all.into_iter().map(|it| it.name).collect()
}

fn certificate(name: &str) -> AcmeCertificate {
    let name = name.into();
    let begins_at = Millis::new(0);
    let expires_at = Millis::new(90 * DAY);
    AcmeCertificate { name, begins_at, expires_at, ..host_rows().2.certificate.unwrap() }
}

/// Records a failed certificate order for the first name, and returns the delay before the retry.
fn fail(shop: &mut Shop, cause: FailureCause) -> i64 {
    let step = OrderStep::Failed { problem: "refused".into(), cause };
    report(shop, NameReport::Order { name: OLD.into(), step });
    row(shop).all[0].next_at.get() - shop.now
}

#[test]
fn a_legacy_tls_certificate_is_migrated_into_the_list_of_domain_names_only_once() {
    for (configured, all) in
        [(OLD, vec![OLD, "www.shop.example"]), (NEW, vec![NEW, OLD, "www.new.example"])]
    {
        let mut shop = Shop::empty();
        shop.done(Actor::Node, Action::AcmeReport(AcmeReport::Issued(certificate(OLD))));
        create(&mut shop, configured);
        create(&mut shop, "typo.example");
        assert_eq!(names(&shop), all);
        let row = row(&shop);
        let address = row.address().unwrap();
        assert_eq!(
            (&address.certificate, address.next_at.get()),
            (&Some(certificate(OLD)), 60 * DAY)
        );
        assert!(row.all.iter().all(|it| it.name == OLD || it.next_at.get() == 0));
        assert!(shop.memory.all::<Acme>().all(|it| it.certificate.is_none()));
    }
}

#[test]
fn domain_names_can_be_added_made_primary_and_removed_but_the_primary_cannot_be_removed() {
    assert_eq!(Shop::empty().code(ADMIN, change(Add, NEW)), "invalid_field");
    let mut shop = listed();
    assert_eq!(shop.code(STAFF, change(Add, NEW)), "permission_denied");
    for (kind, name) in
        [(Add, NEW), (Add, NEW), (Use, NEW), (Use, NEW), (Remove, OLD), (Remove, OLD)]
    {
        shop.done(ADMIN, change(kind, name));
    }
    assert_eq!(names(&shop), [NEW, "www.shop.example"]);
    let changes: Vec<_> = row(&shop).changes.iter().map(|it| (it.number, it.kind)).collect();
    assert_eq!(changes, [(1, Add), (2, Use), (3, Remove)]);

    for (kind, name) in
        [(Remove, NEW), (Add, ""), (Add, "A.example"), (Use, "a.example/b"), (Add, "a\r\nb")]
    {
        shop.refused(ADMIN, change(kind, name));
    }
    for number in 3..=10 {
        shop.done(ADMIN, change(Add, &format!("n{number}.example")));
    }
    shop.refused(ADMIN, change(Use, "n11.example"));
    let step = OrderStep::Issued(certificate(OLD));
    shop.refused(Actor::Node, Action::NameReport(NameReport::Order { name: OLD.into(), step }));
}

#[test]
fn the_profile_url_follows_a_domain_change_unless_it_points_to_another_site() {
    for (before, (kind, name), after) in [
        (None, (Use, NEW), Some("https://new.example")),
        (None, (Add, NEW), None),
        (Some("https://Shop.example:8443"), (Use, NEW), Some("https://new.example:8443")),
        (Some("https://www.shop.example/de"), (Use, NEW), Some("https://new.example/de")),
        (
            Some("https://www.shop.example"),
            (Remove, "www.shop.example"),
            Some("https://shop.example"),
        ),
        (Some("https://www.shop.example"), (Add, NEW), Some("https://www.shop.example")),
        (Some("https://shop.example.org"), (Use, NEW), Some("https://shop.example.org")),
    ] {
        let mut shop = listed();
        let profile = Profile { url: before.map(str::to_owned), ..Profile::default() };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
        shop.done(ADMIN, change(kind, name));
        assert_eq!(shop.memory.shop().profile.url.as_deref(), after, "{before:?}");
    }
}

#[test]
fn each_kind_of_certificate_failure_has_its_own_backoff_and_affects_only_its_domain() {
    let mut shop = listed();
    // Connection failures do not increase the backoff for later refusals.
    for _ in 0..20 {
        assert_eq!(fail(&mut shop, FailureCause::NotConnected), 10_000);
    }
    for minutes in [1, 10, 30, 60, 120, 240, 360, 360] {
        assert_eq!(fail(&mut shop, FailureCause::Refused), minutes * MINUTE);
    }
    for (asked, wait) in [(34 * 60 * MINUTE, 34 * 60 * MINUTE), (-1, 10_000), (i64::MAX, 7 * DAY)] {
        assert_eq!(fail(&mut shop, FailureCause::RetryAfter(asked)), wait);
    }
    assert_eq!(row(&shop).all[1], ListedName::new("www.shop.example"));
    shop.done(ADMIN, Action::CertificateRenew(CertificateRenew));
    assert_eq!(row(&shop).all[0].next_at.get(), shop.now);

    report(
        &mut shop,
        NameReport::Order { name: OLD.into(), step: OrderStep::Issued(certificate(OLD)) },
    );
    shop.now = 90 * DAY - 5 * MINUTE;
    let waits = [(); 2].map(|()| fail(&mut shop, FailureCause::NotConnected));
    assert_eq!(waits, [MINUTE, 5 * MINUTE]);
}
