//! Offers to copy the keys that a command needs from the nodes.

use std::{
    env,
    io::{self, IsTerminal},
};

use color_eyre::eyre::Result;
use itertools::Itertools;

use super::{
    args::{GlobalArgs, Target},
    output::print_note,
};
use crate::{
    app::{
        self,
        cluster_file::LoadedCluster,
        keys::{
            self, KeyError, MissingKey,
            search::{KeySearch, lacks_root_user},
        },
    },
    logic::script::quote,
    pki::files,
    runtime::engine::connector::ssh::SshConnector,
    ui::plain::ask,
};

const FLAG: &str = "--copy-keys";

/// The keys that a command uses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    /// It works without keys, and copies them only if the flag says so.
    None,
    /// It only connects to the members.
    Any,
    /// It compares the nodes' files with the folder's. A run reports the keys that no node has.
    All,
}

/// Fails if the user does not agree, or if there is no key to connect with.
pub(crate) fn obtain(
    global: &GlobalArgs,
    target: &Target,
    loaded: &mut LoadedCluster,
    connector: &SshConnector,
    need: Need,
) -> Result<()> {
    let missing = if target.copy_keys {
        keys::missing_with(loaded, &files::read_pem)
    } else {
        keys::missing(loaded)
    };
    let wants_root_user = target.copy_keys && need == Need::All && lacks_root_user(loaded);

    let has_enough = match need {
        Need::None if !target.copy_keys => true,
        Need::Any if !target.copy_keys => keys::can_connect(loaded, &missing),
        _ => missing.is_empty() && !wants_root_user,
    };
    if has_enough {
        return Ok(());
    }

    let search = KeySearch::run(loaded, &missing, connector);
    let obstacles = search.obstacles(loaded);
    let refuse = |keys: &[MissingKey], lead: &str| {
        let advice = format!("{lead}: {}", command_with_flag());
        app::Error::from(KeyError::new(keys, obstacles.iter().cloned().chain([advice])))
    };
    if search.has_offer() && !target.copy_keys && !agrees(global, &missing) {
        return Err(refuse(&missing, "To copy the keys that the nodes have").into());
    }

    let mut report = search.copy(loaded, connector)?;
    if wants_root_user {
        report.extend(search.copy_root_user(loaded, connector)?);
    }
    if need != Need::None && !keys::can_connect(loaded, search.unavailable()) {
        let lead = if search.has_asked_all() {
            "Get the key from another copy of the folder, or renew the certificates. Then run"
        } else {
            "Once you can log in to a node, run this in a terminal"
        };
        return Err(refuse(search.unavailable(), lead).into());
    }

    for sentence in obstacles.iter().chain(&report) {
        print_note(global, sentence)?;
    }
    Ok(())
}

/// `--yes` is not consent to copy a key, and must not wait for an answer.
fn agrees(global: &GlobalArgs, missing: &[MissingKey]) -> bool {
    if global.json || global.yes || !io::stdin().is_terminal() {
        return false;
    }

    let sentences = missing.iter().map(MissingKey::sentence).join("\n");
    let question =
        format!("{sentences}\n{}\nCopy the keys from the nodes? (yes or no) ", keys::WARNING);
    ask::confirm(&question, "yes") == Some(true)
}

fn command_with_flag() -> String {
    let words = env::args_os().skip(1).map(|word| quote(&word.to_string_lossy()).into_owned());
    let mut words: Vec<_> = words.filter(|word| word != FLAG).collect();
    let end_of_flags = words.iter().position(|word| word == "--").unwrap_or(words.len());
    words.insert(end_of_flags, FLAG.to_owned());
    format!("quorate {}", words.join(" "))
}
