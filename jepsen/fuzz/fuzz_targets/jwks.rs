#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::jwks`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::jwks(data);
});
