#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::picture_metadata`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::picture_metadata(data);
});
