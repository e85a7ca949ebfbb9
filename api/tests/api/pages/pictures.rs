//! The console's field for pictures, without script.

use firstcome_domain::Role;
use firstcome_domain::image::IMAGE_BYTES_MAX;

use super::shop;
use crate::images::png;
use crate::site::Site;

/// The path that takes uploads for the picture field `uploaded`, and renders that field again.
const FIELD: &str = "/console/pictures/uploads/list";

async fn send(
    site: &Site,
    role: Role,
    texts: &[(&str, &str)],
    files: &[(&str, Vec<u8>)],
) -> String {
    let part = |names: String, content: &[u8]| {
        let head = format!("--edge\r\nContent-Disposition: form-data; {names}\r\n\r\n");
        [head.as_bytes(), content, b"\r\n"].concat()
    };
    let files = files.iter().map(|(name, content)| {
        part(format!("name=\"uploaded.files\"; filename=\"{name}\""), content)
    });
    let texts = texts.iter().chain(&[("kind", "list")]);
    let texts =
        texts.map(|(name, text)| part(format!("name=\"uploaded.{name}\""), text.as_bytes()));
    let body = files.chain(texts).flatten().chain(*b"--edge--\r\n").collect();
    let cookie = format!("__Host-fc_at={}", site.token(1 << 72, role));
    let ask = site.post(FIELD).header("cookie", &cookie);
    String::from_utf8(ask.raw("multipart/form-data; boundary=edge", body).send().await.body)
        .unwrap()
}

fn ids(page: &str) -> Vec<&str> {
    page.split(".id\" value=\"").skip(1).map(|rest| rest.split('"').next().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pictures_can_be_uploaded_reordered_and_removed_and_a_bad_file_does_not_discard_the_rest() {
    let site = shop().await;
    let files = [
        ("a.png", png(1, 100)),
        ("<b>.svg", b"<svg/>".to_vec()),
        ("large.png", png(2, IMAGE_BYTES_MAX + 1)),
        ("c.png", png(3, 100)),
        ("again.png", png(1, 100)),
        ("d.png", png(4, 100)),
    ];
    assert_eq!(ids(&send(&site, Role::Customer, &[], &files[..1]).await), [""; 0]);
    let page = send(&site, Role::Operator, &[], &files).await;
    for why in ["&lt;b&gt;.svg is not a JPEG", "large.png is too large"] {
        assert!(page.contains(why), "{why}: {page}");
    }
    let [a, c, d] = ids(&page)[..] else { panic!("{page}") };

    let rows = [("0.id", a), ("1.id", c), ("2.id", d), ("0.alt", "\"Front\"")];
    let changes = [("1.remove", "on"), ("0.position", "1"), ("2.position", "1")];
    let moved = send(&site, Role::Operator, &[&rows[..], &changes].concat(), &[]).await;
    assert_eq!(ids(&moved), [d, a]);
    assert!(moved.contains("name=\"uploaded.1.alt\" value=\"&quot;Front&quot;\""), "{moved}");

    let many: Vec<_> = (10..19).map(|seed| ("more.png", png(seed, 100))).collect();
    let full = send(&site, Role::Operator, &[], &many).await;
    assert_eq!(ids(&full).len(), 8);
    assert!(full.contains("more.png was not added: a product can have at most 8"), "{full}");

    let cookie = format!("__Host-fc_at={}", site.token(1 << 72, Role::Operator));
    let removal = format!("/console/pictures/{c}/removals");
    let library = site.get("/console/pictures").header("cookie", &cookie).send().await;
    assert!(String::from_utf8(library.body).unwrap().contains(&removal));
    for _ in 0..2 {
        assert_eq!(site.post(&removal).header("cookie", &cookie).send().await.status, 303);
    }
    assert_eq!(site.get(&format!("/v1/images/{c}")).send().await.status, 404);
}
