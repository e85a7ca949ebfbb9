//! Personal data is encrypted before it gets into a row or a command, because both are copied to
//! every node, snapshot and backup. Every plain text field in them must be listed here with a
//! reason.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Fields with plain text, by folder. Only the country of an address says anything about a customer.
const PLAIN: &[(&str, &str, &str)] = &[
    ("access_code", "batch", "random bits"),
    ("acme", "Waiting", "which addresses of the shop do not answer"),
    ("acme", "directory", "the URL of an authority"),
    ("acme", "name", "the shop's name in DNS"),
    ("acme", "problem", "why the shop got no certificate"),
    ("acme", "thumbprint", "published in every answer to a challenge"),
    ("alarm", "cause", "what is wrong with a node: addresses of hosts, paths, ids and codes"),
    ("alarm", "name", "the name of an alarm"),
    ("alarm", "node", "the name of a node"),
    ("alarm", "page", "a page of the manual"),
    ("alarm", "remedy", "a sentence of ours"),
    ("api_key", "name", "what staff call a key"),
    ("audit", "action", "the name of a command"),
    ("audit", "name", "the name of a node"),
    ("audit", "orders", "filters of a list: ids, statuses and times"),
    ("audit", "target", "an id, or a word of ours"),
    ("cluster", "release", "a version of this program"),
    ("draw", "beacon_signature", "published by the beacon"),
    ("draw", "proof", "published with the draw"),
    ("draw", "public_key", "that of the beacon"),
    ("effect", "Withdrawn", "a position"),
    ("effect", "code", "one of our codes"),
    ("effect", "last_code", "one of our codes"),
    ("field", "cause", "one of our codes"),
    ("field", "code", "one of our codes"),
    ("field", "pointer", "names a field of a request"),
    ("image", "ChunkBytes", "part of a picture of the shop"),
    ("image", "chunks", "numbers and sizes"),
    ("invitation", "address", "that of a node"),
    ("journal", "OutcomeBytes", "an encoded outcome, whose own fields are in this list"),
    ("journal", "carrier", "names a company"),
    ("journal", "code", "one of our codes"),
    ("journal", "note", "why staff moved stock"),
    ("mailing", "CalledOff", "why staff called a sale off"),
    ("mailing", "subject", "what staff tell all people of a sale or product"),
    ("mailing", "text", "what staff tell all people of a sale or product"),
    ("order", "carrier", "names a company"),
    ("order", "name", "the name of a product"),
    ("order", "note", "what staff note about the goods, in the `next` build"),
    ("order", "sku", "names a product"),
    ("outcome", "Noted", "an id, or a word of ours"),
    ("outcome", "batch", "random bits"),
    ("outcome", "code", "one of our codes"),
    ("outcome", "number", "names an order in the other shop"),
    ("outcome", "pointer", "the name of a field"),
    ("payment", "code", "a code of the provider"),
    ("payment", "failure_code", "a code of the provider"),
    ("payment", "last_code", "a code of the provider"),
    ("payment", "number", "names an order in the other shop"),
    ("payment", "provider_ref", "names a payment"),
    ("payment", "reference", "names a payment"),
    ("payment", "shop", "the host of the other shop"),
    ("payment", "subject", "one of our codes"),
    ("product", "alt", "public"),
    ("product", "description", "public"),
    ("product", "image_url", "public"),
    ("product", "name", "public"),
    ("product", "sku", "public"),
    ("reconciliation", "provider_ref", "names a payment"),
    ("sale", "note", "why staff moved stock"),
    ("restore", "provider_ref", "names a payment"),
    ("restore", "reason", "what the bucket has: revisions, in a sentence of ours"),
    ("sale", "reason", "why staff called it off"),
    ("sale", "title", "public"),
    ("shop", "accent_color", "public"),
    ("shop", "address", "the seller's, and public"),
    ("shop", "background_color", "public"),
    ("shop", "color_scheme", "public"),
    ("shop", "corners", "public"),
    ("shop", "delivery_time", "public"),
    ("shop", "pickup_instructions", "public"),
    ("shop", "instructions", "former pick-up instructions, which were public"),
    ("sale", "pickup_instructions", "public"),
    ("order", "pickup_instructions", "a copy of public text"),
    ("shop", "email", "the seller's, and public"),
    ("shop", "footer_links", "public"),
    ("shop", "header_links", "public"),
    ("shop", "intro", "public"),
    ("shop", "languages", "public"),
    ("shop", "legal_name", "the seller's, and public"),
    ("shop", "name", "public"),
    ("shop", "payment_instructions", "public"),
    ("shop", "phone", "the seller's, and public"),
    ("shop", "privacy", "public"),
    ("shop", "registration", "the seller's, and public"),
    ("shop", "returns", "public"),
    ("shop", "terms", "public"),
    ("shop", "text", "public"),
    ("shop", "time_zone", "public"),
    ("shop", "typeface", "public"),
    ("shop", "url", "public"),
    ("shop", "zone", "public"),
    ("shop_name", "Waiting", "which addresses of the shop do not answer"),
    ("shop_name", "address", "that of a host"),
    ("shop_name", "addresses", "those of hosts"),
    ("shop_name", "default_url", "the address of the shop"),
    ("shop_name", "name", "a name of the shop in DNS"),
    ("shop_name", "problem", "why a name is not reached, or got no certificate"),
    ("stock", "note", "why staff moved stock"),
    ("webhook", "code", "one of our codes"),
    ("webhook", "events", "names of events"),
    ("webhook", "url", "where the shop's own server is"),
    ("wishlist", "name", "the name of a product"),
    ("kernel", "CountryCode", "two letters that decide the shipping fee; erasure removes them"),
    ("kernel", "Currency", "three letters"),
    ("kernel", "Sealed", "this is what sealed values are"),
];

/// Types that can hold any text.
const TEXT: [&str; 6] = ["String", "str", "char", "u8", "OsString", "PathBuf"];

/// The fields of all types with `#[derive(Serialize)]` or in `optional_fields!` that can hold any text.
fn plain_fields(code: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut is_stored = false;
    let mut is_inside = false;
    for line in code.lines() {
        let text = line.split("//").next().unwrap().trim_matches(' ');
        if line.starts_with("#[derive(") {
            is_stored = text.contains("Serialize");
        }
        if line == "optional_fields! {" {
            (is_stored, is_inside) = (true, true);
        }
        let is_head = ["pub struct ", "struct ", "pub enum ", "enum ", "pub(crate) struct "]
            .iter()
            .any(|head| line.starts_with(head));
        is_inside = is_stored && (is_inside || is_head);
        if !is_inside {
            continue;
        }
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        let is_hash = |text: &str| text.contains("[u8; 32]") || text.contains(": u8");
        if !is_hash(text) && words.clone().any(|word| TEXT.contains(&word)) {
            let mut words = words.filter(|it| !["", "pub", "crate", "struct"].contains(it));
            found.push(words.next().unwrap().to_owned());
        }
        if line.starts_with('}') || (is_head && text.ends_with(';')) {
            (is_stored, is_inside) = (false, false);
        }
    }
    found
}

fn collect(directory: &Path, found: &mut BTreeSet<(String, String)>) {
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        if path.is_dir() && !["level1", "next"].contains(&name.as_str()) {
            collect(&path, found);
        } else if path.is_file() {
            let folder = path.parent().unwrap().file_name().unwrap().to_str().unwrap();
            let folder = if folder == "src" { &name } else { folder };
            let fields = plain_fields(&fs::read_to_string(&path).unwrap());
            found.extend(fields.into_iter().map(|field| (folder.to_owned(), field)));
        }
    }
}

#[test]
fn every_stored_text_field_is_encrypted_or_listed_as_not_personal() {
    let mut found = BTreeSet::new();
    collect(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &mut found);
    let known = PLAIN.iter().map(|(folder, field, _)| ((*folder).to_owned(), (*field).to_owned()));
    let known: BTreeSet<_> = known.collect();
    let new: Vec<_> = found.difference(&known).collect();
    assert!(
        new.is_empty(),
        "these fields are stored as plain text: {new:?}. If one can say anything about a person, make \
         it `Sealed`; otherwise add it to `PLAIN` with the reason"
    );
    let gone: Vec<_> = known.difference(&found).collect();
    assert!(gone.is_empty(), "these fields are in `PLAIN` and not in the code: {gone:?}");
}

#[test]
fn the_scan_for_unencrypted_fields_finds_text_in_every_kind_of_serialized_type() {
    let code = "
#[derive(Serialize, Deserialize)]
pub struct Person {
    /// A String.
    pub id: UserId,
    pub hash: [u8; 32],
    pub name: Option<String>,
    pub words: Vec<String>,
    pub photo: Vec<u8>,
}

#[derive(Debug)]
struct InMemory {
    name: String,
}

#[derive(Clone, Serialize)]
pub struct Nick(pub String);

#[derive(Serialize)]
pub enum Contact {
    Mail(String),
    Phone {
        number: String,
    },
}

optional_fields! {
    pub struct PersonExtra {
        pub age: u32,
        pub motto: Option<String>,
    }
}

pub fn greet(name: String) {}
";
    assert_eq!(plain_fields(code), ["name", "words", "photo", "Nick", "Mail", "number", "motto"]);
}
