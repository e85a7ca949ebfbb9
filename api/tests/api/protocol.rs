//! Conventions that hold for every route: headers, reads, documents, health, logs.

use std::io::Write;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use serde_json::json;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::reload;

use crate::buying::path;
use crate::site::{Ask, Site};

#[tokio::test]
async fn a_request_id_is_echoed_and_one_is_generated_if_it_is_too_long() {
    let site = Site::start().await;
    let reply = site.get("/v1/time").header("request-id", "my-id-7").send().await;
    assert_eq!(reply.header("request-id"), Some("my-id-7"));
    let reply = site.get("/nothing").header("request-id", "my-id-8").send().await;
    assert_eq!(reply.is_problem(404, "not_found")["request_id"], "my-id-8");
    let reply = site.get("/nothing").header("request-id", &"x".repeat(200)).send().await;
    assert_eq!(reply.header("request-id").unwrap().len(), 32);
}

#[tokio::test]
async fn every_response_has_an_x_revision_header() {
    let site = Site::start().await;
    for path in ["/v1/time", "/v1/products", "/livez", "/openapi.json", "/nothing", "/v1/orders"] {
        let reply = site.get(path).send().await;
        assert!(reply.header("x-revision").unwrap().parse::<u64>().is_ok(), "{path}");
        assert_eq!(reply.header("x-content-type-options"), Some("nosniff"), "{path}");
    }
}

#[tokio::test]
async fn node_name_headers_are_sent_only_to_staff_who_may_view_the_cluster_status() {
    let site = Site::start().await;
    let product = "/v1/products/none";
    for (reply, named) in [
        (site.get("/v1/products").send().await, false),
        (site.get("/v1/products").token(&site.customer(1)).send().await, false),
        (site.get("/livez").token(&site.admin()).send().await, false),
        (site.get("/v1/products").token(&site.operator()).send().await, true),
        (site.get("/v1/orders").token(&site.admin()).send().await, true),
        (site.get(product).token(&site.admin()).send().await, true),
        (site.get(product).send().await, false),
    ] {
        let name = named.then_some("n1");
        assert_eq!((reply.header("x-served-by"), reply.header("x-leader")), (name, name));
    }
}

#[tokio::test]
async fn a_read_with_a_min_revision_header_gets_503_if_the_node_has_not_reached_that_revision() {
    let site = Site::start().await;
    let sale = site.sale(1, 1).await;
    let seen = sale["revision"].to_string();
    let reply = site.get("/v1/sales").header("min-revision", &seen).send().await;
    assert_eq!(reply.is(200)["data"][0]["id"], sale["id"]);
    let reply = site.get("/v1/sales").header("min-revision", "999999").send().await;
    assert_eq!(reply.is_problem(503, "revision_not_reached")["executed"], "no");
    assert_eq!(reply.header("retry-after"), Some("1"));
    let reply = site.get("/v1/sales").header("min-revision", "soon").send().await;
    reply.is_problem(422, "validation_failed");
}

#[tokio::test]
async fn accept_language_changes_the_error_text_but_not_the_error_code() {
    let site = Site::start().await;
    let korean = site.get("/nothing").header("accept-language", "ko-KR, en;q=0.5").send().await;
    let json = korean.is_problem(404, "not_found");
    assert!(!json["title"].as_str().unwrap().is_ascii());
    assert_eq!(korean.header("content-language"), Some("ko"));
    let english = site.get("/nothing").send().await.is_problem(404, "not_found");
    assert_eq!(english["title"], "Not found");
}

#[tokio::test]
async fn the_time_endpoint_returns_log_time_that_never_goes_backwards() {
    let site = Site::start().await;
    let time = site.get("/v1/time").send().await.is(200);
    assert!(time["revision"].is_u64());
    let sale = site.sale(1, 1).await;
    let later = site.get("/v1/time?consistency=local").send().await.is(200);
    assert!(later["now"].as_str() >= time["now"].as_str());
    assert!(later["now"].as_str() >= sale["created_at"].as_str());
}

#[tokio::test]
async fn cluster_endpoints_report_the_leader_members_and_state_hash() {
    let site = Site::start().await;
    for path in ["/v1/cluster", "/v1/cluster?consistency=local"] {
        let cluster = site.get(path).token(&site.operator()).send().await.is(200);
        assert_eq!(cluster["object"], "cluster");
        assert_eq!((&cluster["leader"], &cluster["can_lose"]), (&json!("n1"), &json!(0)));
        assert_eq!(cluster["members"][0]["role"], "voter");
    }
    let members = site.get("/v1/cluster/members").token(&site.operator()).send().await.is(200);
    assert_eq!(members["data"][0]["name"], "n1");
    let hash = site.get("/v1/cluster/hash").token(&site.operator()).send().await.is(200);
    assert_eq!(hash["nodes"][0]["hash"].as_str().unwrap().len(), 32);
    let mark = site.post("/v1/cluster/snapshots").token(&site.admin()).send().await.is(201);
    assert_eq!(mark["object"], "snapshot");
    let gone = site.ask("DELETE", "/v1/cluster/members/77").token(&site.admin()).send().await;
    assert_eq!((gone.status >= 400, gone.status < 500), (true, true), "{}", gone.status);
}

#[tokio::test]
async fn health_and_metrics_need_no_token() {
    let site = Site::start().await;
    assert_eq!(site.get("/livez").send().await.is(200)["status"], "live");
    let ready = site.get("/readyz").header("authorization", "Bearer junk").send().await;
    assert_eq!(ready.is(200)["status"], "ready");
    let metrics = site.get("/metrics").send().await;
    let text = String::from_utf8(metrics.body.clone()).unwrap();
    let line = "firstcome_http_requests_total{route=\"/livez\",method=\"GET\",status=\"200\"} 1";
    assert!(text.contains(line), "{text}");
}

#[tokio::test]
async fn metrics_show_the_stock_of_sales_to_operators_only() {
    let site = Site::start().await;
    let sale = site.sale(9, 9).await;
    let series = format!("firstcome_sale_units{{sale=\"{}\"", sale["id"].as_str().unwrap());
    let shows = async |ask: Ask<'_>| {
        let metrics = ask.send().await;
        assert_eq!(metrics.status, 200);
        String::from_utf8(metrics.body).unwrap().contains(&series)
    };
    assert!(shows(site.get("/metrics")).await);
    for (name, value) in [("x-forwarded-for", "192.0.2.1"), ("forwarded", "for=192.0.2.1")] {
        site.get("/metrics").header(name, value).send().await.is_problem(404, "not_found");
    }
}

#[tokio::test]
async fn the_server_itself_serves_the_openapi_document_and_the_api_docs_with_their_assets() {
    let site = Site::start().await;
    let document = site.get("/openapi.json").send().await.is(200);
    assert_eq!(document["openapi"], "3.1.0");
    for path in document["paths"].as_object().unwrap().keys() {
        let probe = path.replace("{id}", "x");
        let reply = site.ask("OPTIONS", &probe).send().await;
        reply.is_problem(405, "method_not_allowed");
    }
    for (path, media) in [
        ("/docs", "text/html"),
        ("/docs/viewer.js", "text/javascript"),
        ("/docs/swagger-ui-bundle.js", "text/javascript"),
        ("/docs/swagger-ui.css", "text/css"),
        ("/docs/errors", "text/html"),
        ("/docs/errors.css", "text/css"),
    ] {
        let reply = site.get(path).send().await;
        assert_eq!(reply.status, 200);
        assert!(reply.header("content-type").unwrap().starts_with(media), "{path}");
        assert_eq!(reply.header("content-encoding"), None);
        let text = String::from_utf8(reply.body).expect("text");
        assert!(!text.is_empty() && !text.contains("src=\"http"), "{path}");
        let packed = site.get(path).header("accept-encoding", "gzip").send().await;
        assert!(packed.body.len() <= text.len(), "{path}");
        let head = site.ask("HEAD", path).send().await;
        assert_eq!((head.status, head.body.len()), (200, 0), "{path}");
    }
    site.get("/docs/nothing").send().await.is_problem(404, "not_found");
}

#[tokio::test]
async fn the_type_url_of_a_problem_links_to_its_section_of_the_manual() {
    let site = Site::start().await;
    let problem = site.get("/v1/orders").send().await.is_problem(401, "token_missing");
    let (page, anchor) = problem["type"].as_str().unwrap().split_once('#').unwrap();
    let page = String::from_utf8(site.get(page).send().await.body).unwrap();
    let (_, paragraph) = page.split_once(&format!("<h3 id=\"{anchor}\">")).expect("an anchor");
    assert!(paragraph.starts_with("<code>token_missing</code></h3>\n<p>Missing token."));
}

#[tokio::test]
async fn the_benchmark_noop_route_creates_no_order() {
    let site = Site::start().await;
    let sale = site.sale(5, 5).await;
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }] });
    site.post("/v1/bench/noop").key("k").json(&body).send().await.is_problem(401, "token_missing");
    let before = site.node.applied().revision;
    let ask = site.post("/v1/bench/noop").token(&site.customer(1)).key("k").json(&body);
    assert_eq!(ask.send().await.is(201)["object"], "noop");
    let orders = site.get("/v1/orders").token(&site.customer(1)).send().await.is(200);
    assert_eq!(orders["data"], json!([]));
    assert!(site.node.applied().revision >= before);
}

#[tokio::test]
async fn only_an_admin_creates_accounts_for_a_benchmark() {
    let site = Site::start().await;
    let address = json!({ "recipient": "Ann", "phone": "010-1234-5678", "line1": "1 Main St",
        "postcode": "04524" });
    let create = |token: String| {
        site.post("/v1/bench/accounts").token(&token).json(&json!({ "address": address })).send()
    };
    create(site.operator()).await.is_problem(403, "permission_denied");
    let account = create(site.admin()).await.is(201);
    let token = account["access_token"].as_str().unwrap();
    let saved = site.get("/v1/me/addresses").token(token).send().await.is(200);
    assert_eq!(saved["data"][0]["id"], account["address_id"]);
}

#[tokio::test]
async fn a_connection_serves_one_request_after_another() {
    let site = Site::start().await;
    let two = b"GET /livez HTTP/1.1\r\nhost: x\r\n\r\nGET /livez HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
    let answer = String::from_utf8(site.exchange(two).await).unwrap();
    assert_eq!(answer.matches("HTTP/1.1 200 OK").count(), 2);
}

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn trace_logs_contain_no_tokens_passwords_or_personal_data() {
    let log = Log::default();
    let writer = log.clone();
    let (filter, level) = reload::Layer::new(LevelFilter::TRACE);
    let output = tracing_subscriber::fmt::layer().with_writer(move || writer.clone());
    let subscriber = tracing_subscriber::registry().with(filter).with(output);
    tracing::subscriber::set_global_default(subscriber).unwrap();
    let site = Site::start().await;
    let price = json!({ "amount": 100, "currency": "KRW" });
    let body = json!({ "name": "Cup", "price": price, "stock": 3 });
    let ask = site.post("/v1/admin/products").token(&site.operator()).json(&body);
    let product = ask.send().await.is(201);
    let token = site.customer(1);
    let lines = json!([{ "product_id": product["id"], "quantity": 1 }]);
    let address = json!({
        "recipient": "Hong Gildong", "phone": "010-9876-5432", "line1": "Sejong-daero 110",
    });
    let body = json!({ "lines": lines, "address": address });
    let trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    let ask = site.post("/v1/orders").token(&token).key("key-4711").json(&body);
    let order = ask.header("traceparent", trace).send().await;
    order.is(201);
    let ask = site.get("/v1/products?q=findme").header("traceparent", "00-canary-01");
    ask.send().await.is(200);
    site.get("/v1/orders")
        .token(&format!("{token}x"))
        .send()
        .await
        .is_problem(401, "token_invalid");
    let login = json!({ "email": "canary@shop.example", "password": "PASSWORDcanary" });
    let ask = site.post("/v1/auth/login").json(&login);
    ask.send().await.is_problem(401, "login_refused");
    let verify = json!({ "email": "canary@shop.example" });
    site.post("/v1/auth/email-verifications").json(&verify).send().await.is(202);
    site.mailed(|mail| mail.contains("canary@shop.example").then_some(())).await;
    let refresh = json!({ "refresh_token": "rft_canary" });
    let ask = site.post("/v1/auth/refresh").json(&refresh);
    ask.send().await.is_problem(401, "token_invalid");
    // The subscriber is global, and would otherwise record every later test of this program.
    level.reload(LevelFilter::OFF).unwrap();
    let text = String::from_utf8_lossy(&log.0.lock().unwrap()).into_owned();
    let has = |line: &str| ["answered", "/v1/orders", trace].iter().all(|part| line.contains(part));
    assert!(text.lines().any(has), "{text}");
    for secret in
        [token.as_str(), "Gildong", "010-9876-5432", "Sejong", "key-4711", "findme", "canary"]
    {
        assert!(!text.contains(secret), "{secret} is in the log");
    }
}

#[tokio::test]
async fn a_connection_stays_usable_after_a_request_whose_body_the_server_did_not_read() {
    let site = Site::start().await;
    let address = site.address().to_owned();
    let body = "x".repeat(1 << 20);
    // The node waits only 20 ms for the rest of an unread body, too short on a busy machine. Pause
    // Tokio's clock to disable that timeout: it does not auto-advance while a blocking task runs.
    tokio::time::pause();
    let client = tokio::task::spawn_blocking(move || {
        for (line, status) in
            [("POST /v1/nothing", 404), ("PUT /v1/orders", 405), ("GET /livez", 200)]
        {
            let length = body.len();
            let first =
                format!("{line} HTTP/1.1\r\nhost: x\r\ncontent-length: {length}\r\n\r\n{body}");
            let two = first + "GET /livez HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
            let mut stream = std::net::TcpStream::connect(address.as_str()).unwrap();
            stream.set_write_timeout(Some(Duration::from_mins(1))).unwrap();
            stream.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
            stream.write_all(two.as_bytes()).unwrap();
            let answer = std::io::read_to_string(stream).unwrap();
            assert!(answer.starts_with(&format!("HTTP/1.1 {status} ")), "{line}: {answer}");
            assert!(
                answer.contains("{\"object\":\"health\"") || answer.contains("live"),
                "{answer}"
            );
            assert_eq!(answer.matches("HTTP/1.1 ").count(), 2, "{line}: {answer}");
        }
    });
    client.await.unwrap();
}

#[tokio::test]
async fn a_uri_that_is_too_long_gets_a_problem_document() {
    let site = Site::start().await;
    for length in [9_000, 20_000, 60_000] {
        let reply = site.get(&format!("/v1/products?q={}", "a".repeat(length))).send().await;
        reply.is_problem(414, "uri_too_long");
        let reply = site.get(&format!("/{}", "a".repeat(length))).send().await;
        reply.is_problem(414, "uri_too_long");
    }
}

#[tokio::test]
async fn requests_over_the_rate_limit_get_a_429_with_a_retry_after_header() {
    let limits = RateLimits {
        public_read_ip: Some(Rate::new(2, Duration::from_hours(1))),
        customer_account: Some(Rate::new(1, Duration::from_hours(1))),
        payment_account: Some(Rate::new(1, Duration::from_hours(1))),
        loopback: true,
        ..RateLimits::default()
    };
    let site = Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await;
    for left in ["r=1", "r=0"] {
        let reply = site.get("/v1/products").send().await;
        assert_eq!(reply.status, 200);
        assert_eq!(reply.header("ratelimit-policy"), Some("\"public-read-ip\";q=2;w=3600"));
        assert!(reply.header("ratelimit").unwrap().contains(left), "{reply:?}");
    }
    let reply = site.get("/v1/products").send().await;
    let json = reply.is_problem(429, "rate_limited");
    assert_eq!((&json["executed"], &json["retryable"]), (&json!("no"), &json!(true)));
    let wait: u32 = reply.header("retry-after").unwrap().parse().unwrap();
    assert!((1..=1800).contains(&wait), "{wait}");
    assert!(reply.header("ratelimit").unwrap().contains("r=0"));
    // Each account has its own rate limit, and health checks are never rate-limited.
    for customer in [1, 2] {
        let token = site.customer(customer);
        assert_eq!(site.get("/v1/orders").token(&token).send().await.status, 200);
        let again = site.get("/v1/orders").token(&token).send().await;
        again.is_problem(429, "rate_limited");
        // A rate-limited customer can still pay, because payments have a separate limit.
        let unknown = format!("/v1/payments/pay_{}/confirmations", "0".repeat(26));
        let pay = async || {
            let ask = site.post(&unknown).token(&token).key("k").json(&json!({ "amount": 1 }));
            ask.send().await
        };
        pay().await.is_problem(404, "not_found");
        let refused = pay().await;
        refused.is_problem(429, "rate_limited");
        let policy = refused.header("ratelimit-policy");
        assert_eq!(policy, Some("\"payment-account\";q=1;w=3600"));
    }
    let reply = site.get("/livez").send().await;
    assert_eq!((reply.status, reply.header("ratelimit")), (200, None));
}

#[tokio::test]
async fn loopback_clients_are_not_rate_limited_by_default() {
    let site = Site::start().await;
    for _ in 0..100 {
        let reply = site.get("/v1/time").send().await;
        assert_eq!((reply.status, reply.header("ratelimit")), (200, None));
    }
}

#[tokio::test]
async fn a_public_product_response_is_cacheable_for_one_second_and_revalidated_by_etag() {
    let site = Site::start().await;
    let product = site.product("Cup", 5).await;
    let at = path(&product, "/v1/products", "");
    let first = site.get(&at).send().await;
    first.is(200);
    assert_eq!(first.header("cache-control"), Some("public, max-age=1"));
    let tag = first.header("etag").unwrap().to_owned();
    let known = site.get(&at).header("if-none-match", &format!("\"x\", {tag}")).send().await;
    assert_eq!((known.status, known.body.len()), (304, 0));
    assert_eq!(known.header("etag"), Some(tag.as_str()));

    // A sold unit changes the page, although the product has the same version.
    let lines = json!([{ "product_id": product["id"], "quantity": 1 }]);
    let order = site.post("/v1/orders").token(&site.customer(1)).key("k");
    order.json(&json!({ "lines": lines })).send().await.is(201);
    let changed = site.get(&at).header("if-none-match", &tag).send().await;
    assert_eq!(changed.is(200)["stock"]["available"], 4);

    // A response that depends on the caller must not be cached.
    let own = site.get(&at).token(&site.operator()).send().await;
    assert_eq!(own.header("cache-control"), Some("no-store"));
    let time = site.get("/v1/time").send().await;
    assert_eq!(time.header("cache-control"), Some("no-store"));
}

#[tokio::test]
async fn long_responses_are_compressed_if_the_client_wants() {
    let site = Site::start().await;
    let plain = site.get("/openapi.json").send().await;
    assert_eq!(plain.header("content-encoding"), None);
    for (word, magic) in [("zstd", &[0x28, 0xb5, 0x2f, 0xfd][..]), ("gzip", &[0x1f, 0x8b][..])] {
        let reply = site.get("/openapi.json").header("accept-encoding", word).send().await;
        assert_eq!(reply.header("content-encoding"), Some(word));
        assert!(reply.body.starts_with(magic), "{word}");
        assert!(reply.body.len() * 4 < plain.body.len(), "{word}: {}", reply.body.len());
    }
    let short = site.get("/v1/time").header("accept-encoding", "gzip").send().await;
    assert_eq!(short.header("content-encoding"), None);
}

#[tokio::test]
async fn cors_allows_only_the_configured_origins() {
    let cors = "https://shop.example".parse().unwrap();
    let site = Site::start_with(ApiOptions { cors, ..ApiOptions::default() }).await;
    let from = |origin: &str| site.get("/v1/time").header("origin", origin);
    let reply = from("https://shop.example").send().await;
    assert_eq!(reply.header("access-control-allow-origin"), Some("https://shop.example"));
    assert_eq!(reply.header("vary"), Some("origin"));
    // Some caches obey only one line of this header.
    let list = site.get("/v1/products").send().await;
    assert_eq!(list.header("vary"), Some("authorization, min-revision, origin"));
    let reply = from("https://evil.example").send().await;
    assert_eq!((reply.status, reply.header("access-control-allow-origin")), (200, None));

    let preflight = |origin: &str| {
        let ask = site.ask("OPTIONS", "/v1/orders").header("origin", origin);
        ask.header("access-control-request-method", "POST").send()
    };
    let reply = preflight("https://shop.example").await;
    assert_eq!(reply.status, 204);
    let headers = reply.header("access-control-allow-headers").unwrap();
    assert!(headers.contains("idempotency-key") && headers.contains("authorization"), "{headers}");
    preflight("https://evil.example").await.is_problem(405, "method_not_allowed");
}

#[tokio::test]
async fn cors_preflight_allows_tracing_headers() {
    let cors = "capacitor://localhost, https://*.shop.example".parse().unwrap();
    let site = Site::start_with(ApiOptions { cors, ..ApiOptions::default() }).await;
    for origin in ["capacitor://localhost", "https://pr-1.shop.example"] {
        let ask = site.ask("OPTIONS", "/v1/orders").header("origin", origin);
        let ask = ask.header("access-control-request-headers", "baggage,sentry-trace,tracestate");
        let reply = ask.header("access-control-request-method", "POST").send().await;
        assert_eq!(reply.header("access-control-allow-origin"), Some(origin));
        let allowed = reply.header("access-control-allow-headers").unwrap();
        assert!(allowed.contains("baggage,sentry-trace,tracestate"), "{allowed}");
    }
}

#[tokio::test]
async fn a_cacheable_response_lists_authorization_and_min_revision_in_its_vary_header() {
    let site = Site::start().await;
    let list = site.get("/v1/products").send().await;
    assert_eq!(list.header("cache-control"), Some("public, max-age=1"));
    assert_eq!(list.header("vary"), Some("authorization, min-revision"));
}

#[tokio::test]
async fn the_openapi_document_describes_errors_response_headers_and_event_streams() {
    let site = Site::start().await;
    let document = site.get("/openapi.json").send().await.is(200);
    let schemas = &document["components"]["schemas"];
    assert_eq!(schemas["Problem"]["properties"]["waitlist_url"]["type"], json!(["string", "null"]));
    let order = &document["paths"]["/v1/orders"]["post"]["responses"];
    assert!(order["201"]["headers"]["Idempotency-Replayed"].is_object());
    assert!(order["503"]["headers"]["Retry-After"].is_object());
    let stream = &document["paths"]["/v1/sales/{id}/events"]["get"]["responses"]["200"]["content"];
    assert_eq!(
        stream["text/event-stream"]["schema"]["$ref"],
        "#/components/schemas/SaleStreamMessage"
    );

    let text = document.to_string();
    for reference in text.split("\"$ref\":\"#").skip(1) {
        let pointer = reference.split('"').next().unwrap();
        assert!(document.pointer(pointer).is_some(), "{pointer} leads nowhere");
    }
}

#[tokio::test]
async fn a_price_in_a_currency_that_is_not_in_the_currency_list_is_refused() {
    let site = Site::start().await;
    let list = site.get("/v1/currencies").send().await.is(200);
    let all = list["data"].as_array().unwrap();
    assert!(all.is_sorted_by_key(|currency| currency["code"].as_str().unwrap()));
    let won = json!({ "object": "currency", "code": "KRW", "exponent": 0 });
    assert!(all.contains(&won) && all.len() > 150, "{list}");
    let body = |currency| {
        let price = json!({ "amount": 100, "currency": currency });
        json!({ "name": "Lamp", "price": price, "stock": 1, "no_shipping": true })
    };
    let create =
        |currency| site.post("/v1/admin/products").token(&site.operator()).json(&body(currency));
    create("KWD").send().await.is(201);
    for unknown in ["KRX", "XXX", "won"] {
        let refused = create(unknown).send().await.is_problem(422, "validation_failed");
        assert_eq!(refused["errors"][0]["pointer"], "/price/currency");
    }
}
