//! The form for a product's pictures per colour. All variants of one colour share one picture field.

use firstcome_api_types::image::NewProductImage;
use firstcome_api_types::op;
use firstcome_api_types::product::{ProductBody, ProductChange, ProductImageBody};
use firstcome_api_types::variant::ProductVariantBody;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::parts::titled;
use super::pictures::{self, Kind};
use super::{paced, redisplay, require_staff};
use crate::error::PageError;
use crate::form::{self, Errors};
use crate::page::Page;
use crate::picture;
use crate::visit::Visit;

/// One colour of a product: the variants that share a value of the colour option, which [`option`]
/// picks.
struct Colour<'p> {
    name: &'p str,
    variants: Vec<&'p ProductVariantBody>,
}

impl Colour<'_> {
    /// Returns the pictures of this colour's first variant that has any.
    fn images(&self) -> &[ProductImageBody] {
        let mut own = self.variants.iter().map(|it| it.images.as_slice());
        own.find(|images| !images.is_empty()).unwrap_or_default()
    }

    /// Returns the name of the form field for this colour's pictures. It contains a variant's id,
    /// so it stays valid if the variants are reordered.
    fn field(&self, v: &Visit) -> String {
        let names = || self.variants.iter().map(|it| format!("images-{}", it.id));
        names()
            .find(|name| v.form().contains_key(name))
            .or_else(|| names().next())
            .unwrap_or_default()
    }
}

/// Pairs of a product or variant id and the new list of pictures for that product or variant.
pub(super) type Changes = Vec<(String, Vec<NewProductImage>)>;

/// Returns the name of the variant option to treat as the colour: the option that determines which
/// pictures a variant has, or else the first option that is not the size.
pub(super) fn option(product: &ProductBody) -> Option<&str> {
    let pictured = picture::option(product.variants.iter().map(|it| (&it.options, &*it.images)));
    let names = || product.variants.iter().take(1).flat_map(|it| it.options.keys());
    let is_size = |name: &str| {
        firstcome_i18n::Locale::all().any(|locale| text!(locale, "drop-option-size") == name)
    };
    pictured.or_else(|| names().find(|name| !is_size(name)).map(String::as_str))
}

/// Groups a product's variants by colour. Leaves out variants without a colour, so the list is
/// empty if the product has no colour option.
fn colours(product: &ProductBody) -> Vec<Colour<'_>> {
    let Some(option) = option(product) else { return Vec::new() };
    let mut colours: Vec<Colour<'_>> = Vec::new();
    for variant in &product.variants {
        let Some(name) = variant.options.get(option) else { continue };
        match colours.iter_mut().find(|it| it.name == name) {
            Some(colour) => colour.variants.push(variant),
            None => colours.push(Colour { name, variants: vec![variant] }),
        }
    }
    colours
}

/// Returns whether the product has colour variants, and the visitor may assign pictures to those
/// colours.
pub(super) fn is_offered(v: &Visit, product: &ProductBody) -> bool {
    v.may(op::update_product::OPERATION) && option(product).is_some()
}

/// Renders a picture field for each colour, with the submitted pictures or else the current ones.
pub(super) fn inputs(v: &Visit, product: &ProductBody) -> Html {
    html! { @for colour in colours(product) {
        @let field = colour.field(v);
        @let text = v.form().get(&field).cloned().unwrap_or_else(|| Kind::List.text(&json!(colour.images())));
        (Kind::List.input(v, &field, &text!(v, "drop-pictures-of", colour = colour.name), &text))
    } }
}

/// Reads the submitted form, and returns the picture lists to update. If a colour's field is
/// unchanged, only its variants without pictures are updated, so individually set pictures are
/// kept. A product without a picture also gets the first one submitted. A colour whose field is
/// missing is skipped; an invalid field is skipped and added to `errors`.
pub(super) fn entered(v: &Visit, product: &ProductBody, errors: &mut Errors) -> Changes {
    let mut changes = Changes::new();
    let mut cover = None;
    for colour in colours(product) {
        let field = colour.field(v);
        if !v.form().contains_key(&field) {
            continue;
        }
        let Some(images) = errors.check(&field, pictures::entered_list(v, &field)) else {
            continue;
        };
        let is_current = |own: &[ProductImageBody]| {
            own.iter().map(|it| (&it.id, &it.alt)).eq(images.iter().map(|it| (&it.id, &it.alt)))
        };
        let is_changed = !is_current(colour.images());
        // Save the colour's first variant last, because its stored pictures decide whether the field
        // counts as changed. If saving is interrupted, the field then still counts as changed when the
        // form is resubmitted.
        for variant in colour.variants.iter().rev() {
            if !is_current(&variant.images) && (is_changed || variant.images.is_empty()) {
                changes.push((variant.id.clone(), images.clone()));
            }
        }
        cover = cover.or_else(|| images.first().cloned());
    }
    // Give a product without a picture the first submitted one, because lists and link previews show the
    // product's own picture.
    let cover = cover.filter(|_| product.image_url.is_none());
    changes.extend(cover.map(|image| (product.id.clone(), vec![image])));
    changes
}

/// Stores the new picture list of each changed product or variant, pausing before each and retrying
/// while it is rate limited. Stops at the first failure, and keeps the lists already stored.
pub(super) async fn save(v: &Visit, changes: &Changes) -> Result<(), PageError> {
    for (id, images) in changes {
        paced::pause().await;
        let (_, version) = paced::retry(|| v.get_with_etag(op::get_product(id))).await?;
        let change = ProductChange { images: Some(images.clone()), ..ProductChange::default() };
        let request = op::update_product(id, &change).if_match(version);
        paced::retry(|| v.send(request.clone())).await?;
    }
    Ok(())
}

/// Shows the form for a product's pictures per colour, or saves it if `is_form` is set.
pub(super) async fn page(v: &Visit, id: &str, is_form: bool) -> Result<Page, PageError> {
    require_staff(v).await?;
    let product = v.send(op::get_product(id).linearizable()).await?;
    if !is_offered(v, &product) {
        return Err(PageError::NotFound);
    }
    let title = text!(v, "drop-colour-pictures");
    let body = || {
        html! {
            p.hint { (product.name) }
            form.sections method="post" action=(v.path()) enctype=(pictures::ENCODING) {
                (form::hidden("next", v.path()))
                (inputs(v, &product))
                button { (text!(v, "console-edit-save")) }
            }
        }
    };
    if !is_form {
        return Ok(titled(&title, &body()));
    }
    match submit(v, &product).await {
        Ok(()) => Ok(Page::Redirect(format!("/console/products/{}", product.id))),
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            Ok(redisplay(v, &title, &problem, body))
        }
        Err(error) => Err(error),
    }
}

/// Validates and saves the submitted pictures of each colour. Saves nothing if any field is
/// invalid.
async fn submit(v: &Visit, product: &ProductBody) -> Result<(), PageError> {
    let mut errors = Errors::default();
    let changes = entered(v, product, &mut errors);
    errors.finish(v)?;
    save(v, &changes).await
}
