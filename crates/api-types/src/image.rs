//! Pictures.

use std::borrow::Cow;

use firstcome_domain::ImageId;
use firstcome_domain::image::Image;
use firstcome_domain::product::ProductImage;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::rfc3339;

/// An uploaded picture.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Image)]
pub struct ImageBody {
    /// Always `image`.
    #[schema(example = "image")]
    pub object: Cow<'static, str>,
    /// The picture's ID: `img_...`. It is derived from the content, so the same file always has the same
    /// ID.
    #[schema(example = "img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub id: String,
    /// The URL path of the picture, which every node serves.
    #[schema(example = "/v1/images/img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub url: String,
    /// `image/jpeg`, `image/png` or `image/webp`.
    #[schema(example = "image/jpeg")]
    pub content_type: Cow<'static, str>,
    /// The size of the file.
    pub bytes: u32,
    /// The width in pixels, before any rotation that the file's metadata specifies.
    pub width: u32,
    /// The height in pixels, before any rotation that the file's metadata specifies.
    pub height: u32,
    pub created_at: String,
}

/// An uploaded picture, as it appears in the list for staff.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ListedImage)]
pub struct ListedImageBody {
    #[serde(flatten)]
    pub image: ImageBody,
    /// Whether the image is used by a product or as the shop's logo. An image that is in use cannot be
    /// removed.
    pub in_use: bool,
}

impl ImageBody {
    pub fn of(image: &Image) -> Self {
        Self {
            object: "image".into(),
            id: image.id.to_string(),
            url: path(image.id),
            content_type: image.format.media_type().into(),
            bytes: image.bytes,
            width: image.width,
            height: image.height,
            created_at: rfc3339::format(image.created.now),
        }
    }
}

/// Returns the URL path of an uploaded picture.
pub fn path(id: ImageId) -> String {
    format!("/v1/images/{id}")
}

/// One picture of a product.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ProductImage)]
pub struct ProductImageBody {
    /// `img_...`
    #[schema(example = "img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub id: String,
    /// The URL path of the picture, which every node serves.
    #[schema(example = "/v1/images/img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub url: String,
    /// Alternative text: what the picture shows, for people who cannot see it.
    #[schema(example = "A red sneaker from the side")]
    pub alt: Option<String>,
}

impl ProductImageBody {
    /// Converts a product's picture to its API object.
    pub fn of(ProductImage { id, alt }: &ProductImage) -> Self {
        Self { id: id.to_string(), url: path(*id), alt: alt.clone() }
    }
}

/// An uploaded picture for a product.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewProductImage {
    /// The picture's id, as returned by `POST /v1/admin/images`.
    #[schema(example = "img_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub id: String,
    /// Alternative text: what the picture shows, for people who cannot see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200, example = "A red sneaker from the side")]
    pub alt: Option<String>,
}
