#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::command_bytes`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::command_bytes(data);
});
