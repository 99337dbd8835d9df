//! Chooses how machines get their privileges, and the folder that goes with that choice.

use std::{
    path::{Path, PathBuf},
    sync::LazyLock,
};

use directories::ProjectDirs;

use super::{
    DEFAULT_DIR, Options, command,
    error::Error,
    is_practice_dir,
    lab_dir::{LabDir, caller_uid, validate_path},
    namespace, needs_root,
};
use crate::base::input_file::real_path;

static CAN_SUDO: LazyLock<bool> =
    LazyLock::new(|| command::run("sh", &["-c", include_str!("mode/can_sudo.sh")]).is_ok());

/// How quorate gets the privileges to manage machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// The caller is root.
    Root,
    Sudo,
    /// The caller is root only inside a user namespace.
    Rootless,
}

impl Mode {
    /// Existing machines keep their mode. New ones use root if it is available.
    pub fn of(options: &Options) -> Self {
        if namespace::owner().is_some() {
            return Self::Rootless;
        }
        if !needs_root() {
            return Self::Root;
        }
        let rootless = match LabDir::open(&options.dir) {
            Some(lab_dir) => lab_dir.is_rootless(),
            None => options.without_root || Some(&options.dir) == user_dir().as_ref() || !*CAN_SUDO,
        };
        if rootless { Self::Rootless } else { Self::Sudo }
    }
}

/// Refuses machines that the caller cannot manage, before sudo prompts or a namespace is created.
///
/// # Errors
/// If the folder's path is invalid, the machines are another user's, or their mode is not the requested one.
pub fn ensure_manageable(options: &Options) -> Result<(), Error> {
    validate_path(&options.dir)?;
    if options.without_root && Mode::of(options) == Mode::Root {
        return Err(Error::RootlessAsRoot);
    }
    let Some(lab_dir) = LabDir::open(&options.dir) else { return Ok(()) };
    lab_dir.ensure_callers()?;
    if options.without_root && !lab_dir.is_rootless() {
        return Err(Error::BuiltWithRoot(options.dir.clone()));
    }
    Ok(())
}

/// Returns the ID of the user who owns the machines in `dir`, unless that is the caller.
pub fn other_owner(dir: &Path) -> Option<u32> {
    LabDir::open(dir).map(|lab_dir| lab_dir.owner()).filter(|owner| *owner != caller_uid())
}

/// The folder for a user's machines without root. Root has none.
fn user_dir() -> Option<PathBuf> {
    let is_user = needs_root() || namespace::owner().is_some();
    if !is_user {
        return None;
    }
    let dirs = ProjectDirs::from("", "", "quorate")?;
    Some(dirs.data_local_dir().join("practice"))
}

/// The folder in which to look for machines: the user's own if it has any, or else the system's.
pub fn existing_dir() -> PathBuf {
    user_dir().filter(|dir| is_practice_dir(dir)).unwrap_or_else(|| DEFAULT_DIR.into())
}

/// Returns `dir` if commands need `--dir` to find its machines, which may not be built yet.
pub fn custom_dir(dir: &Path) -> Option<&Path> {
    let mut defaults = user_dir().into_iter().chain([existing_dir()]);
    defaults.all(|default| real_path(&default) != real_path(dir)).then_some(dir)
}

/// The folder in which to start machines: where the caller has some, or else where they can be
/// created.
pub fn default_dir(without_root: bool) -> PathBuf {
    let system = Path::new(DEFAULT_DIR);
    let can_use_system = || match (without_root, is_practice_dir(system)) {
        (true, _) => false,
        (false, true) => other_owner(system).is_none(),
        // Inside the namespace, the question of sudo has been answered.
        (false, false) => namespace::owner().is_none() && *CAN_SUDO,
    };
    let preferred = user_dir().filter(|dir| is_practice_dir(dir) || !can_use_system());
    preferred.unwrap_or_else(|| system.to_owned())
}
