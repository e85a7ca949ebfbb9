//! Checks that the commands, settings, metrics, files, links and code named in the docs exist.

mod documents;
mod excerpts;
mod files;
mod floor;
mod gate;
mod imports;
mod layers;
mod links;
mod manifests;
mod monitoring;
#[path = "../support/mod.rs"]
mod support;
