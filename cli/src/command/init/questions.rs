//! The interactive prompts of `init`. Each may be left empty, and is repeated after an invalid answer.

use std::fmt::Display;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::Context as _;
use firstcome_config::parse_host;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;

use super::{Answers, Relay, plan, settings};
use crate::host::template::absolute;

pub(super) fn ask() -> anyhow::Result<Answers> {
    output::note("Press Enter for the answer in brackets. All of it can be changed later.\n");
    let mut answers = Answers {
        name: optional("Name of the shop [later]", FromStr::from_str)?,
        url: optional("Its address, such as shop.example [this machine only]", FromStr::from_str)?,
        nodes: optional("Nodes: 1, or 3 to survive a failure [1]", |text| match text {
            "1" => Ok(1),
            "3" => Ok(3),
            _ => Err("type 1 or 3"),
        })?,
        ..Answers::default()
    };
    if answers.nodes == Some(3) && answers.url.is_some() {
        let question = "Their three machines, such as 10.0.0.1,10.0.0.2,10.0.0.3 [all on this one]";
        answers.hosts = optional(question, hosts)?.unwrap_or_default();
        if !plan::are_addresses(&answers.hosts) {
            let question = "IP address from which the proxy reaches them";
            answers.proxy_address = Some(required(question, plan::parse_network)?);
        }
    }
    answers.relay = relay(&answers)?;
    answers.backup_dir = optional("Directory for hourly backups [later]", |text| {
        if text.starts_with('~') {
            return Err("write the path without ~".to_owned());
        }
        absolute(Path::new(text)).map(PathBuf::from).map_err(|error| error.message)
    })?;
    output::note("");
    Ok(answers)
}

fn hosts(text: &str) -> Result<Vec<String>, &'static str> {
    let hosts = text.split(',').map(|host| parse_host(host.trim()));
    let hosts = hosts.collect::<Result<Vec<_>, _>>()?;
    plan::require_three(&hosts).map(|()| hosts)
}

fn relay(answers: &Answers) -> anyhow::Result<Relay> {
    let smtp_host = optional("Mail relay, such as smtp.example.com [later]", parse_host)?;
    if smtp_host.is_none() {
        return Ok(Relay::default());
    }
    let smtp_port = optional("Its port [587]", FromStr::from_str)?;
    let smtp_user = optional("Its user [no login]", String::from_str)?;
    let mut password = None;
    while smtp_user.is_some() && password.as_ref().is_none_or(String::is_empty) {
        let typed = rpassword::prompt_password("That user's password: ");
        password = Some(typed.context("cannot read the password from the terminal")?);
    }
    let mail_from = match settings::default_sender(answers) {
        Some(sender) => optional(&format!("Sender of mails [{sender}]"), FromStr::from_str)?,
        None => Some(required("Sender of mails, such as shop@example.com", FromStr::from_str)?),
    };
    Ok(Relay { smtp_host, smtp_port, smtp_user, password, mail_from, ..Relay::default() })
}

fn required<T, E: Display>(
    question: &str,
    parse: impl Fn(&str) -> Result<T, E>,
) -> anyhow::Result<T> {
    loop {
        if let Some(answer) = optional(question, &parse)? {
            return Ok(answer);
        }
    }
}

fn optional<T, E: Display>(
    question: &str,
    parse: impl Fn(&str) -> Result<T, E>,
) -> anyhow::Result<Option<T>> {
    loop {
        write!(io::stderr(), "{question}: ")?;
        let mut line = String::new();
        if io::stdin().read_line(&mut line)? == 0 {
            output::note("");
            return Err(ExitError::new(Exit::Refused, "canceled: nothing was written").into());
        }
        match line.trim() {
            "" => return Ok(None),
            text => match parse(text) {
                Ok(answer) => return Ok(Some(answer)),
                Err(wrong) => output::note(&format!("  {wrong}")),
            },
        }
    }
}
