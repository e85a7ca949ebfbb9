//! The list of all routes. Each has a [`Spec`], which says what the route requires and responds with.
//! The OpenAPI document is built from these specs.

mod account;
pub(crate) mod admin;
mod cluster;
#[doc(hidden)]
pub mod fuzz;
mod meta;
mod router;
pub(crate) mod shop;
mod table;

use std::sync::Arc;

use axum::Router;
use firstcome_http::Host;
use firstcome_raft::Node;
use firstcome_secrets::keys::Keys;

use self::table::Route;
use crate::app::App;
use crate::app::options::ApiOptions;
use crate::openapi::spec::Spec;
use crate::pipeline::direct::Endpoints;
use crate::pipeline::host::NodeHost;

/// Returns all API routes. A route's position is the index of its metrics. The benchmark routes
/// come last, and only if `with_bench` is set.
fn routes(with_bench: bool) -> Vec<&'static Route> {
    let folders = [shop::TABLES, account::TABLES, admin::TABLES, cluster::TABLES, meta::TABLES];
    let bench = [meta::bench::ROUTES, account::bench::ROUTES].into_iter().filter(|_| with_bench);
    folders.concat().into_iter().chain(bench).flatten().collect()
}

/// Returns the specs of all routes.
pub(crate) fn specs() -> Vec<&'static Spec> {
    routes(true).into_iter().map(|route| &route.spec).collect()
}

/// Builds the router that serves all API routes on `node`.
pub fn router(node: Node, keys: &Keys, options: ApiOptions) -> Router {
    endpoints(node, keys, options).0.router
}

/// Builds the API's endpoints for the HTTP server. Also returns the `Host` through which this node's own
/// web pages call the API in-process.
pub fn endpoints(node: Node, keys: &Keys, options: ApiOptions) -> (Endpoints, Arc<dyn Host>) {
    let routes = routes(options.bench_routes);
    let app = Arc::new(App::new(node, keys, options, specs()));
    let api = router::endpoints(&routes, Arc::clone(&app));
    (api.clone(), Arc::new(NodeHost { app, api }))
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use firstcome_api_types::operation::Verb;
    use firstcome_domain::Permission;
    use serde_json::{Value, json};

    use super::*;
    use crate::openapi;
    use crate::openapi::spec::KeyRule;
    use crate::pipeline::direct::Pattern;

    #[test]
    fn only_auth_routes_and_provider_webhooks_allow_anonymous_writes() {
        for spec in specs() {
            let open = spec.permission.is_public();
            let write = spec.operation.verb != Verb::Get;
            // A provider's callback can only signal that something has changed.
            let callback = spec.permission == Permission::ProviderCallback;
            assert_eq!(
                callback,
                spec.operation.path.starts_with("/v1/webhooks/"),
                "{}",
                spec.operation.path
            );
            // Only these routes let people without an account or a session identify themselves.
            let auth = spec.operation.path.starts_with("/v1/auth/");
            assert_eq!(auth, spec.permission == Permission::AuthPublic, "{}", spec.operation.path);
            assert!(
                !open || !write || auth || callback,
                "{} {} changes state without a caller",
                spec.operation.verb.as_str(),
                spec.operation.path
            );
            let staff = spec.operation.path.starts_with("/v1/admin");
            let own = matches!(spec.permission, Permission::Own);
            assert!(!(staff && (open || own)), "{} is not for customers", spec.operation.path);
        }
    }

    /// Story: retiring a key version scans every row, and timed out after 15 seconds.
    #[test]
    fn only_the_listed_slow_routes_have_an_extended_timeout() {
        let specs = specs();
        let long = specs.iter().filter(|spec| spec.time_max > Spec::GET.time_max);
        let mut long: Vec<&str> = long.map(|spec| spec.operation.name).collect();
        long.sort_unstable();
        // deploy/nginx.conf and deploy/Caddyfile list the paths of those that may outlast their usual timeouts.
        assert_eq!(
            long,
            [
                "export_month_summary",
                "get_month_summary",
                "get_product_audience",
                "get_reopening_plan",
                "get_sale_audience",
                "get_sale_totals",
                "import_products",
                "import_shipments",
                "import_statement",
                "remove_connection",
                "reopen_shop",
                "retire_key_version",
                "run_order_batch",
                "set_connection",
                "test_checkout",
                "test_connection",
                "test_webhook",
                "upload_image",
            ]
        );
    }

    /// So no permission changes unnoticed. `UPDATE_GOLDENFILES=1` rewrites the table.
    #[test]
    fn the_permission_of_every_route_matches_the_docs_and_every_permission_is_used() {
        const HEAD: &str = "| Permission | Routes |\n|---|---|\n";
        let mut routes = BTreeMap::<_, BTreeSet<_>>::new();
        for Spec { permission, operation, .. } in specs().into_iter().filter(|spec| !spec.hidden) {
            routes
                .entry(permission.as_str())
                .or_default()
                .insert((operation.path, operation.verb.as_str()));
        }
        let rows = routes.iter().map(|(permission, routes)| {
            let routes: Vec<_> =
                routes.iter().map(|(path, verb)| format!("`{verb} {path}`")).collect();
            format!("| `{permission}` | {} |\n", routes.join(", "))
        });
        let table = rows.collect::<Vec<_>>().concat();
        firstcome_testing::reference::check("permissions", &[HEAD, &table].concat());
        let used: BTreeSet<_> = routes.into_keys().collect();
        let all: BTreeSet<_> =
            Permission::ALL.iter().map(|permission| permission.as_str()).collect();
        assert_eq!(used, all);
    }

    #[test]
    fn every_operation_has_a_route() {
        let served: BTreeSet<_> = specs().iter().map(|spec| spec.operation.name).collect();
        for operation in firstcome_api_types::op::ALL {
            assert!(
                served.contains(operation.name),
                "{}: list its file in `TABLES`",
                operation.name
            );
        }
    }

    #[test]
    fn operations_and_paths_are_unique() {
        let specs = specs();
        let operations: BTreeSet<_> = specs.iter().map(|spec| spec.operation.name).collect();
        let addresses: BTreeSet<_> =
            specs.iter().map(|spec| (spec.operation.path, spec.operation.verb.as_str())).collect();
        assert_eq!(operations.len(), specs.len());
        assert_eq!(addresses.len(), specs.len());
        assert!(specs.iter().all(|spec| !spec.summary.is_empty() && !spec.tag.is_empty()));
    }

    #[test]
    fn a_fast_path_route_does_not_match_the_paths_of_other_routes_or_malformed_ids() {
        let specs = specs();
        let direct: Vec<_> = specs.iter().filter(|spec| spec.is_direct).collect();
        assert!(direct.iter().any(|spec| spec.operation.name == "create_order"));
        for spec in direct {
            let pattern = Pattern::of(spec);
            for other in &specs {
                let path = other.operation.path.replace("{id}", "sal_1");
                assert_eq!(
                    pattern.id_in(&path).is_some(),
                    other.operation.path == spec.operation.path,
                    "{path}"
                );
            }
            for id in ["", "a/b", "%73al_1", ".."]
                .into_iter()
                .filter(|_| spec.operation.path.contains('{'))
            {
                assert_eq!(pattern.id_in(&spec.operation.path.replace("{id}", id)), None, "{id}");
            }
        }
    }

    #[test]
    fn routes_that_move_stock_or_money_require_an_idempotency_key() {
        for spec in specs() {
            let moves = ["orders", "cancellations", "returns", "return-receipts"]
                .into_iter()
                .chain(["stock-adjustments", "allotments", "settlements", "extensions"])
                .chain(["payments", "confirmations", "refunds", "exchanges", "order-batches"])
                .chain(["/withdrawals", "withdrawal-decisions"])
                .chain(["/transfers", "transfer-reversals", "waivers", "cancellation-requests"])
                .any(|last| spec.operation.path.ends_with(last));
            let demanded = spec.key == KeyRule::Required;
            assert_eq!(
                spec.operation.verb == Verb::Post && moves,
                demanded,
                "{}",
                spec.operation.path
            );
        }
    }

    fn document() -> (Vec<&'static Spec>, Value) {
        let specs = specs();
        let document = openapi::document(&specs);
        (specs, document)
    }

    #[test]
    fn every_registered_route_is_documented() {
        let (specs, document) = document();
        assert_eq!(document["openapi"], "3.1.0");
        let mut documented = 0;
        for item in document["paths"].as_object().unwrap().values() {
            documented += item.as_object().unwrap().len();
        }
        let shown: Vec<_> = specs.iter().filter(|spec| !spec.hidden).collect();
        assert_eq!(documented, shown.len());
        for spec in shown {
            let operation = &document["paths"][spec.operation.path]
                [spec.operation.verb.as_str().to_lowercase()];
            let text = operation["description"].as_str().unwrap();
            assert!(text.contains(spec.permission.as_str()), "{} {text}", spec.operation.path);
            assert!(
                operation["responses"][spec.status.to_string()].is_object(),
                "{}",
                spec.operation.path
            );
            assert!(operation["responses"]["500"].is_object(), "{}", spec.operation.path);
        }
        assert!(document["paths"].get("/v1/bench/noop").is_none());
    }

    #[test]
    fn every_feature_gated_field_exists_in_the_body_or_query_of_its_operation() {
        let (specs, document) = document();
        for spec in specs {
            let body = spec.body().map_or_default(|(_, schema)| (schema.name)());
            let fields = &document["components"]["schemas"][&*body]["properties"];
            for name in spec.operation.features.iter().flat_map(|(_, names)| *names) {
                let is_known =
                    fields[name].is_object() || spec.query.iter().any(|it| it.name == *name);
                assert!(is_known, "{}: {name}", spec.operation.name);
            }
        }
    }

    #[test]
    fn every_ref_in_the_openapi_document_resolves() {
        let (_, document) = document();
        let text = document.to_string();
        for reference in text.split("\"$ref\":\"#").skip(1) {
            let path = reference.split('"').next().unwrap();
            assert!(document.pointer(path).is_some(), "{path}");
        }
    }

    /// To give a field an example, add `#[schema(example = "...")]` or a sample for its name.
    #[test]
    fn every_openapi_parameter_request_body_and_string_field_has_an_example() {
        let (_, document) = document();
        for (path, item) in document["paths"].as_object().unwrap() {
            for operation in item.as_object().unwrap().values() {
                for parameter in operation["parameters"].as_array().unwrap() {
                    let example = &parameter["example"];
                    assert!(!example.is_null() && *example != "", "{path} {parameter}");
                }
                let body = operation["requestBody"]["content"].as_object();
                for content in body.into_iter().flat_map(|content| content.values()) {
                    let is_empty = content["schema"]["$ref"] == "#/components/schemas/Empty";
                    let example = &content["example"];
                    assert!(is_empty || !example.is_null() && *example != json!({}), "{path}");
                }
            }
        }
        let schemas = document["components"]["schemas"].as_object().unwrap();
        for (name, schema) in schemas.iter().filter(|(name, _)| *name != "Problem") {
            for (field, schema) in schema["properties"].as_object().into_iter().flatten() {
                let is_text = schema["type"] == "string" || schema["type"][0] == "string";
                let known = ["example", "const", "enum"].iter().any(|word| !schema[word].is_null());
                assert!(known || !is_text, "{name}.{field}");
            }
        }
    }

    /// Story: generated clients had either the fields of an object or those flattened into it.
    #[test]
    fn openapi_schemas_list_flattened_fields_directly_instead_of_using_all_of() {
        let (_, document) = document();
        assert!(!document.to_string().contains("\"allOf\""));
        let schemas = &document["components"]["schemas"];
        for (name, field) in
            [("Stock", "available"), ("Login", "access_token"), ("PaymentDetails", "amount")]
        {
            assert!(schemas[name]["properties"][field].is_object(), "{name}.{field}");
        }
    }

    #[test]
    fn response_enums_allow_unknown_values_and_events_have_typed_data() {
        let (_, document) = document();
        let schemas = &document["components"]["schemas"];
        for (name, field) in
            [("Problem", "code"), ("Order", "status"), ("Order", "reason"), ("SaleData", "state")]
        {
            let kinds = &schemas[name]["properties"][field]["anyOf"];
            assert!(kinds[0]["$ref"].is_string() && kinds[1]["type"] == "string", "{name}.{field}");
        }
        let empty = firstcome_api_types::event_data::schemas()
            .filter(|(_, data)| schemas[&*(data.name)()]["properties"].is_null());
        assert_eq!(
            empty.map(|(name, _)| name).collect::<Vec<_>>(),
            ["settings.changed", "shop.changed"]
        );
    }

    #[test]
    fn every_openapi_tag_has_a_description() {
        let (specs, document) = document();
        let tags = document["tags"].as_array().unwrap();
        let described = tags.iter().map(|tag| tag["name"].as_str().unwrap());
        let used = specs.iter().filter(|spec| !spec.hidden).map(|spec| spec.tag);
        assert_eq!(used.collect::<BTreeSet<_>>(), described.collect());
    }
}
