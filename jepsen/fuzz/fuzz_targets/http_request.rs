#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::http_request`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::http_request(data);
});
