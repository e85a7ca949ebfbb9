#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::issuer_token`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::issuer_token(data);
});
