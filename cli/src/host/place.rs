//! Where the files of a host go: into the directories of the system, or all into one.
//!
//! Each file is replaced in one step, and `cluster.toml` comes last. So a host with that file is
//! complete, and on any other the command can be run again.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::Write as _;
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _, chown};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use firstcome_config::Config;
use firstcome_secrets::keys::MasterKey;
use firstcome_terminal::credentials::{self, HOST_DIR};
use firstcome_terminal::exit::{Exit, ExitError};

use super::settings::{KEY_FILE, SettingsFile};
use super::template::{absolute, program, quoted};
use super::unit;

const USER: &str = "firstcome";
const SYSTEM_DATA: &str = "/var/lib/firstcome";
/// The unit may write there, for a `backup.dir` that is set later.
const SYSTEM_BACKUPS: &str = "/var/backups/firstcome";
/// The package brings this file, and it holds nobody's choices.
const PACKAGED: &str = include_str!("../../../deploy/debian/cluster.toml");

pub(crate) struct Place {
    dir: PathBuf,
    /// Above the data directory.
    pub(crate) data: String,
    is_system: bool,
}

impl Place {
    /// This directory, or else those of the system.
    pub(crate) fn new(dir: Option<&Path>) -> Result<Self, ExitError> {
        if let Some(dir) = dir.map(absolute).transpose()? {
            return Ok(Self { data: format!("{dir}/data"), dir: dir.into(), is_system: false });
        }
        if !rustix::process::geteuid().is_root() {
            let message = format!("this creates a user and writes {HOST_DIR}: run it with sudo");
            return Err(ExitError::new(Exit::Usage, message));
        }
        Ok(Self { dir: HOST_DIR.into(), data: SYSTEM_DATA.to_owned(), is_system: true })
    }

    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    pub(crate) fn settings_file(&self) -> PathBuf {
        self.dir.join("cluster.toml")
    }

    pub(crate) fn key_file(&self) -> PathBuf {
        self.dir.join(KEY_FILE)
    }

    pub(crate) fn has_systemd(&self) -> bool {
        self.is_system && unit::is_systemd_running()
    }

    /// The settings of a host that is set up already.
    pub(crate) fn installed(&self) -> Result<Option<Config>, ExitError> {
        let (file, mut config) = (self.settings_file(), Config::default());
        if !file.exists() || fs::read_to_string(&file).is_ok_and(|text| text == PACKAGED) {
            return Ok(None);
        }
        config.read_file(&file)?;
        if config.settings.own_entry().is_none()
            || config.settings.master_key_file() != Some(&self.key_file())
        {
            let message = format!(
                "{} was written by hand, and is left alone: move it away first",
                file.display()
            );
            return Err(ExitError::new(Exit::Refused, message));
        }
        Ok(Some(config))
    }

    /// Fails if a node has data here. New settings or another key would make it unreadable.
    pub(crate) fn require_no_data(&self) -> anyhow::Result<()> {
        let mut dirs = fs::read_dir(&self.data).into_iter().flatten().flatten().map(|it| it.path());
        let Some(dir) = dirs.find(|dir| dir.join("node.json").exists()) else { return Ok(()) };
        let message = format!("{} has the data of a node: move it away first", dir.display());
        Err(ExitError::new(Exit::Identity, message).into())
    }

    /// Writes the master key and the files that the settings name.
    pub(crate) fn write_files(
        &self,
        settings: &SettingsFile,
        master: &MasterKey,
    ) -> anyhow::Result<()> {
        let (key, text) = (self.key_file(), master.to_file_text());
        if key.exists() && !credentials::load(&key).is_ok_and(|old| old.to_file_text() == text) {
            // Somebody's backups may need it.
            let kept = (1..u16::MAX)
                .map(|at| key.with_extension(format!("key.old{at}")))
                .find(|it| !it.exists());
            fs::rename(&key, kept.unwrap_or_default())?;
        }
        self.write_private(&key, &text)?;
        settings.files.iter().try_for_each(|(name, text)| {
            anyhow::ensure!(!name.contains('/'), "{name} is not the name of a file");
            self.write_private(&self.dir.join(name), text)
        })
    }

    /// Writes everything. `permit` is the file that lets the node form a cluster, or join one.
    pub(crate) fn install(
        &self,
        (text, config): (&str, &Config),
        settings: &SettingsFile,
        master: &MasterKey,
        permit: &Path,
    ) -> anyhow::Result<()> {
        let writable = config.settings.backup_dirs();
        if self.is_system {
            if self.owner().is_err() {
                let home =
                    ["--no-create-home", "--home-dir", SYSTEM_DATA, "--shell", "/usr/sbin/nologin"];
                unit::run(
                    "useradd",
                    &[&["--system", "--user-group"], &home[..], &[USER]].concat(),
                )?;
            }
            let text = unit::text(&program()?, &self.settings_file(), &writable)?;
            replace(Path::new(unit::FILE), &text, 0o644, None)?;
        }
        self.write_files(settings, master)?;
        if let Some((_, group)) = self.owner()? {
            chown(&self.dir, Some(0), Some(group))?;
            fs::set_permissions(&self.dir, Permissions::from_mode(0o750))?;
        }
        // A directory that exists may be a network disk, whose owner is not ours to change.
        let usual = self.is_system.then_some(Path::new(SYSTEM_BACKUPS));
        let missing =
            writable.iter().map(PathBuf::as_path).chain(usual).filter(|dir| !dir.exists());
        missing.chain(permit.parent()).try_for_each(|dir| self.create_private_dir(dir))?;
        // The package leaves a permit for a new shop.
        drop(fs::remove_file(Path::new(&self.data).join("n1.new")));
        self.write_private(permit, "")?;
        replace(&self.settings_file(), text, 0o644, None)
    }

    /// Writes a file that only the node's user may read. Until that user exists, root owns it.
    pub(crate) fn write_private(&self, file: &Path, text: &str) -> anyhow::Result<()> {
        replace(file, text, 0o600, self.owner().ok().flatten())
    }

    fn create_private_dir(&self, dir: &Path) -> anyhow::Result<()> {
        let owner = self.owner()?;
        let create = || {
            dir.parent().map_or(Ok(()), fs::create_dir_all)?;
            DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
            owner.map_or(Ok(()), |(user, group)| chown(dir, Some(user), Some(group)))
        };
        create().with_context(|| format!("cannot create {}", dir.display()))
    }

    /// The ids of the user `firstcome` and its group; `None` with `--dir`, which installs no user.
    fn owner(&self) -> anyhow::Result<Option<(u32, u32)>> {
        let id = |which| anyhow::Ok(unit::run("id", &[which, USER])?.parse()?);
        self.is_system.then(|| Ok((id("-u")?, id("-g")?))).transpose()
    }

    /// The command that runs the node without systemd.
    pub(crate) fn start_command(&self) -> anyhow::Result<String> {
        let (program, file) = (program()?, self.settings_file());
        let is_open =
            |path: &Path| path.metadata().is_ok_and(|it| it.permissions().mode() & 1 == 1);
        let as_user = self.is_system
            && Path::new(&program).ancestors().all(is_open)
            && unit::run("setpriv", &["--version"]).is_ok();
        let user = format!(
            "setpriv --reuid {USER} --regid {USER} --clear-groups --inh-caps +net_bind_service \
             --ambient-caps +net_bind_service "
        );
        let (program, file) = (quoted(&program), quoted(&file.to_string_lossy()));
        Ok(format!(
            "{}{program} serve --config {file} --form-once",
            if as_user { &user } else { "" }
        ))
    }
}

fn replace(file: &Path, text: &str, mode: u32, owner: Option<(u32, u32)>) -> anyhow::Result<()> {
    let write = || {
        let dir = file.parent().unwrap_or(file);
        fs::create_dir_all(dir)?;
        let mut new = tempfile::NamedTempFile::new_in(dir)?;
        new.write_all(text.as_bytes())?;
        new.as_file().set_permissions(Permissions::from_mode(mode))?;
        owner.map_or(Ok(()), |(user, group)| chown(new.path(), Some(user), Some(group)))?;
        new.as_file().sync_all()?;
        new.persist(file)?;
        File::open(dir)?.sync_all()
    };
    write().with_context(|| format!("cannot write {}", file.display()))
}
