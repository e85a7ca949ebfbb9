//! Creates a cluster's private certificate authority, stored as `ca.pem` and `ca.key` in a directory,
//! and issues certificates with it.

use std::fs::{DirBuilder, File, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use firstcome_input::secret;
use firstcome_raft::NodeCertificate;
use firstcome_services::certificate::{API_NAME, certificate_validity, new_key};
use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use time::{Duration, OffsetDateTime};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;

use crate::exit::{Exit, ExitError};
use crate::output_file::{folder_of, replaceable};
use crate::rfc3339;

/// How far a certificate's start of validity is backdated, so that a node with a wrong clock can still
/// connect and be warned about its clock.
const BACKDATED: Duration = Duration::DAY;

/// Whom a certificate is for.
#[derive(Clone, Copy)]
pub enum Holder<'a> {
    /// One node. If `hosts` is not empty, the certificate also covers its REST API under those names.
    Node {
        id: u64,
        hosts: &'a [String],
    },
    /// One certificate for all nodes that covers only the REST API, under these host names.
    Api(&'a [String]),
    Client(&'a str),
}

/// The files of a certificate.
pub struct Issued {
    pub cert: PathBuf,
    pub key: PathBuf,
    pub expires_at: String,
}

/// Creates a self-signed certificate authority as `ca.pem` and `ca.key` in `dir`, which is created
/// if needed. Fails if either file already exists.
pub fn init(dir: &Path, days: u16) -> anyhow::Result<Issued> {
    if dir.join("ca.key").exists() || dir.join("ca.pem").exists() {
        let message = format!(
            "{} already has an authority, which was not overwritten; choose another --dir",
            dir.display()
        );
        return Err(ExitError::new(Exit::Refused, message).into());
    }
    let made = DirBuilder::new().recursive(true).mode(0o700).create(dir);
    made.with_context(|| format!("cannot create {}", dir.display()))?;
    let key = new_key()?;
    let mut params = params(&name_of(&key), Vec::new(), days)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    save(dir, "ca", &params.self_signed(&key)?, &key, params.not_after)
}

/// Issues a certificate and key for `holder` from the authority in `dir`, replacing earlier files.
/// The certificate expires no later than the authority. A node or API certificate also covers the
/// hosts of earlier ones, which are saved in a `.hosts` file.
pub fn issue(dir: &Path, holder: Holder<'_>, days: u16) -> anyhow::Result<Issued> {
    let (issuer, end) = open(dir).map_err(|why| {
        let dir = dir.display();
        ExitError::config(format!(
            "no usable authority in {dir}: {why:#}; `firstcome certs init` makes one"
        ))
    })?;
    let (name, names, usages) = match holder {
        Holder::Node { id, hosts } => {
            let hosts = merge_hosts(&dir.join(format!("node-{id}.hosts")), hosts)?;
            let names = [&NodeCertificate::names(id), hosts.as_slice()].concat();
            (format!("node-{id}"), names, vec![ServerAuth, ClientAuth])
        }
        Holder::Api(hosts) => {
            let mut names = merge_hosts(&dir.join("api.hosts"), hosts)?;
            names.push(API_NAME.to_owned());
            ("api".to_owned(), names, vec![ServerAuth])
        }
        Holder::Client(name) => (format!("client-{name}"), Vec::new(), vec![ClientAuth]),
    };
    let mut params = params(&name, names, days)?;
    params.not_after = params.not_after.min(end);
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = usages;
    params.use_authority_key_identifier_extension = true;
    let key = new_key()?;
    save(dir, &name, &params.signed_by(&key, &issuer)?, &key, params.not_after)
}

/// Adds `hosts` to the list in `file`, and returns the whole list, so that a reissued certificate
/// still covers all earlier hosts.
fn merge_hosts(file: &Path, hosts: &[String]) -> anyhow::Result<Vec<String>> {
    let mut all: Vec<String> = match secret::read_file(file) {
        Ok(text) => secret::lines(&text).filter(|it| !it.is_empty()).map(str::to_owned).collect(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return Err(error).with_context(|| format!("cannot read {}", file.display())),
    };
    let known = all.len();
    for host in hosts {
        if !all.contains(host) {
            all.push(host.clone());
        }
    }
    if all.len() > known {
        let written = std::fs::write(file, all.join("\n") + "\n");
        written.with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(all)
}

/// Loads the certificate authority from `ca.key` and `ca.pem` in `dir`, with its expiry time. Fails
/// if it has expired. `ca.pem` may hold other authorities too.
fn open(dir: &Path) -> anyhow::Result<(Issuer<'static, KeyPair>, OffsetDateTime)> {
    let key = secret::read_pem(&dir.join("ca.key")).context("cannot read ca.key")?;
    let key = KeyPair::from_pem(&key).context("cannot read ca.key")?;
    let name = name_of(&key);
    let text = secret::read_pem(&dir.join("ca.pem")).context("cannot read ca.pem")?;
    let all = CertificateDer::pem_slice_iter(text.as_bytes());
    let own = all.flatten().find(|der| der.windows(name.len()).any(|part| part == name.as_bytes()));
    let validity = own.and_then(|der| certificate_validity(&der));
    let end =
        validity.context("ca.pem and ca.key were not made together by firstcome")?.end().get();
    anyhow::ensure!(end > rfc3339::now_ms(), "it expired at {}", rfc3339::format(end));
    let issuer = Issuer::new(params(&name, Vec::new(), 0)?, key);
    Ok((issuer, OffsetDateTime::from_unix_timestamp(end / 1000)?))
}

/// Derives a certificate authority's name from its public key, so that names are unique.
fn name_of(key: &KeyPair) -> String {
    let tail = key.public_key_raw().rchunks(8).next().unwrap_or_default();
    format!("firstcome CA {}", hex::encode(tail))
}

fn params(name: &str, names: Vec<String>, days: u16) -> Result<CertificateParams, ExitError> {
    let unusable =
        |why| ExitError::config(format!("a host of {name} is no name or address: {why}"));
    let mut params = CertificateParams::new(names).map_err(unusable)?;
    let now = OffsetDateTime::now_utc();
    params.distinguished_name.push(DnType::CommonName, name);
    (params.not_before, params.not_after) = (now - BACKDATED, now + Duration::DAY * days);
    Ok(params)
}

/// Writes a certificate and its key to `NAME.pem` and `NAME.key` in `dir`. Both files are complete
/// before either is replaced, so a full disk leaves the old pair.
fn save(
    dir: &Path,
    name: &str,
    certificate: &rcgen::Certificate,
    pair: &KeyPair,
    end: OffsetDateTime,
) -> anyhow::Result<Issued> {
    let [cert, key] = ["pem", "key"].map(|ending| dir.join(format!("{name}.{ending}")));
    let draft = |path: &Path, text: String, mode| {
        let target = replaceable(path)?;
        let mut builder = tempfile::Builder::new();
        let mut file =
            builder.permissions(Permissions::from_mode(mode)).tempfile_in(folder_of(&target))?;
        file.write_all(text.as_bytes())?;
        file.as_file().sync_all().map(|()| (file, target))
    };
    let write = || -> io::Result<()> {
        let public = draft(&cert, certificate.pem(), 0o644)?;
        let secret = draft(&key, pair.serialize_pem(), 0o600)?;
        for (file, target) in [secret, public] {
            file.persist(&target)?;
            File::open(folder_of(&target))?.sync_all()?;
        }
        Ok(())
    };
    write().with_context(|| format!("cannot write {} and its key", cert.display()))?;
    Ok(Issued { cert, key, expires_at: rfc3339::format(end.unix_timestamp() * 1000) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_issued_certificate_gets_a_p256_key() {
        let dir = tempfile::tempdir().unwrap();
        init(dir.path(), 9).unwrap();
        issue(dir.path(), Holder::Node { id: 1, hosts: &[] }, 9).unwrap();
        let pem = std::fs::read_to_string(dir.path().join("node-1.key")).unwrap();
        assert_eq!(KeyPair::from_pem(&pem).unwrap().algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
    }

    #[test]
    fn a_renewed_certificate_keeps_its_hosts() {
        let dir = tempfile::tempdir().unwrap();
        init(dir.path(), 9).unwrap();
        let names_shop = |id, hosts: &[String]| {
            let issued = issue(dir.path(), Holder::Node { id, hosts }, 9).unwrap();
            let der = CertificateDer::from_pem_file(issued.cert).unwrap();
            der.windows(12).any(|part| part == b"shop.example")
        };
        assert!(names_shop(1, &["shop.example".to_owned()]));
        assert!(names_shop(1, &[]));
        assert!(!names_shop(2, &[]));
        assert!(names_shop(1, &["other.example".to_owned()]));
        std::fs::write(dir.path().join("node-1.hosts"), "other.example").unwrap();
        assert!(!names_shop(1, &[]));
    }
}
