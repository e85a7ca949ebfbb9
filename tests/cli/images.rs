//! The output and the errors of `firstcome image`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::orders::Shop;

/// A PNG file of one pixel.
pub(crate) const DOT: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg==";

#[test]
fn pictures_are_uploaded_listed_and_removed() {
    let shop = Shop::start();
    shop.write("dot.png", &STANDARD.decode(DOT).expect("base64"));
    shop.write("logo.svg", b"<svg/>");
    shop.write("large.png", &vec![0; 3 << 20]);
    for (file, why) in [("logo.svg", "not a JPEG, PNG or WebP"), ("large.png", "at most 2 MiB")] {
        let printed = shop.exits(1, &format!("image upload {file}"));
        assert!(printed.contains(file) && printed.contains(why), "{printed}");
    }
    let printed = shop.exits(0, "image upload dot.png");
    let id = printed.split_whitespace().next().expect("an id");
    let listed = shop.exits(0, "image list");
    assert!(listed.contains(id) && listed.contains("1x1"), "{listed}");
    shop.exits(0, &format!("image remove {id}"));
    assert!(shop.exits(1, &format!("image remove {id}")).contains("no such picture"));
}
