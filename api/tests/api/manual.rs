//! The manual that every node serves.

use firstcome_manual::File;

use crate::site::Site;

#[tokio::test]
async fn every_file_of_the_manual_is_served_without_login_and_marked_noindex() {
    let site = Site::start().await;
    let first = String::from_utf8(site.get("/manual").send().await.body).unwrap();
    let (_, sidebar) = first.split_once("<nav").unwrap();
    for file in File::all() {
        let url = file.url();
        let name = file.name();
        let reply = site.get(&url).send().await;
        assert_eq!(reply.status, 200, "{url}");
        assert_eq!(reply.header("x-robots-tag"), Some("noindex, nofollow"), "{url}");
        if file.markdown().is_some() {
            let page = String::from_utf8(reply.body).unwrap();
            assert!(page.contains("<main><h1 id="), "{url} does not begin with a title");
            assert!(name.is_empty() || sidebar.contains(&format!("href=\"{url}\"")), "{url}");
        } else {
            assert_eq!(reply.body, file.bytes, "{url}");
        }
    }
}

#[tokio::test]
async fn a_page_is_compressed_and_can_be_revalidated() {
    let site = Site::start().await;
    let reply = site.get("/manual/limits").header("accept-encoding", "gzip").send().await;
    assert_eq!(reply.header("content-encoding"), Some("gzip"));
    let again = site.get("/manual/limits").header("if-none-match", reply.header("etag").unwrap());
    assert_eq!(again.send().await.status, 304);
    let head = site.ask("HEAD", "/manual/limits").send().await;
    assert_eq!((head.status, head.body.len()), (200, 0));
}

#[tokio::test]
async fn non_canonical_manual_urls_are_redirected_and_unknown_ones_get_a_404_page() {
    let site = Site::start().await;
    for name in ["sell/orders.md", "sell/orders/", "docs/sell/orders.md", "Sell/Orders"] {
        let reply = site.get(&format!("/manual/{name}")).send().await;
        assert_eq!((reply.status, reply.header("location")), (307, Some("/manual/sell/orders")));
    }
    for name in ["gone", "../Cargo.toml", "%2e%2e/%ff", "internals/rules", "/other.example"] {
        let reply = site.get(&format!("/manual/{name}")).header("if-none-match", "*").send().await;
        assert_eq!(reply.status, 404, "{name}");
        assert!(String::from_utf8(reply.body).unwrap().contains("Page not found"), "{name}");
    }
}

#[tokio::test]
async fn a_manual_page_links_to_its_sections_and_a_folder_url_redirects_to_the_index() {
    let site = Site::start().await;
    let page = String::from_utf8(site.get("/manual/sell/payments").send().await.body).unwrap();
    assert!(page.contains("<a class=\"section\" href=\"#bank-transfers\">Bank transfers</a>"));
    for folder in ["/manual/sell", "/manual/reference/"] {
        let reply = site.get(folder).send().await;
        assert_eq!((reply.status, reply.header("location")), (307, Some("/manual")));
    }
}

#[tokio::test]
async fn pages_are_also_found_with_a_trailing_slash() {
    let site = Site::start().await;
    for (path, to) in
        [("/docs/", "/docs"), ("/console/", "/console"), ("/login/?a=b", "/login?a=b")]
    {
        let moved = site.get(path).send().await;
        assert_eq!((moved.status, moved.header("location")), (308, Some(to)));
    }
}
