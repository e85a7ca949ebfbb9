//! `firstcome image ...`: pictures of products, and the shop's logo.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use clap::Subcommand;
use firstcome_api_types::file::ImageFile;
use firstcome_api_types::image::{ImageBody, ListedImageBody};
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_domain::Role;
use firstcome_domain::image::IMAGE_BYTES_MAX;
use firstcome_input::format::not_a_picture;
use firstcome_terminal::client::{Client, Paging, Remote, Response, page_table, print, show};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{Format, cells};
use firstcome_terminal::parse;
use serde_json::Value;

/// The timeout for an upload, which matches the node's own time limit.
const UPLOAD_TIME: Duration = Duration::from_secs(90);

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome image upload front.jpg side.jpg         prints the id of each
  firstcome image list
  firstcome image remove img_...                    unless a product or the shop shows it

A picture is a JPEG, PNG or WebP file of at most 2 MiB. Anyone who has its id can see it.
The same file always gets the same id, so an upload can be repeated.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Upload pictures, one after the other. Their metadata is removed.
    Upload {
        /// JPEG, PNG or WebP files.
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
    /// List the pictures, newest first.
    List(Paging),
    /// Remove a picture that is not in use.
    Remove {
        /// Picture id (img_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?;
    match args.verb {
        Verb::Upload { files } => {
            let client = client.with_min_timeout(UPLOAD_TIME);
            for file in files {
                let line = |image: &ImageBody| format!("{}  {}\n", image.id, file.display());
                let response = send(&client, &file).await?;
                let exit = print(&response, format, line).with_context(|| failed(&file))?;
                if exit != Exit::Done {
                    return Ok(exit);
                }
            }
            Ok(Exit::Done)
        }
        Verb::List(paging) => {
            show(&client, op::list_images().page(paging.limit, paging.cursor), format, list).await
        }
        Verb::Remove { id } => {
            let done = |_: &Value| format!("{id} is removed\n");
            show(&client, op::remove_image(&id), format, done).await
        }
    }
}

/// Uploads an image file. If the node refuses it, the error names the file.
pub(super) async fn upload(client: &Client, file: &Path) -> anyhow::Result<ImageBody> {
    let response = send(client, file).await?;
    response.parse_success()?.ok_or_else(|| response.refusal()).with_context(|| failed(file))
}

async fn send(client: &Client, file: &Path) -> anyhow::Result<Response> {
    let bytes = crate::file::read(file, IMAGE_BYTES_MAX).map_err(|mut error| {
        if let Some(too_large) = error.downcast_mut::<ExitError>() {
            let mut head = [0; 64];
            drop(File::open(file).and_then(|mut file| file.read_exact(&mut head)));
            let advice =
                "a picture may have at most 2 MiB; scale it down, or upload it in the console";
            too_large.message.push_str("\n  ");
            too_large.message.push_str(not_a_picture(&head).as_deref().unwrap_or(advice));
        }
        error
    })?;
    client.send(op::upload_image(&ImageFile(bytes.into()))).await.with_context(|| failed(file))
}

fn failed(file: &Path) -> String {
    format!("cannot upload {}", file.display())
}

fn list(page: &List<ListedImageBody>) -> String {
    page_table(page, &["ID", "TYPE", "PIXELS", "BYTES", "IN USE", "UPLOADED"], |it| {
        let ImageBody { id, content_type, width, height, bytes, created_at, .. } = &it.image;
        cells![id, content_type, format!("{width}x{height}"), bytes, it.in_use, created_at]
    })
}
