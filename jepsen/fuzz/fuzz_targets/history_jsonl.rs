#![no_main]
//! The libFuzzer entry point for `firstcome_fuzz::history_jsonl`.

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    firstcome_fuzz::history_jsonl(data);
});
