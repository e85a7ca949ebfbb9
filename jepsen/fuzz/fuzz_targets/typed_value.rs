#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::typed_value`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::typed_value(data);
});
