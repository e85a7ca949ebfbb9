//! The command line: one file per command, with its arguments and the function that runs it.

mod account;
mod address;
mod admin;
mod alarm;
mod apikey;
mod archive;
mod argument;
mod audit;
mod backup;
mod bench;
mod certs;
mod clock;
mod cluster;
mod completions;
mod connection;
mod consent;
mod customer;
mod debug;
mod demo;
mod doctor;
mod event;
mod export;
pub(crate) mod groups;
mod health;
mod image;
mod import;
mod init;
mod inspect;
mod installation;
mod invitation;
mod join;
mod keys;
mod login;
mod logout;
mod mail;
mod man;
mod manual;
mod member;
mod message;
mod name;
mod node;
mod order;
mod payment;
mod price;
mod product;
mod recover;
mod rehearse;
pub(crate) mod remarks;
mod reopen;
mod sale;
mod second_factor;
mod serve;
mod session;
mod settings;
mod shop;
mod time;
mod token;
mod uninstall;
pub(crate) mod unused;
mod upgrade;
mod verify;
mod waitlist;
mod webhook;
mod whoami;
mod wishlist;

use std::future::Future;
use std::pin::Pin;

use anyhow::Context as _;
use clap::{CommandFactory as _, Parser, Subcommand};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;

use crate::version::Build;

/// Sells limited stock first come, first served, and proves it.
#[derive(Parser)]
#[command(name = "firstcome", version = Build::current().version, propagate_version = true)]
#[command(after_help = "\
Examples:
  firstcome demo                      three nodes, 2000 buyers, 500 units, leader killed
  firstcome demo --keep-running       the same, and then a shop to try
  firstcome serve                     one development node on 127.0.0.1:7400, data in ./data
  firstcome init                      asks a few questions, and sets up a real shop
  firstcome product create --name Lamp --price 15000KRW --stock 100 --no-shipping
  firstcome sale create --product prd_... --title Spring --units 50 --opens-at +10s
  firstcome order create --sale sal_... --quantity 1
  firstcome login --email ann@example.com         the other commands act as her from now on

Exit codes: 0 success, 1 refused, 2 outcome unknown (check, then retry), 64 usage, 65 corrupt data,
69 no node reached, 70 bug, 74 I/O error, 75 port or directory in use, 76 wrong identity,
77 node removed, 78 configuration.")]
pub(crate) struct Cli {
    /// Print JSON instead of text.
    #[arg(long, global = true, help_heading = "Output")]
    pub(crate) json: bool,
    /// Print only ids, one per line, for use in scripts.
    #[arg(long, short, global = true, conflicts_with = "json", help_heading = "Output")]
    quiet: bool,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Set up a real shop: on this host, or as files for use behind a proxy.
    Init(init::Args),
    /// Add this host to a shop, with a token.
    Join(join::Args),
    /// List and revoke the invitations that let new hosts join the cluster.
    Invitation(invitation::Args),
    /// Take this host out of its shop, and remove the service.
    Uninstall(uninstall::Args),
    /// List the shop's domain names, add one, or change the primary one.
    Name(name::Args),
    /// Set the payment providers and the mail relay of all nodes.
    Connection(connection::Args),
    /// Run a node.
    Serve(serve::Args),
    /// Create, rotate and show the master key that all nodes of a cluster share.
    Keys(keys::Args),
    /// Issue, show, renew and reload TLS certificates.
    Certs(certs::Args),
    /// Log in, and keep the session for the other commands.
    Login(login::Args),
    /// End the session of firstcome login.
    Logout(logout::Args),
    /// Show who is logged in.
    Whoami(whoami::Args),
    /// Change the e-mail address of your account.
    Account(account::Args),
    /// List and end your sessions.
    Session(session::Args),
    /// Add, remove and reset the second factor of staff.
    SecondFactor(second_factor::Args),
    /// Create the first admin.
    Admin(admin::Args),
    /// List, show, block and unblock users, and change their roles.
    Customer(customer::Args),
    /// Create, list, show and revoke API keys.
    Apikey(apikey::Args),
    /// List, read and verify the archive of old orders and ledger rows.
    Archive(archive::Args),
    /// List staff actions, and verify the audit log.
    Audit(audit::Args),
    /// Print an access token, signed with the master key.
    Token(token::Args),
    /// Create, show and change products and their variants.
    Product(product::Args),
    /// Upload, list and remove pictures.
    Image(image::Args),
    /// Create, show, change and close sales.
    Sale(sale::Args),
    /// Place, pay, ship, correct and refund orders.
    Order(order::Args),
    /// Show payments, and resolve unknown outcomes.
    Payment(payment::Args),
    /// Join or leave a waitlist for sold-out stock, or enter a draw.
    Waitlist(waitlist::Args),
    /// Show, change and order a customer's wishlist.
    Wishlist(wishlist::Args),
    /// Save, show, change and remove a customer's addresses.
    Address(address::Args),
    /// List and follow what happens in the shop.
    Event(event::Args),
    /// Manage webhooks.
    Webhook(webhook::Args),
    /// List mail that is not sent, resend failed mail, and send a test mail.
    Mail(mail::Args),
    /// Write to the buyers of a sale or a product, or to the people on its waitlist.
    Message(message::Args),
    /// Create products, or mark orders as shipped, from a CSV file.
    Import(import::Args),
    /// Write orders, products or stock movements to a CSV file.
    Export(export::Args),
    /// Show and change the settings that all nodes share.
    Settings(settings::Args),
    /// Show and change the shop's public profile.
    Shop(shop::Args),
    /// Show the cluster's clock, and move it on a test cluster.
    Clock(clock::Args),
    /// Run a trial cluster, show a cluster's status, and change its members.
    Cluster(cluster::Args),
    /// Take a node out of service, and back in.
    Node(node::Args),
    /// Check a cluster, and show what to do about each problem.
    Doctor(doctor::Args),
    /// List the alarms that need an operator's attention.
    Alarm(alarm::Args),
    /// Check a draw, compare the data of all nodes, or check the data of a stopped node.
    Verify(verify::Args),
    /// Install a new release on this host, and finalize the upgrade.
    Upgrade(upgrade::Args),
    /// Collect what a bug report needs.
    Debug(debug::Args),
    /// Check whether a node is ready.
    Health(health::Args),
    /// Save, verify and restore backups.
    Backup(backup::Args),
    /// Continue with a single node after a majority of the nodes is permanently lost.
    Recover(recover::Args),
    /// Check a restored or recovered shop, and open it again.
    Reopen(reopen::Args),
    /// Inspect the data directory of a stopped node.
    Inspect(inspect::Args),
    /// Run a sale on three real nodes, kill the leader during it, and check units and money.
    Demo(demo::Args),
    /// Rehearse a limited sale, from sign-up through payment and mails, and find the bottleneck.
    Rehearse(rehearse::Args),
    /// Measure purchases per second, then check that every unit is accounted for.
    Bench(bench::Args),
    /// Print a shell completion script.
    Completions(completions::Args),
    /// Print a page of the manual, or list its pages.
    Manual(manual::Args),
    /// Write a man page for each command.
    Man(man::Args),
}

impl Cli {
    /// How results are printed.
    pub(crate) const fn format(&self) -> Format {
        match (self.json, self.quiet) {
            (true, _) => Format::Json,
            (false, true) => Format::Ids,
            (false, false) => Format::Text,
        }
    }

    /// Runs the command.
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let json = self.json;
        let format = self.format();
        firstcome_terminal::output::FORMAT.get_or_init(|| format);
        match self.command {
            Command::Init(args) => init::run(args, format),
            Command::Join(args) => wait(join::run(args, format)),
            Command::Invitation(args) => wait(invitation::run(args, format)),
            Command::Uninstall(args) => wait(uninstall::run(args, format)),
            Command::Name(args) => wait(name::run(args, format)),
            Command::Connection(args) => wait(connection::run(args, format)),
            Command::Serve(args) => serve::run(&args, json),
            Command::Keys(args) => wait(keys::run(args, format)),
            Command::Certs(args) => wait(certs::run(args, format)),
            Command::Login(args) => wait(login::run(args, json)),
            Command::Logout(args) => wait(logout::run(args, json)),
            Command::Whoami(args) => wait(whoami::run(args, format)),
            Command::Account(args) => wait(account::run(args, format)),
            Command::Session(args) => wait(session::run(args, format)),
            Command::SecondFactor(args) => wait(second_factor::run(args, format)),
            Command::Admin(args) => wait(admin::run(args, format)),
            Command::Customer(args) => wait(customer::run(args, format)),
            Command::Apikey(args) => wait(apikey::run(args, format)),
            Command::Archive(args) => wait(archive::run(args, format)),
            Command::Audit(args) => wait(audit::run(args, format)),
            Command::Token(args) => token::run(&args, json),
            Command::Product(args) => wait(product::run(args, format)),
            Command::Image(args) => wait(image::run(args, format)),
            Command::Sale(args) => wait(sale::run(args, format)),
            Command::Order(args) => wait(order::run(args, format)),
            Command::Payment(args) => wait(payment::run(args, format)),
            Command::Waitlist(args) => wait(waitlist::run(args, format)),
            Command::Wishlist(args) => wait(wishlist::run(args, format)),
            Command::Address(args) => wait(address::run(args, format)),
            Command::Event(args) => wait(event::run(args, format)),
            Command::Webhook(args) => wait(webhook::run(args, format)),
            Command::Message(args) => wait(message::run(args, format)),
            Command::Mail(args) => wait(mail::run(args, format)),
            Command::Import(args) => wait(import::run(args, format)),
            Command::Export(args) => wait(export::run(args, format)),
            Command::Settings(args) => wait(settings::run(args, format)),
            Command::Shop(args) => wait(shop::run(args, format)),
            Command::Clock(args) => wait(clock::run(args, format)),
            Command::Cluster(args) => cluster::run(args, format),
            Command::Node(args) => wait(node::run(args, format)),
            Command::Doctor(args) => wait(doctor::run(args, format)),
            Command::Alarm(args) => wait(alarm::run(args, format)),
            Command::Verify(args) => wait(verify::run(args, format)),
            Command::Upgrade(args) => wait(upgrade::run(args, format)),
            Command::Debug(args) => wait(debug::run(args, format)),
            Command::Health(args) => wait(health::run(args, format)),
            Command::Backup(args) => wait(backup::run(args, json)),
            Command::Recover(args) => recover::run(args, json),
            Command::Reopen(args) => wait(reopen::run(args, format)),
            Command::Inspect(args) => inspect::run(&args, json),
            Command::Demo(args) => wait(demo::run(args, json)),
            Command::Rehearse(args) => wait(rehearse::run(args, json)),
            Command::Bench(args) => wait(bench::run(args, json)),
            Command::Completions(args) => Ok(completions::run(&args, Self::command())),
            Command::Manual(args) => manual::run(&args, format),
            Command::Man(args) => man::run(&args, Self::command()),
        }
    }
}

/// Runs a client command on a single thread, which leaves the other cores to the nodes that it talks
/// to.
fn wait(work: impl Future<Output = anyhow::Result<Exit>> + 'static) -> anyhow::Result<Exit> {
    /// Runs `work` to completion. The future is boxed so that the runtime's generic code is compiled
    /// once, not once per command.
    fn run(work: Pin<Box<dyn Future<Output = anyhow::Result<Exit>>>>) -> anyhow::Result<Exit> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.context("cannot start the runtime")?.block_on(work)
    }
    run(Box::pin(work))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cli_definition_passes_claps_debug_assertions() {
        Cli::command().debug_assert();
    }

    #[test]
    fn every_command_has_a_description_and_an_example() {
        for command in Cli::command().get_subcommands() {
            let name = command.get_name();
            assert!(command.get_about().is_some(), "{name} has no description");
            let after = command.get_after_help().map_or_default(ToString::to_string);
            assert!(after.contains(&format!("firstcome {name}")), "{name} shows no example");
        }
    }
}
