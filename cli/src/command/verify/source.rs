//! Loads a draw from a shop, without authentication, or from saved files.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::operation;
use firstcome_api_types::outcome::OutcomeBody;
use firstcome_domain::SaleId;
use firstcome_domain::draw::tree::Hash;
use firstcome_input::{blank, code};
use firstcome_terminal::client::{Client, Remote, Response};
use firstcome_terminal::exit::{Exit, ExitError};

use super::document::Document;
use super::files;
use super::leaves::{LEAVES_MAX, Reader};
use super::outcome::{Missing, Outcome, Reported};

/// The pauses between attempts to download a draw's list of entry hashes, if the list is too short. A
/// cache or a follower may still serve the list from before it became final, so a short list fails
/// verification only after these retries.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];

/// The maximum number of attempts to read a draw's outcome, if its revision changes during the read.
const OUTCOME_ATTEMPTS: usize = 5;

pub(super) enum Source {
    Shop(Box<Client>, SaleId),
    /// Pairs of files: a draw document and its list of leaf hashes.
    Files(Vec<(PathBuf, PathBuf)>),
}

impl Source {
    /// Decides whether `text` names a sale in a shop (a URL or id) or saved files. An existing path
    /// always means files. `leaves` overrides the file of leaf hashes, and is only allowed with a
    /// single document file.
    pub(super) fn of(text: &str, leaves: Option<&Path>, remote: &Remote) -> anyhow::Result<Self> {
        let path = Path::new(text);
        let usage = |message: &str| Err(ExitError::new(Exit::Usage, message).into());
        let address = if path.exists() { None } else { address(text) };
        if leaves.is_some() && (address.is_some() || path.is_dir()) {
            return usage("a file of leaves goes only with the file of a draw document");
        }
        if let Some((shop, sale)) = address {
            // Retry while the shop is busy, because buyers verify a draw right after the opening, when
            // the load is highest.
            let client = remote.anonymous_client(shop)?.with_busy_retries();
            return Ok(Self::Shop(Box::new(client), sale));
        }
        if text.contains("://") {
            return usage("this is not the address of a sale: use https://SHOP/sales/sal_...");
        }
        let with_list = |document: PathBuf| {
            let list =
                leaves.map_or_else(|| document.with_file_name(files::LEAVES), Path::to_owned);
            (document, list)
        };
        Ok(Self::Files(files::document_paths(path)?.into_iter().map(with_list).collect()))
    }

    /// Loads the sale's draw document, or one for each of its variants, from the shop or from
    /// files.
    pub(super) async fn documents(&self) -> anyhow::Result<Vec<Document>> {
        match self {
            Self::Shop(client, sale) => fetch_documents(client, *sale).await,
            Self::Files(pairs) => pairs.iter().map(|(file, _)| files::document(file)).collect(),
        }
    }

    /// Loads the leaf hashes of each draw. The list is empty for a draw whose entries are not
    /// frozen yet.
    pub(super) async fn lists(&self, documents: &[Document]) -> anyhow::Result<Vec<Vec<Hash>>> {
        let mut lists = Vec::new();
        let mut room = LEAVES_MAX;
        for (at, document) in documents.iter().enumerate() {
            let leaves = match self {
                _ if document.root.is_none() => Vec::new(),
                Self::Shop(client, _) => fetch_list(client, document, room).await?,
                Self::Files(pairs) => files::leaves(&pairs[at].1, room)?,
            };
            room -= leaves.len();
            lists.push(leaves);
        }
        Ok(lists)
    }

    /// Loads the published outcome of each draw, or the reason why it is unavailable.
    pub(super) async fn outcomes(&self, documents: &[Document]) -> anyhow::Result<Vec<Reported>> {
        let unread = |why: &str| Err(Missing::Unread(format!("The outcome cannot be read: {why}")));
        let mut outcomes = Vec::new();
        for (at, document) in documents.iter().enumerate() {
            outcomes.push(match self {
                _ if document.randomness.is_none() => absent("It is not drawn."),
                Self::Shop(client, _) => fetch_outcome(client, document)
                    .await
                    .unwrap_or_else(|why| unread(&format!("{why:.300}"))),
                Self::Files(pairs) if files::is_incomplete(&pairs[at].0) => {
                    unread("this copy is incomplete. Save it again from the shop.")
                }
                Self::Files(pairs) => files::outcome(&pairs[at].0, document.entries)?,
            });
        }
        Ok(outcomes)
    }
}

fn absent(why: &str) -> Reported {
    Err(Missing::Absent(why.to_owned()))
}

/// Parses a sale's URL or id into the shop's base URL (`None` for a bare id) and the sale id.
/// Returns `None` if the text is neither.
fn address(text: &str) -> Option<(Option<String>, SaleId)> {
    if let Ok(sale) = code::id(text).parse() {
        return Some((None, sale));
    }
    let url = blank::trim(text).trim_matches(['<', '>', '"']).split(['?', '#']).next()?;
    let (shop, rest) = url.rsplit_once("/sales/")?;
    let sale = code::id(rest.split('/').next()?).parse().ok()?;
    let api = operation::PREFIX.trim_end_matches('/');
    let shop = [&format!("{api}/admin"), api, "/console"]
        .iter()
        .find_map(|it| shop.strip_suffix(it))
        .unwrap_or(shop);
    if shop.contains("://") {
        return Some((Some(shop.to_owned()), sale));
    }
    // Accept a URL without a scheme, as browsers show it. Text starting
    // with a dot or a slash is a file path.
    let is_host = shop.starts_with(char::is_alphanumeric) && shop.split('/').next()?.contains('.');
    is_host.then(|| (Some(format!("https://{shop}")), sale))
}

async fn fetch_documents(client: &Client, sale: SaleId) -> anyhow::Result<Vec<Document>> {
    let response = client.send(op::get_draw(&sale.to_string())).await?;
    if !response.has_code(Code::VariantRequired) {
        return Ok(vec![document_of(response, sale)?]);
    }
    let whole = client.get(op::get_line(&sale.to_string())).await?;
    let variants: Option<Vec<SaleId>> =
        whole.lines.iter().map(|it| it.sale_id.parse().ok()).collect();
    let variants = variants.filter(|variants| !variants.is_empty());
    let mut documents = Vec::new();
    for variant in
        variants.ok_or_else(|| unreadable(sale, "the shop does not name its variants"))?
    {
        let response = client.send(op::get_draw(&variant.to_string())).await?;
        documents.push(document_of(response, variant)?);
    }
    Ok(documents)
}

fn document_of(response: Response, sale: SaleId) -> Result<Document, ExitError> {
    if response.status == http::StatusCode::NOT_FOUND {
        let message = format!("the shop has no sale {sale}, or that sale has no draw");
        return Err(ExitError::new(Exit::Refused, message));
    }
    if !response.status.is_success() {
        return Err(response.refusal());
    }
    let document = Document::read(response.body).map_err(|why| unreadable(sale, &why))?;
    if document.sale == sale {
        Ok(document)
    } else {
        Err(unreadable(sale, &format!("the shop sent that of {}", document.sale)))
    }
}

async fn fetch_list(
    client: &Client,
    document: &Document,
    room: usize,
) -> anyhow::Result<Vec<Hash>> {
    let request = op::download_draw_leaves(&document.sale.to_string());
    let cannot = || format!("cannot read {}{}", client.base(), request.target());
    let mut pauses = RETRY_PAUSES.into_iter();
    loop {
        let mut reader = Reader::new(room);
        client.download(request.clone(), |part| reader.push(part)).await.with_context(cannot)?;
        let leaves = reader.finish().with_context(cannot)?;
        match pauses.next() {
            Some(pause) if leaves.len() < document.entries as usize => {
                tokio::time::sleep(pause).await;
            }
            _ => return Ok(leaves),
        }
    }
}

async fn fetch_outcome(client: &Client, draw: &Document) -> anyhow::Result<Reported> {
    let sale = draw.sale.to_string();
    'attempts: for _ in 0..OUTCOME_ATTEMPTS {
        let response = client.send(op::get_draw_outcome(&sale)).await?;
        if response.status == http::StatusCode::NOT_FOUND {
            return Ok(absent("The shop has published no outcome for this draw."));
        }
        if response.has_code(Code::NotDisclosed) {
            return Ok(absent(
                "The shop hides its stock, and so the outcome, until the sale closes.",
            ));
        }
        let body: OutcomeBody = response.parse_success()?.ok_or_else(|| response.refusal())?;
        let mut places = Vec::new();
        let mut cursor = None;
        loop {
            let request = op::list_draw_places(&sale).query("revision", body.revision);
            let page = client.get(request.filter("cursor", cursor)).await?;
            if page.revision != body.revision {
                continue 'attempts;
            }
            cursor = page.next_cursor.filter(|_| !page.data.is_empty());
            places.extend(page.data);
            if cursor.is_none() || places.len() > draw.entries as usize {
                return Ok(Ok(Outcome { json: response.body, body, places }));
            }
        }
    }
    anyhow::bail!("it kept changing while it was read. Check again when the rush is over.")
}

fn unreadable(sale: SaleId, why: &str) -> ExitError {
    ExitError::new(Exit::Io, format!("cannot read the draw of {sale}: {why:.300}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shop_url_and_sale_id_are_parsed_from_every_form_of_a_sale_url() {
        let sale = SaleId::new(7);
        for (text, shop) in [
            ("https://shop.example/sales/ID?variant=x#top", Some("https://shop.example")),
            (" <http://127.0.0.1:7400/v1/sales/ID/draw>\n", Some("http://127.0.0.1:7400")),
            ("https://shop.example/eu/v1/admin/sales/ID", Some("https://shop.example/eu")),
            ("shop.example/sales/ID/", Some("https://shop.example")),
            ("ID", None),
        ] {
            let found = address(&text.replace("ID", &sale.to_string()));
            assert_eq!(found, Some((shop.map(str::to_owned), sale)), "{text}");
        }
        for text in ["draw.json", "./sales/ID", "saved/sales/ID", "https://shop.example/sales/"] {
            assert_eq!(address(&text.replace("ID", &sale.to_string())), None, "{text}");
        }
    }
}
