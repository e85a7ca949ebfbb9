//! Optional fields: how a row grows without a new version.
//!
//! A row keeps its optional fields in one struct, its `extra`. That is stored as a list of the fields
//! that differ from their default, each behind its position in the struct. So a field that a later
//! release appends changes no stored byte until a rule sets it, which it does only from its feature
//! level on.

/// Declares the optional fields of a row. Their order is format: append, and never remove.
macro_rules! optional_fields {
    (
        $(#[doc = $doc:literal])*
        pub struct $name:ident {$(
            $(#[doc = $field_doc:literal])*
            $(#[cfg($cfg:meta)])?
            pub $field:ident: $ty:ty,
        )*}
    ) => {
        $(#[doc = $doc])*
        #[derive(Clone, PartialEq, Eq, Debug, Default)]
        pub struct $name {$(
            $(#[doc = $field_doc])*
            $(#[cfg($cfg)])?
            pub $field: $ty,
        )*}

        const _: () = {
            #[derive(serde::Serialize, serde::Deserialize)]
            #[expect(non_camel_case_types, reason = "dumps show the names of the fields")]
            enum Field {$(
                $(#[cfg($cfg)])?
                $field($ty),
            )*}

            impl serde::Serialize for $name {
                fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                    let mut fields = Vec::new();
                    $(
                        $(#[cfg($cfg)])?
                        if self.$field != <$ty>::default() {
                            fields.push(Field::$field(Clone::clone(&self.$field)));
                        }
                    )*
                    to.collect_seq(fields)
                }
            }

            impl<'de> serde::Deserialize<'de> for $name {
                fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                    let mut extra = Self::default();
                    for field in <Vec<Field> as serde::Deserialize>::deserialize(from)? {
                        match field {$(
                            $(#[cfg($cfg)])?
                            Field::$field(value) => extra.$field = value,
                        )*}
                    }
                    Ok(extra)
                }
            }
        };
    };
}
pub(crate) use optional_fields;
