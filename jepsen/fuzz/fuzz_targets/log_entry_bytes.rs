#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::log_entry_bytes`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::log_entry_bytes(data);
});
