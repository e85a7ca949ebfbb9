//! The client of the REST API: JSON over HTTP/1.1.
//!
//! Requests and responses use the types of `api-types`, so a renamed field fails to compile. A
//! response also keeps its raw JSON, which `--json` and the `show` verbs print in full.
//!
//! - `remote`: the arguments that select the node and the user; `logins`: their defaults
//! - `http`: requests and responses; `problem`: problem documents as error messages
//! - `http::renew`: refreshes an expired access token
//! - `http::proof`: the nodes that a session is valid for; `http::outage`: nodes without a leader
//! - `http::failure`: why a node cannot be reached
//! - `url`: pasted URLs and tokens; `tls`: certificates for https
//! - `intervention`: the warning before a command that could change who wins a draw
//! - `save`: downloads to files
//! - `show`: prints a response; `list`: pagination

mod http;
mod intervention;
mod list;
mod logins;
mod problem;
mod remote;
mod save;
mod show;
mod tls;
mod url;

pub use self::http::{Client, Response};
pub use self::list::{Paging, next_page, page_table};
pub use self::logins::default_urls;
pub use self::remote::{Endpoint, Remote};
pub use self::save::save;
pub use self::show::{print, show};
pub use self::tls::ClientTls;
