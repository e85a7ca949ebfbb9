//! The words that responses and metrics use for enum variants.

use firstcome_raft::LinkState;
use firstcome_raft::status::CertificateUsage;
use strum::VariantNames as _;

#[test]
fn each_variant_keeps_its_word() {
    assert_eq!(CertificateUsage::VARIANTS, ["node", "ca", "api", "client_ca", "acme"]);
    assert_eq!(LinkState::VARIANTS, ["up", "no_new_connections", "drops_large_packets", "blocked"]);
}
