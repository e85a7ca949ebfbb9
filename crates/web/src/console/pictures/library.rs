//! The page that lists all uploaded pictures, and the URL to which the browser's script uploads them.

use firstcome_api_types::image::ListedImageBody;
use firstcome_api_types::op;
use firstcome_domain::ImageId;
use firstcome_i18n::text;
use maud::html;

use super::{Kind, style};
use crate::console::parts::{more, titled};
use crate::console::require_staff;
use crate::error::PageError;
use crate::page::Page;
use crate::picture::small;
use crate::visit::Visit;

/// The name of the form field in which the browser's script uploads a picture.
const UPLOADED: &str = "uploaded";

/// Routes a request below `/console/pictures`.
pub(in crate::console) async fn page(
    v: &Visit,
    parts: &[&str],
    is_form: bool,
) -> Result<Page, PageError> {
    match (is_form, parts) {
        (false, []) => list(v).await,
        (true, ["uploads", kind]) => uploaded(v, kind).await,
        (true, [id, "removals"]) => remove(v, id).await,
        _ => Err(PageError::NotFound),
    }
}

async fn list(v: &Visit) -> Result<Page, PageError> {
    let list = v.send(v.page(op::list_images(), 24, &[])).await?;
    let body = html! {
        (style())
        p.hint { (text!(v, "pictures-library-hint")) }
        @if list.data.is_empty() { p.empty { (text!(v, "console-nothing-here")) } }
        ul.library { @for ListedImageBody { image, in_use } in &list.data {
            li {
                a href=(image.url) { img.thumbnail src=(small(&image.url)) alt=(image.id) loading="lazy"; }
                span.hint { (image.width) " × " (image.height) " · " (image.bytes.div_ceil(1024)) " KiB" }
                @if *in_use {
                    span { (text!(v, "pictures-in-use")) }
                } @else if v.may(op::remove_image::OPERATION) {
                    form method="post" action={ "/console/pictures/" (image.id) "/removals" } {
                        button.quiet { (text!(v, "pictures-delete")) }
                    }
                }
            }
        } }
        (more(v, &list, ""))
    };
    Ok(titled(&text!(v, "pictures-title"), &body))
}

/// Responds to a picture upload by the browser's script. Renders a page with one picture field of
/// this `kind`, from which the script extracts the uploaded picture or the reason for refusing it.
async fn uploaded(v: &Visit, kind: &str) -> Result<Page, PageError> {
    let kind = Kind::named(kind).ok_or(PageError::NotFound)?;
    require_staff(v).await?;
    let title = text!(v, "pictures-title");
    Ok(titled(&title, &kind.input(v, UPLOADED, &title, v.form_value(UPLOADED))))
}

async fn remove(v: &Visit, id: &str) -> Result<Page, PageError> {
    let id: ImageId = id.parse().map_err(|_| PageError::NotFound)?;
    match v.send(op::remove_image(&id.to_string())).await {
        // An earlier click has already removed the picture.
        Err(PageError::Refused(problem)) if problem.status == 404 => {}
        Err(error) => return Err(error),
        Ok(()) => {}
    }
    Ok(Page::Redirect("/console/pictures".to_owned()))
}
