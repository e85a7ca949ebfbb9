//! Hashes a row. The hash of the whole state is the sum of its rows' hashes. For a row that is stored as
//! a blob, the hash is also part of the blob's name.

use firstcome_domain::kernel::row::TableId;
use xxhash_rust::xxh3::xxh3_128;

/// Hashes a row's table id, key and value. `scratch` is a reusable buffer, which is overwritten.
pub(crate) fn row_hash(scratch: &mut Vec<u8>, table: TableId, key: &[u8], value: &[u8]) -> u128 {
    scratch.clear();
    scratch.extend_from_slice(&table.0.to_be_bytes());
    scratch.extend_from_slice(key);
    scratch.extend_from_slice(value);
    xxh3_128(scratch)
}
