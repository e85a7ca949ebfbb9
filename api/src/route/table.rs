//! The `routes!` macro, with which each module declares its API routes.

use crate::openapi::spec::Spec;
use crate::pipeline::Handler;
use crate::pipeline::call::Call;

/// An API route: the specification of its requirements and documentation, and its handler.
pub(crate) struct Route {
    pub(crate) spec: Spec,
    pub(crate) handler: Handler,
}

/// Declares `ROUTES`, the routes of one file.
///
/// ```text
/// routes! {
///     with { tag: "staff: sales", permission: SalesWrite, budget: Admin }
///
///     /// The summary in the OpenAPI document.
///     update_sale { codes: &[SaleOpen, SaleClosed] } => update;
/// }
/// ```
///
/// A route names an operation of `api-types`, fields of its [`Spec`], and its handler. `with` has the
/// fields that the routes below it share. All others are [the defaults of the method](Spec::of), unless
/// `with` ends in `..OTHER`.
macro_rules! routes {
    ($(with $shared:tt $(
        $(#[doc = $summary:literal])+
        $name:ident $({ $($field:ident: $value:expr),* $(,)? })? => $handler:expr;
    )+)+) => {
        pub(crate) static ROUTES: &[$crate::route::table::Route] = &[$($($crate::route::table::Route {
            spec: $crate::openapi::spec::Spec {
                operation: op::$name::OPERATION,
                summary: concat!($($summary),+).trim_ascii_start(),
                $($($field: routes!(@value $field $value),)*)?
                ..routes!(@shared op::$name::OPERATION, $shared)
            },
            handler: |call| Box::pin($crate::route::table::run($handler, call)),
        },)+)+];
    };
    (@shared $operation:expr, { $($field:ident: $value:expr),* $(,)? }) => {
        routes!(@shared $operation, { $($field: $value,)* ..$crate::openapi::spec::Spec::of($operation) })
    };
    (@shared $operation:expr, { $($field:ident: $value:expr,)* ..$base:expr }) => {
        $crate::openapi::spec::Spec { $($field: routes!(@value $field $value),)* ..$base }
    };
    (@value permission $value:expr) => { routes!(@in firstcome_domain::Permission, $value) };
    (@value budget $value:expr) => { routes!(@in crate::limit::kind::Budget, $value) };
    (@value codes $value:expr) => { routes!(@in crate::problem::Code, $value) };
    (@value $field:ident $value:expr) => { $value };
    (@in $($words:ident)::+, $value:expr) => {{
        #[allow(unused_imports, clippy::enum_glob_use, reason = "a table names variants alone")]
        use $($words)::+::*;
        $value
    }};
}
pub(crate) use routes;

/// Calls a handler. This lets a closure infer the type of its parameter.
pub(crate) fn run<F>(handler: impl FnOnce(Call) -> F, call: Call) -> F {
    handler(call)
}
