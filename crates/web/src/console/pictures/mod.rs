//! The form field for pictures.
//!
//! A page handler sees it as one text field. The browser shows a row of inputs for each picture, and a
//! file input. Before the handler runs, [`receive`] uploads the files and converts the rows to that text
//! field. With scripts, `assets/pictures.js` scales each file down and uploads it as soon as it is
//! chosen.
//!
//! ```text
//! NAME.kind                             list or single
//! NAME.0.id, .alt, .position, .remove   a picture
//! NAME.files                            new ones
//! ```

mod library;
mod upload;

use firstcome_api_types::image;
use firstcome_api_types::image::NewProductImage;
use firstcome_domain::ImageId;
use firstcome_domain::value::{ALT_CHARS_MAX, IMAGES_MAX};
use firstcome_i18n::text;
use maud::{Html, html};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub(super) use self::library::page;
pub(crate) use self::upload::receive;
use crate::error::PageError;
use crate::picture::small;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::{assets, form, multipart};

/// The `enctype` of a form with pictures.
pub(super) const ENCODING: &str = multipart::MEDIA;

/// What a field of pictures holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kind {
    /// The ordered `images` of a product. The form field's text value is that list as JSON.
    List,
    /// The shop's `logo`. The form field's text value is the picture's id.
    Single,
}

#[derive(Serialize, Deserialize)]
struct Picture {
    id: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    alt: Option<String>,
}

impl Picture {
    fn thumbnail(&self) -> Html {
        let source = self.id.parse::<ImageId>().ok().map(|id| small(&image::path(id)));
        html! { img.thumbnail src=[source] alt=(self.alt.as_deref().unwrap_or_default()) loading="lazy"; }
    }
}

impl Kind {
    const fn word(self) -> &'static str {
        match self {
            Self::List => "list",
            Self::Single => "single",
        }
    }

    fn named(word: &str) -> Option<Self> {
        [Self::List, Self::Single].into_iter().find(|kind| kind.word() == word)
    }

    /// Renders a labelled picture upload field. `text` is the encoded value with its current
    /// pictures.
    pub(super) fn input(self, v: &Visit, name: &str, label: &str, text: &str) -> Html {
        let (choose, hint) = match self {
            Self::List => (text!(v, "pictures-add"), text!(v, "pictures-hint", count = IMAGES_MAX)),
            Self::Single => (text!(v, "pictures-choose"), text!(v, "pictures-hint-single")),
        };
        // The browser's script replaces this placeholder with the name of the file.
        let file = "{file}";
        html! {
            fieldset.pictures data-name=(name) data-most=(IMAGES_MAX)
                data-uploading=(text!(v, "pictures-uploading", file = file))
                data-failed=(text!(v, "pictures-failed", file = file))
                data-unreadable=(text!(v, "pictures-not-a-picture", file = file))
                data-too-many=(text!(v, "pictures-too-many", file = file, count = IMAGES_MAX)) {
                legend { (label) }
                (style())
                script type="module" src=(assets::path("pictures.js")) {}
                (form::hidden(&format!("{name}.kind"), self.word()))
                ol { @for (at, picture) in self.parse(text).iter().enumerate() { (self.row(v, name, at, picture)) } }
                div.refusals role="alert" { @for why in refusals(v, name).lines() { p.refused { (why) } } }
                @if refusals(v, name).is_empty() { (form::error(v, name)) }
                label { span { (choose) }
                    input type="file" name={ (name) ".files" } accept="image/jpeg,image/png,image/webp" multiple[self == Self::List];
                }
                p.hint { (hint) noscript { " " (text!(v, "pictures-hint-no-script")) } }
                p.hint role="status" {}
            }
        }
    }

    fn row(self, v: &Visit, name: &str, at: usize, picture: &Picture) -> Html {
        let part = |part: &str| format!("{name}.{at}.{part}");
        html! {
            li {
                (picture.thumbnail())
                (form::hidden(&part("id"), &picture.id))
                @if self == Self::List {
                    label.alt { span { (text!(v, "pictures-alt")) }
                        input name=(part("alt")) value=[&picture.alt] autocomplete="off"
                            placeholder=(text!(v, "pictures-alt-example"));
                    }
                }
                div.without-script {
                    @if self == Self::List {
                        label { span { (text!(v, "pictures-position")) } input name=(part("position")) value=(at + 1) inputmode="numeric"; }
                    }
                    label.check { input type="checkbox" name=(part("remove")); (text!(v, "pictures-remove")) }
                }
                div.with-script hidden {
                    @if self == Self::List {
                        button.quiet type="button" value="up" aria-label=(text!(v, "pictures-move-up")) { "↑" }
                        button.quiet type="button" value="down" aria-label=(text!(v, "pictures-move-down")) { "↓" }
                    }
                    button.quiet type="button" value="remove" { (text!(v, "pictures-remove")) }
                }
            }
        }
    }

    /// Encodes the API's picture list or picture id as this form field's text value.
    pub(super) fn text(self, value: &Value) -> String {
        match self {
            Self::List => self.join(&Vec::<Picture>::deserialize(value).unwrap_or_default()),
            Self::Single => value.as_str().unwrap_or_default().to_owned(),
        }
    }

    /// Returns a picture field's submitted value as JSON for the API. Fails if a chosen file could
    /// not be added.
    pub(super) fn entered(self, v: &Visit, name: &str) -> Result<Value, PageError> {
        let why = refusals(v, name);
        if !why.is_empty() {
            let title = text!(v, "pictures-not-added");
            let problem = Problem::field(&title, name, why.replace('\n', " "));
            return Err(PageError::Refused(Box::new(problem)));
        }
        Ok(match self {
            Self::List => json!(self.parse(v.form_value(name))),
            Self::Single => json!(v.optional_form_value(name)),
        })
    }

    /// Renders thumbnails of the pictures encoded in `text`, the value of a picture field.
    pub(super) fn shown(self, text: &str) -> Html {
        let pictures = self.parse(text);
        html! {
            (style())
            @if pictures.is_empty() { "–" }
            span.thumbnails { @for picture in &pictures {
                span { (picture.thumbnail()) @if let Some(alt) = &picture.alt { small aria-hidden="true" { (alt) } } }
            } }
        }
    }

    fn parse(self, text: &str) -> Vec<Picture> {
        match self {
            Self::List => serde_json::from_str(text).unwrap_or_default(),
            Self::Single if text.is_empty() => Vec::new(),
            Self::Single => vec![Picture { id: text.to_owned(), alt: None }],
        }
    }

    fn join(self, pictures: &[Picture]) -> String {
        match (self, pictures.last()) {
            (_, None) => String::new(),
            (Self::List, Some(_)) => json!(pictures).to_string(),
            (Self::Single, Some(last)) => last.id.clone(),
        }
    }
}

/// Returns the pictures in a submitted list field. Fails with a message for the user if an upload
/// to that field was refused, or an alt text is invalid.
pub(super) fn entered_list(v: &Visit, name: &str) -> Result<Vec<NewProductImage>, String> {
    let why = refusals(v, name);
    if !why.is_empty() {
        return Err(why.replace('\n', " "));
    }
    let checked = Kind::List.parse(v.form_value(name)).into_iter().map(|Picture { id, alt }| {
        let alt = alt.map(|alt| form::clean(v, &alt, ALT_CHARS_MAX, false)).transpose();
        let alt = alt.map_err(|why| format!("{}: {why}", text!(v, "pictures-alt")))?;
        Ok(NewProductImage { id, alt })
    });
    checked.collect()
}

/// Returns the reasons why uploaded files were not added to the picture field `name`, one per line.
/// It is empty if none was refused.
fn refusals<'v>(v: &'v Visit, name: &str) -> &'v str {
    v.form_value(&format!("{name}.refused"))
}

fn style() -> Html {
    html! { link rel="stylesheet" href=(assets::path("pictures.css")); }
}
