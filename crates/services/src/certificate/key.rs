//! The keys of the certificates that the shop orders or issues.

use rcgen::{CertificateParams, DistinguishedName, KeyPair, PKCS_ECDSA_P256_SHA256};

/// Generates an ECDSA key on the curve P-256.
///
/// A node signs with it in every full TLS handshake, which is a large part of the load when a sale
/// opens. The libraries default to P-384, whose signatures take several times as long.
pub fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

/// Generates a key, and returns it with a certificate signing request for `name` in DER.
pub(crate) fn signing_request(name: &str) -> Result<(KeyPair, Vec<u8>), rcgen::Error> {
    let key = new_key()?;
    let mut params = CertificateParams::new([name.to_owned()])?;
    // Clear the library's placeholder subject, which a certificate authority would treat as a second DNS
    // name.
    params.distinguished_name = DistinguishedName::new();
    let request = params.serialize_request(&key)?.der().to_vec();
    Ok((key, request))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_signing_request_uses_an_ecdsa_p256_key() {
        let (key, _) = signing_request("shop.example").unwrap();
        assert_eq!(key.algorithm(), &PKCS_ECDSA_P256_SHA256);
    }
}
