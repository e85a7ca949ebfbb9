#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::api_key`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::api_key(data);
});
