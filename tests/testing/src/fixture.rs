//! The product and the sale that tests begin with. A test overrides the fields that it is about.

use firstcome_domain::command::{AccessCodesAdd, DrawThrow, SaleCreateExtra};
use firstcome_domain::command::{Action, FeatureLevelRaise, RaiseExtra};
use firstcome_domain::command::{
    ImageAdd, ImageChunkPut, ProductChanges, ProductUpdate, SaleUpdate, SaleUpdateExtra,
};
use firstcome_domain::draw::{DrawPlan, Randomness};
use firstcome_domain::image::{ChunkBytes, ImageChunk, ImageFormat};
use firstcome_domain::kernel::id::ImageId;
use firstcome_domain::kernel::id::{ProductId, SaleId};
use firstcome_domain::kernel::value::{Currency, Millis, Money};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::product::ProductExtra;
use firstcome_domain::product::command::ProductCreate;
use firstcome_domain::sale::command::SaleCreate;
use firstcome_domain::sale::row::Disclosure;
use firstcome_domain::sale::{Admission, AdmissionChanges};
use sha2::{Digest as _, Sha256};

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
        extra: SaleCreateExtra::default(),
    }
}

/// Returns an update that changes nothing in a product.
pub fn no_product_update(id: ProductId, if_version: u64) -> ProductUpdate {
    ProductUpdate {
        id,
        if_version,
        name: None,
        description: None,
        image_url: None,
        no_shipping: None,
        price: None,
        waitlist: None,
        extra: ProductChanges::default(),
    }
}

/// Returns an update that changes nothing in a sale.
pub fn no_sale_update(id: SaleId, if_version: u64) -> SaleUpdate {
    SaleUpdate {
        id,
        if_version,
        title: None,
        price: None,
        opens_at: None,
        closes_at: None,
        per_customer_limit: None,
        pay_within_ms: None,
        disclosure: None,
        waitlist: None,
        admission: AdmissionChanges::default(),
        extra: SaleUpdateExtra::default(),
    }
}

/// The only chunk of a picture of three bytes.
pub fn image_chunk(image: ImageId) -> ImageChunkPut {
    ImageChunkPut { chunk: ImageChunk { image, number: 0, bytes: ChunkBytes(vec![1, 2, 3]) } }
}

/// Returns the command that adds the image whose only chunk is [`image_chunk`].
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

/// Returns the command that runs the draw of a sale created with [`local_draw`].
pub fn throw(sale: SaleId) -> DrawThrow {
    DrawThrow { sale, round: None, proof: DRAW_SECRET.to_vec() }
}

/// Returns the command that adds one single-use access code, whose hash is `byte` repeated.
pub fn access_code(sale: SaleId, byte: u8) -> AccessCodesAdd {
    AccessCodesAdd { sale, batch: [1; 16], hashes: vec![[byte; 16]], uses: 1 }
}

/// Returns the commands that raise a cluster from feature level 1 to the level `to`.
pub fn raises(to: Level) -> impl Iterator<Item = Action> {
    (2..=to.0).map(|to| {
        Action::FeatureLevelRaise(FeatureLevelRaise {
            to,
            release: format!("0.{to}.0"),
            extra: RaiseExtra::default(),
        })
    })
}
