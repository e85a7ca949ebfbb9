//! The product and the sale that tests begin with. A test overrides the fields that it is about.

use sha2::{Digest as _, Sha256};

use crate::command::{AccessCodesAdd, DrawThrow};
use crate::command::{ImageAdd, ImageChunkPut};
use crate::draw::{DrawPlan, Randomness};
use crate::image::{ChunkBytes, ImageChunk, ImageFormat};
use crate::kernel::id::ImageId;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::value::{Currency, Millis, Money};
use crate::product::ProductExtra;
use crate::product::command::ProductCreate;
use crate::sale::Admission;
use crate::sale::command::SaleCreate;
use crate::sale::row::Disclosure;

/// A product that is shipped, for 1 000 won.
pub fn product(id: ProductId, stock: u64) -> ProductCreate {
    ProductCreate {
        id,
        name: "Thing".into(),
        description: None,
        image_url: None,
        no_shipping: false,
        price: Money { amount: 1000, currency: Currency::new("KRW").expect("three capitals") },
        stock,
        waitlist: false,
        extra: ProductExtra::default(),
    }
}

/// A sale that is always open, with one unit for each customer.
pub fn sale(id: SaleId, product: ProductId, units: u64) -> SaleCreate {
    SaleCreate {
        id,
        product,
        title: "Drop".into(),
        units,
        price: None,
        opens_at: Millis::new(0),
        closes_at: None,
        per_customer_limit: 1,
        pay_within_ms: None,
        disclosure: Disclosure::Exact,
        waitlist: false,
        allow_past: true,
        variants: Vec::new(),
        admission: Admission::default(),
    }
}

/// The only chunk of a picture of three bytes.
pub fn image_chunk(image: ImageId) -> ImageChunkPut {
    ImageChunkPut { chunk: ImageChunk { image, number: 0, bytes: ChunkBytes(vec![1, 2, 3]) } }
}

/// Makes a picture of [`image_chunk`].
pub const fn image(id: ImageId) -> ImageAdd {
    ImageAdd { id, format: ImageFormat::Png, bytes: 3, width: 4, height: 5 }
}

/// The secret of [`local_draw`].
pub const DRAW_SECRET: [u8; 32] = [7; 32];

/// A draw with local randomness.
pub fn local_draw() -> Admission {
    let randomness = Randomness::Local { commitment: Sha256::digest(DRAW_SECRET).into() };
    let draw = Some(Box::new(DrawPlan { randomness, entries_open_at: None }));
    Admission { draw, ..Admission::default() }
}

/// Draws a sale with a [`local_draw`].
pub fn throw(sale: SaleId) -> DrawThrow {
    DrawThrow { sale, round: None, proof: DRAW_SECRET.to_vec() }
}

/// One access code with one use, whose hash is all `byte`.
pub fn access_code(sale: SaleId, byte: u8) -> AccessCodesAdd {
    AccessCodesAdd { sale, batch: [1; 16], hashes: vec![[byte; 16]], uses: 1 }
}
