//! Checks of the fields that products and variants share.

use super::command::{ProductCreate, ProductUpdate, VariantCreate};
use super::row::{Options, ProductImage, ProductsBySku, sku_key};
use crate::draft::Draft;
use crate::field::{self, Errors};
use crate::image::Image;
use crate::kernel::date::Date;
use crate::kernel::id::ProductId;
use crate::kernel::value::{
    ALT_CHARS_MAX, DESCRIPTION_CHARS_MAX, IMAGE_URL_CHARS_MAX, IMAGES_MAX, NAME_CHARS_MAX,
    OPTION_CHARS_MAX, OPTIONS_MAX, SKU_CHARS_MAX,
};
use crate::outcome::Refusal;
use crate::view::View as _;

impl ProductCreate {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let extra = &self.extra;
        let errors = texts(Some(&self.name), self.description.as_ref(), self.image_url.as_ref())
            .price("/price", Some(self.price))
            .instant("/ships_from", extra.ships_from.map(Date::start))
            .instant("/cancel_until", extra.cancel_until)
            .tax_rate(extra.tax_basis_points);
        pictures(errors, &extra.images)
            .line("/sku", extra.sku.as_deref(), SKU_CHARS_MAX)
            .units("/stock", self.stock)
    }
}

impl ProductUpdate {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let Self { name, description, image_url, extra, .. } = self;
        let errors = texts(
            name.as_ref(),
            description.iter().flatten().next(),
            image_url.iter().flatten().next(),
        )
        .price("/price", self.price)
        .instant("/ships_from", extra.ships_from.flatten().map(Date::start))
        .instant("/cancel_until", extra.cancel_until.flatten())
        .tax_rate(extra.tax_basis_points.flatten());
        let sku = extra.sku.as_ref().and_then(Option::as_deref);
        pictures(errors, extra.images.as_deref().unwrap_or_default()).line(
            "/sku",
            sku,
            SKU_CHARS_MAX,
        )
    }
}

impl VariantCreate {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let errors = field::check().price("/price", self.price).units("/stock", self.stock);
        pictures(errors, &self.extra.images).line("/sku", self.sku.as_deref(), SKU_CHARS_MAX)
    }
}

fn texts(name: Option<&String>, description: Option<&String>, url: Option<&String>) -> Errors {
    field::check()
        .line("/name", name.map(String::as_str), NAME_CHARS_MAX)
        .text("/description", description.map(String::as_str), DESCRIPTION_CHARS_MAX, true)
        .line("/image_url", url.map(String::as_str), IMAGE_URL_CHARS_MAX)
}

pub(super) fn pictures(errors: Errors, images: &[ProductImage]) -> Errors {
    let each = images.iter().take(IMAGES_MAX).enumerate();
    each.fold(errors.list("/images", images, IMAGES_MAX), |errors, (at, image)| {
        errors.line(&format!("/images/{at}/alt"), image.alt.as_deref(), ALT_CHARS_MAX)
    })
}

pub(super) fn options(options: &Options) -> Result<(), Refusal> {
    field::require((1..=OPTIONS_MAX).contains(&options.len()), "/options", "out_of_range")?;
    let mut texts = options.iter().flat_map(|(name, value)| [name, value]);
    texts.try_for_each(|text| field::text("/options", text, OPTION_CHARS_MAX))
}

/// Refuses the first picture that has an invalid text or was not uploaded.
pub(super) fn images(
    draft: &mut Draft<'_>,
    images: &[ProductImage],
    errors: &Errors,
) -> Result<(), Refusal> {
    for (at, image) in images.iter().enumerate() {
        errors.refuse_at(&format!("/images/{at}/alt"))?;
        let exists = draft.get::<Image>(image.id).is_some();
        field::require(exists, &format!("/images/{at}/id"), "not_found")?;
    }
    Ok(())
}

/// Refuses with `sku_taken` if a product other than `owner` has this SKU. Reads the state from before
/// the current log entry. That is safe because only timers have run since, and they never change SKUs.
pub(super) fn sku(
    draft: &Draft<'_>,
    sku: Option<&String>,
    owner: ProductId,
) -> Result<(), Refusal> {
    let Some(sku) = sku else { return Ok(()) };
    let key = sku_key(sku);
    let first = (key, ProductId::new(0));
    let last = (key, ProductId::new(u128::MAX));
    match draft.base().scan::<ProductsBySku>(first, last, 1).pop() {
        Some((_, product)) if product != owner => Err(Refusal::SkuTaken { product }),
        Some(_) | None => Ok(()),
    }
}
