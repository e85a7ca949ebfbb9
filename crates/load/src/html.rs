//! Minimal HTML parsing, with which a simulated browser finds forms, attributes and links in the shop's
//! pages.

/// A form with its hidden fields.
#[derive(Clone)]
pub(crate) struct Form {
    pub(crate) action: String,
    fields: Vec<(String, String)>,
}

impl Form {
    /// The first form of a page whose opening tag contains `mark`.
    pub(crate) fn find(page: &str, mark: &str) -> Option<Self> {
        let mut forms = page.split("<form").skip(1).filter_map(|rest| rest.split_once('>'));
        let (tag, rest) = forms.find(|(tag, _)| tag.contains(mark))?;
        let inputs = rest.split("</form>").next()?.split("<input type=\"hidden\"").skip(1);
        let field = |input| Some((attribute(input, "name")?, attribute(input, "value")?));
        Some(Self { action: attribute(tag, "action")?, fields: inputs.filter_map(field).collect() })
    }

    /// Returns the form with these additional fields filled in.
    pub(crate) fn with(mut self, typed: &[(&str, &str)]) -> Self {
        self.fields.extend(typed.iter().map(|(name, value)| ((*name).into(), (*value).into())));
        self
    }

    pub(crate) fn encoded(&self) -> String {
        form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.fields).finish()
    }
}

/// The value of the first attribute with this name.
pub(crate) fn attribute(html: &str, name: &str) -> Option<String> {
    let value = html.split_once(&format!(" {name}=\""))?.1.split('"').next()?;
    let entities = [("&quot;", "\""), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    Some(entities.into_iter().fold(value.to_owned(), |text, (from, to)| text.replace(from, to)))
}

/// Returns the links in a page that begin with `start`.
pub(crate) fn links<'p>(page: &'p str, start: &'p str) -> impl Iterator<Item = &'p str> {
    page.split('"').filter(move |word| word.starts_with(start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_submitted_form_contains_the_given_values_and_only_its_own_hidden_fields() {
        let page = r#"<form action="/a"><input type="hidden" name="x" value="1"></form>
            <form method="post" action="/b"><input type="hidden" name="next" value="/?a=1&amp;b">
            <input name="email" value=""></form><input type="hidden" name="y" value="2">"#;
        let form = Form::find(page, "/b").unwrap().with(&[("email", "a@b")]);
        assert_eq!(form.action, "/b");
        assert_eq!(form.encoded(), "next=%2F%3Fa%3D1%26b&email=a%40b");
        assert!(Form::find(page, "/c").is_none());
    }
}
