//! The pictures of a product: files to upload, and their alternative texts.

use std::path::PathBuf;

use firstcome_api_types::image::NewProductImage;
use firstcome_api_types::product::ProductImageBody;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::parse;

use crate::command::argument::or_null;
use crate::command::image::upload;

#[derive(clap::Args)]
pub(super) struct Pictures {
    /// Picture to upload (JPEG, PNG or WebP, at most 2 MiB), or the id of one (img_...); may be given up
    /// to 8 times.
    #[arg(long = "image", value_name = "FILE")]
    images: Vec<PathBuf>,
    /// What a picture shows, for people who cannot see it; one for each --image, in the same order.
    #[arg(long = "alt", value_name = "TEXT")]
    alts: Vec<String>,
}

impl Pictures {
    /// Uploads each `--image` file, and returns the product's new list of pictures. An argument
    /// that is a picture's id is not uploaded. Without `--alt`, a picture that is among `current`
    /// keeps its alt text.
    pub(super) async fn upload(
        self,
        client: &Client,
        current: &[ProductImageBody],
    ) -> anyhow::Result<Vec<NewProductImage>> {
        if !self.alts.is_empty() && self.alts.len() != self.images.len() {
            let message = "give one --alt for each --image, or none; --alt '' is no text";
            return Err(ExitError::new(Exit::Usage, message).into());
        }
        let mut alts = self.alts.into_iter();
        let mut pictures = Vec::new();
        for file in &self.images {
            let named = file.to_str().and_then(|it| parse::id(it).ok());
            let named = named.filter(|it| it.parse::<firstcome_domain::ImageId>().is_ok());
            let id = match named {
                Some(id) => id,
                None => upload(client, file).await?.id,
            };
            let kept = || current.iter().find(|it| it.id == id)?.alt.clone();
            let alt = alts.next().map_or_else(kept, or_null);
            pictures.push(NewProductImage { id, alt });
        }
        Ok(pictures)
    }
}
