//! The program as its users see it: arguments in, text and exit codes out.

mod accounts;
mod archive;
mod backup;
mod bucket;
mod cluster;
mod command_line;
mod deploy;
mod documents;
mod encryption;
mod extending;
mod fault_build;
mod faults;
mod first_hour;
mod floods;
mod http;
mod keys;
mod level_1_data;
mod maintenance;
#[path = "../fault/markers.rs"]
mod markers;
mod monitoring;
mod node;
mod openapi;
mod order_archive;
mod process;
mod reads;
mod recover;
mod runbook;
mod scenarios;
mod sessions;
mod settings;
mod tokens;
mod tools;
mod transcript;
mod warnings;
mod webhooks;
