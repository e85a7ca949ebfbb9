#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::sheet_file`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::sheet_file(data);
});
