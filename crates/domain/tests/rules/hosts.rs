//! Tests invitations for new hosts to join the cluster, the TLS certificate's renewal schedule, and
//! how a restore affects both of these and the connections to external services.

use firstcome_domain::acme::{Acme, AcmeCertificate};
use firstcome_domain::command::*;
use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::invitation::Invitations;
use firstcome_domain::restore::RestorePurpose;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Actor, Done, Millis};
use firstcome_testing::samples::host_rows;

use crate::shop::*;

const HOUR: i64 = 60 * MINUTE;

const fn invite(key: u8) -> Action {
    Action::InvitationCreate(InvitationCreate { key: [key; 32] })
}

fn redeem(key: u8, host: u8) -> Action {
    let address = "203.0.113.2:7410".to_owned();
    Action::InvitationRedeem(InvitationRedeem {
        key: [key; 32],
        host: [host; 32],
        address,
        numbers_used: 1,
    })
}

fn acme(shop: &Shop) -> Acme {
    shop.memory.all::<Acme>().next().unwrap().clone()
}

/// Builds the report that a certificate with this validity was issued.
fn issued(begins_at: i64, expires_at: i64) -> Action {
    let begins_at = Millis::new(begins_at);
    let expires_at = Millis::new(expires_at);
    let certificate =
        AcmeCertificate { begins_at, expires_at, ..host_rows().2.certificate.unwrap() };
    Action::AcmeReport(AcmeReport::Issued(certificate))
}

#[test]
fn a_cluster_invitation_admits_only_one_host_and_expires_after_an_hour() {
    let mut shop = Shop::empty();
    let named = |name: &str| Done::Noted(format!("{name} at 203.0.113.2:7410"));
    for key in 1..=3 {
        shop.done(ADMIN, invite(key));
    }
    assert_eq!(shop.code(STAFF, invite(4)), "permission_denied");
    assert_eq!(shop.code(ADMIN, redeem(1, 1)), "permission_denied");
    assert_eq!(shop.code(Actor::Node, redeem(4, 1)), "not_found");
    assert_eq!(shop.done(Actor::Node, redeem(1, 1)), named("n2"));
    // The first host is not a member yet, but its name is already taken.
    assert_eq!(shop.done(Actor::Node, redeem(2, 2)), named("n3"));

    shop.now += HOUR - 1;
    shop.done(ADMIN, invite(1));
    assert_eq!(shop.code(Actor::Node, redeem(1, 9)), "id_in_use");
    assert_eq!(shop.done(Actor::Node, redeem(1, 1)), named("n2"));
    shop.now += 1;
    assert_eq!(shop.code(Actor::Node, redeem(1, 1)), "not_found");
    assert_eq!(shop.code(Actor::Node, redeem(3, 3)), "not_found");
}

#[test]
fn a_revoked_invitation_cannot_be_redeemed_while_other_invitations_stay_valid() {
    let mut shop = Shop::empty();
    let revoke = |key| Action::InvitationRevoke(InvitationRevoke { key: [key; 32] });
    for key in 1..=3 {
        shop.done(ADMIN, invite(key));
    }
    shop.done(Actor::Node, redeem(2, 2));
    assert_eq!(shop.code(STAFF, revoke(1)), "permission_denied");
    assert_eq!(shop.done(ADMIN, revoke(1)), Done::Noted("inv_0101010101010101".to_owned()));
    assert_eq!(shop.code(ADMIN, revoke(1)), "not_found");
    // Revoking a used invitation also stops its host from fetching the master key again.
    shop.done(ADMIN, revoke(2));
    for key in 1..=2 {
        assert_eq!(shop.code(Actor::Node, redeem(key, key)), "not_found");
    }
    shop.done(Actor::Node, redeem(3, 3));
}

#[test]
fn certificate_renewal_starts_at_two_thirds_of_the_lifetime_and_backs_off_after_failures() {
    let mut shop = Shop::empty();
    shop.done(Actor::Node, issued(0, 90 * DAY));
    assert_eq!(acme(&shop).next_at.get(), 60 * DAY);
    shop.now = 60 * DAY;
    for minutes in [15, 30, 60, 120, 240, 360, 360] {
        let failed = AcmeReport::Failed { problem: "no response".into(), drops_account: false };
        shop.done(Actor::Node, Action::AcmeReport(failed));
        assert_eq!(acme(&shop).next_at.get() - shop.now, minutes * MINUTE);
    }
    assert!(acme(&shop).certificate.is_some());
    shop.done(ADMIN, Action::CertificateRenew(CertificateRenew));
    assert_eq!(acme(&shop).next_at.get(), shop.now);

    // Leaders that crash during every certificate order must not exhaust the CA's rate limits.
    for seconds in [20, 40, 80] {
        shop.done(Actor::Node, Action::AcmeReport(AcmeReport::Begun));
        assert_eq!(acme(&shop).next_at.get() - shop.now, seconds * 1000);
    }
    // A clock that is far ahead must not exhaust the CA's rate limits either.
    shop.done(Actor::Node, issued(0, 10 * DAY));
    let row = acme(&shop);
    assert_eq!((row.next_at.get() - shop.now, row.failures, row.problem), (6 * HOUR, 0, None));
}

#[test]
fn dropping_credentials_for_a_restore_always_deletes_cluster_invitations_and_the_acme_account() {
    for keeps_connections in [true, false] {
        let mut shop = Shop::empty();
        let set = |if_version| {
            let service = Service::Stripe;
            let sealed = Sealed(vec![1; 60]);
            Action::ConnectionSet(ConnectionSet {
                service,
                if_version,
                sealed,
                is_new_account: false,
                told: vec![],
            })
        };
        shop.done(ADMIN, set(0));
        assert_eq!(shop.code(ADMIN, set(0)), "version_mismatch");
        shop.done(ADMIN, invite(1));
        let account = host_rows().2.account.unwrap();
        shop.done(Actor::Node, Action::AcmeReport(AcmeReport::Registered(account)));

        shop.done(ADMIN, Action::CredentialsDrop(CredentialsDrop { keeps_connections }));
        assert_eq!(shop.memory.all::<Connection>().count(), usize::from(keeps_connections));
        assert!(shop.memory.all::<Invitations>().all(|it| it.all.is_empty()));
        assert_eq!((acme(&shop).account, acme(&shop).is_paused), (None, !keeps_connections));
    }
}

#[test]
fn reopening_a_restored_shop_resumes_tls_certificate_renewal_unless_it_was_a_test_restore() {
    for (purpose, stays_paused) in
        [(RestorePurpose::Unstated, false), (RestorePurpose::Rehearsal, true)]
    {
        let mut shop = Shop::empty();
        shop.done(Actor::Node, issued(shop.now, shop.now + 90 * 24 * HOUR));
        shop.done(ADMIN, Action::EffectsHold(EffectsHold { source: RestoreSource::Backup }));
        shop.done(ADMIN, Action::CredentialsDrop(CredentialsDrop { keeps_connections: false }));
        shop.done(Actor::Node, Action::RestoreDeclare(RestoreDeclare { purpose }));
        assert!(acme(&shop).is_paused);
        shop.done(ADMIN, Action::EffectsRelease(EffectsRelease { is_forced: false }));
        assert_eq!(acme(&shop).is_paused, stays_paused, "{purpose:?}");
        assert_eq!(shop.memory.all::<RestorePurpose>().count(), 0);
    }
}
