//! Request bodies that are files.

use bytes::Bytes;
use utoipa::ToSchema;

use crate::operation::RequestBody;

/// A JPEG, PNG or WebP file of at most 2 MiB. The format is detected from the content, and
/// `Content-Type` is ignored.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary, example = "the bytes of the file")]
pub struct ImageFile(pub Bytes);

/// A CSV file or an `.xlsx` workbook with the columns `name`, `price`, `stock` and others that
/// `/manual/reference/columns` lists, or a product export of this shop, Shopify or `WooCommerce`. At most 10 MiB and
/// 50000 lines.
#[derive(ToSchema)]
#[schema(value_type = String, example = "name,price,stock\nLamp,12.50EUR,100\n")]
pub struct ProductFile(pub Bytes);

/// A CSV file or an `.xlsx` workbook with the columns `order_id` (an ID or a number), `tracking_no`
/// and, if you like, `carrier`; others are ignored. At most 10 MiB and 50000 lines.
#[derive(ToSchema)]
#[schema(value_type = String, example = "order_id,tracking_no\nord_01JD9XK3VQZ6T8M2N4P5R7S9WA,1Z999\n")]
pub struct ShipmentFile(pub Bytes);

/// A bank statement: a CSV file, an `.xlsx` workbook or CAMT.053. At most 10 MiB and 50000 lines.
#[derive(ToSchema)]
#[schema(value_type = String, example = "date,text,amount,currency\n2027-01-04,Order K0F3QZ,24.90,EUR\n")]
pub struct StatementFile(pub Bytes);

macro_rules! files {
    ($($file:ty: $media:literal),*) => {$(
        impl RequestBody for $file {
            const MEDIA: &'static str = $media;

            fn to_bytes(&self) -> Bytes {
                self.0.clone()
            }
        }
    )*};
}

files!(
    ImageFile: "application/octet-stream", ProductFile: "text/csv", ShipmentFile: "text/csv",
    StatementFile: "text/csv"
);
