//! The product exports of Shopify and `WooCommerce`.

use serde_json::json;

use super::{catalogue, counts, imported, notes, shop_in};
use crate::files::{errors, import};

const COLUMNS: &str = "name,options,sku,price,available,draft,no_shipping,image_url";

#[tokio::test]
async fn a_shopify_export_is_imported_with_its_variants_and_the_first_picture_of_each_product() {
    let site = shop_in("USD").await;
    let older = "Handle,Title,Body (HTML),Vendor,Published,Option1 Name,Option1 Value,Option2 Name,\
        Option2 Value,Variant SKU,Variant Inventory Qty,Variant Price,Variant Requires Shipping,\
        Image Src,Status";
    let current = "URL handle,Title,Description,Vendor,Published on online store,Option1 name,\
        Option1 value,Option2 name,Option2 value,SKU,Inventory quantity,Price,Requires shipping,\
        Product image URL,Status";
    let lines = "
sock,Sock,<p>Wool &amp; silk</p><ul><li>warm</li></ul>,Knit,TRUE,Size,S,Colour,Red,'0071,5,12.00,TRUE,https://c.example/1.jpg?v=2,active
sock,,,,,,L,,Red,0072,-2,14.50,TRUE,,
sock,,,,,,,,,,,,,https://c.example/2.jpg,
guide,Guide,,Knit,TRUE,Title,Default Title,,,,,3.00,FALSE,,draft
";
    let done = imported(&site, "products", &format!("{older}{lines}")).await;
    assert_eq!((counts(&done), &done["ignored_columns"]), ([3, 0, 1], &json!(["Vendor"])));
    assert_eq!(notes(&done), ["picture_only [4]", "stock_unknown [3,5]", "more_pictures [4]"]);
    assert_eq!(
        catalogue(&site, COLUMNS).await,
        [
            "Guide|||3.00USD|0|true|true|",
            "Sock|Colour: Red, Size: L|0072|14.50USD|0|false|false|https://c.example/1.jpg?v=2",
            "Sock|Colour: Red, Size: S|0071|12.00USD|5|false|false|https://c.example/1.jpg?v=2",
            "Sock|||12.00USD|0|false|false|https://c.example/1.jpg?v=2",
        ]
    );
    assert_eq!(catalogue(&site, "description").await[1], "Wool & silk\n\n'- warm");
    let file = format!("{current}{lines}");
    assert_eq!(counts(&imported(&site, "products", &file).await), [0, 3, 1]);

    // A product is matched by the SKUs of its variants, so it can be renamed.
    let done = imported(&site, "products", &file.replace("Sock", "Stocking")).await;
    assert_eq!((counts(&done), &done["lines"][0]["changed"]), ([1, 2, 1], &json!(["name"])));
    let dearer = import(&site, "products", &file.replace("3.00", "4.00")).await;
    assert_eq!(errors(&dearer)[0].0, "/lines/5/name");
}

#[tokio::test]
async fn a_woocommerce_export_is_imported_with_its_variations_and_ignores_expired_sale_prices() {
    let site = shop_in("EUR").await;
    let file = r#"ID,Type,SKU,Name,Published,"Short description",Description,"Date sale price ends","In stock?",Stock,"Sale price","Regular price",Images,Parent,"Attribute 1 name","Attribute 1 value(s)"
12,variation,,"Jar - 1,5 l",1,,,,1,4,,"9,50",,id:11,Volume,"1\,5 l"
11,variable,,Jar,1,Glass.,"Tight lid.\nNo lead.",,1,30,,,"https://w.example/a.jpg, https://w.example/b.jpg",,Volume,"1\,5 l, 2 l"
13,variation,J2,"Jar - 2 l",1,,,,1,parent,10,12,,id:11,Volume,"2 l"
14,variable,P,Pot &amp; lid,'-1,,,,1,,,,,,Size,S
15,variation,PS,Pot - S,'-1,,,"2001-01-01 23:59:59",1,2,5,20.5,,P,Size,S
16,"simple, downloadable, virtual",R,Recipes,1,,,,1,8,,3,,,Language,English
17,grouped,G,Set,1,,,,1,,,,,,,
"#;
    let done = imported(&site, "products", file).await;
    assert_eq!(counts(&done), [6, 0, 1]);
    let expected = [
        "not_for_sale [8]",
        "stock_unknown [4]",
        "stock_of_parent [3]",
        "sale_price [4]",
        "more_pictures [3]",
    ];
    assert_eq!(notes(&done), expected);
    let tax = done["notes"].as_array().unwrap().iter().find(|it| it["code"] == "tax_included");
    assert!(tax.is_some_and(|it| {
        [2, 4, 6, 7].iter().all(|line| it["lines"].as_array().unwrap().contains(&(*line).into()))
    }));
    assert_eq!(
        catalogue(&site, COLUMNS).await,
        [
            r"Jar|Volume: 1\,5 l||9.50EUR|4|false|false|https://w.example/a.jpg",
            "Jar|Volume: 2 l|J2|10.00EUR|0|false|false|https://w.example/a.jpg",
            "Jar|||9.50EUR|0|false|false|https://w.example/a.jpg",
            "Pot & lid|Size: S|PS|20.50EUR|2|true|false|",
            "Pot & lid||P|20.50EUR|0|true|false|",
            "Recipes||R|3.00EUR|8|false|true|",
        ]
    );
    assert_eq!(catalogue(&site, "description").await[5], "Glass.\n\nTight lid.\nNo lead.");
    assert_eq!(counts(&imported(&site, "products", file).await), [0, 6, 1]);
}

#[tokio::test]
async fn an_unusual_cell_fails_an_import_only_if_it_affects_prices_or_stock() {
    let site = shop_in("EUR").await;
    let long = "with a very long description of its finish";
    let file = format!("Handle,Title,Body (HTML),Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price,Status
a,Frame,Call \u{202a}555\u{202c} now,{long} oak {long},4.00638E+12,shopify,2,9.00,active
a,,,{long} ash {long},{long}{long},shopify,n/a,9.00,
b,Print,#NAME?,,,,0,5.00,scheduled
c,Box,<p>2*3*4 cm</p><p># 1 _a_</p><ul><li>[b](c)</li></ul>,,,,3,7.00,active
");
    assert_eq!(
        errors(&import(&site, "products", &file.replace("5.00", "ask")).await)[0].0,
        "/lines/4/price"
    );
    assert_eq!(
        errors(&import(&site, "products", &file.replace("n/a", "1.5")).await)[0].0,
        "/lines/3/stock"
    );
    let done = imported(&site, "products", &file).await;
    assert_eq!(
        notes(&done),
        [
            "stock_unknown [3,4]",
            "shortened [2,3]",
            "cleaned [2]",
            "left_out [2,3,4]",
            "unclear_status [4]"
        ]
    );
    let products = catalogue(&site, "name,available,draft,description").await;
    assert_eq!(products[0], "Box|3|false|2\\*3\\*4 cm\n\n\\# 1 \\_a\\_\n\n'- \\[b](c)");
    assert_eq!(products[3..], ["Frame|2|false|Call 555 now", "Print|0|true|"]);
    assert_eq!(counts(&imported(&site, "products", &file).await), [0, 4, 0]);

    let wide =
        format!("TITLE,PRICE,QUANTITY,TAGS,MATERIALS,IMAGE1,IMAGE2,IMAGE3\n{},4,1", long.repeat(3));
    assert_eq!(notes(&imported(&site, "products", &wide).await), ["shortened [2]"]);
}
