//! Sets the commit and build profile for `firstcome --version`, and how a debug build is linked.
//!
//! This build script belongs to the root package, so that a new git commit does not cause any library
//! crate to be recompiled.

use std::env;
use std::process::Command;

/// Runs git and returns its output, or `None` if that fails, as it does for sources from an archive.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}

fn main() {
    let commit = git(&["rev-parse", "--short=10", "HEAD"]).unwrap_or_else(|| "unknown".to_owned());
    let profile = env::var("PROFILE").unwrap_or_default();
    println!("cargo:rustc-env=BUILD_COMMIT={commit}");
    // The commit time in seconds since 1970, or 2026-01-01 if git is not available.
    let time = git(&["log", "-1", "--format=%ct"]).unwrap_or_else(|| "1767225600".to_owned());
    println!("cargo:rustc-env=BUILD_COMMIT_TIME={time}");
    let suffix = |feature, suffix| if env::var_os(feature).is_some() { suffix } else { "" };
    let next = suffix("CARGO_FEATURE_NEXT", "-next");
    let fault = suffix("CARGO_FEATURE_DEBUG_FAULT", "+fault");
    let release = env!("CARGO_PKG_VERSION");
    println!("cargo:rustc-env=BUILD_VERSION={release}{next}{fault} ({commit}, {profile})");
    // The tests start a debug build thousands of times, and relocating it is much of each start.
    if profile == "debug" && env::var("TARGET").is_ok_and(|it| it.ends_with("linux-gnu")) {
        println!("cargo:rustc-link-arg-bins=-no-pie");
    }
    println!("cargo:rerun-if-changed=src/build.rs");
    if let Some(head) = git(&["rev-parse", "--path-format=absolute", "--git-path", "logs/HEAD"]) {
        println!("cargo:rerun-if-changed={head}");
    }
}
