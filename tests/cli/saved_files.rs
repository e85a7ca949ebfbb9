//! Settings, keys and passwords in files as Windows saves them.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use firstcome_secrets::keys::MasterKey;
use serde_json::json;

use crate::support::http::Request;
use crate::support::process::{code, ok, run};
use crate::support::serve::development_node;

/// Encodes text as `>` does in Windows PowerShell: UTF-16 with a byte order mark and CRLF.
fn utf16(text: &str) -> Vec<u8> {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn save(here: &Path, name: &str, bytes: &[u8]) {
    let file = here.join(name);
    std::fs::write(&file, bytes).expect("the file");
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).expect("its mode");
}

#[test]
fn a_config_file_gives_the_same_settings_whatever_its_encoding_line_endings_or_letter_case() {
    let here = tempfile::tempdir().expect("a directory");
    let settings = |bytes: &[u8]| {
        save(here.path(), "c.toml", bytes);
        ok(here.path(), "serve --config c.toml --print-config")
    };
    let clean = "mail.shop_name = \"가게\"\nmail.transport = \"none\"\naccounts.country = \"DE\"\n\
                 log.level = \"warn\"\nstorage.log_cache = \"2MiB\"\nlimits.auth_ip = \"off\"\n";
    let typed = "Mail.Shop_Name = \"가게\"\nMail.Transport = \"None\"\naccounts.country = \"de \"\n\
                 LOG.LEVEL = \" WARN\"\nstorage.log_cache = \"2 mib\"\nlimits.auth_ip = \"Off\"\n";
    let (before, after) = clean.split_once("가게").expect("the name");
    let expected = settings(clean.as_bytes());
    assert!(expected.contains("가게"), "{expected}");
    for bytes in [
        utf16(clean),
        format!("\u{feff}{}", clean.replace('\n', "\r")).into_bytes(),
        [before.as_bytes(), b"\xb0\xa1\xb0\xd4", after.as_bytes()].concat(),
        typed.into(),
    ] {
        assert_eq!(settings(&bytes), expected);
    }
}

#[test]
fn adding_a_key_version_works_on_a_utf16_master_key_file() {
    let here = tempfile::tempdir().expect("a directory");
    let first = MasterKey::generate().expect("a key").to_file_text();
    save(here.path(), "master.key", &utf16(first.trim_end()));
    ok(here.path(), "keys add master.key");
    let both = MasterKey::load(&here.path().join("master.key")).expect("it is readable");
    assert_eq!(both.only(1).expect("the first version").to_file_text(), first);
    assert!(both.only(2).is_some());
}

/// Release 0.1.0 made the byte order mark of a file part of the password.
#[test]
fn a_password_that_was_set_with_a_byte_order_mark_still_opens_its_account() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, address) = development_node(here.path());
    let token = ok(here.path(), "token --role admin");
    let admin = json!({
        "email": "ann@example.com", "password": "\u{feff}pear tree 42", "name": "Ann",
        "phone": "01012345678",
    });
    let admin = admin.to_string();
    let request = Request::post("/v1/admin/bootstrap", &admin).by(token.trim()).key("first");
    assert_eq!(request.send(&address).expect("a response").status, 201);

    let url = format!("--url=http://{address}");
    let log_in = |text: &str| {
        save(here.path(), "password", text.as_bytes());
        let login = ["login", &url, "--email=ann@example.com", "--password-file=password"];
        code(&run(here.path(), &login))
    };
    assert_eq!(log_in("\u{feff}pear tree 42\r\n"), 0);
    assert_eq!(log_in("\u{feff}pear tree 43\r\n"), 1);
}

#[test]
fn a_csv_import_dry_run_shows_the_column_mapping_and_the_parsed_values() {
    let shop = crate::orders::Shop::start();
    shop.write("krug.csv", b"Artikel;Preis;Menge\nKrug;4,50 EUR;7\n");
    assert!(shop.exits(1, "import products krug.csv").contains("--column"));
    let printed = shop.exits(0, "import products krug.csv --dry-run --column Artikel=name --column Preis=price --column Menge=stock");
    assert!(
        printed.contains("(4.50EUR, 7 in stock, listed)") && printed.contains("Preis=price"),
        "{printed}"
    );
}
