//! Nodes in one process, over real sockets and files: forming, failing, catching up.

mod bad_blocks;
mod cluster;
mod due;
mod early;
mod encoding;
mod floor;
mod forgetting;
mod forming;
mod level;
mod log_files;
mod membership;
mod network;
mod relay;
mod sale;
mod shop;
mod slow;
mod time;
mod words;
