#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::storage_ops`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::storage_ops(data);
});
