#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::cluster_toml`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::cluster_toml(data);
});
