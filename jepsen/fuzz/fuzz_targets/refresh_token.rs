#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::refresh_token`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::refresh_token(data);
});
