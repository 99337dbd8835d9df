//! The scripts that version 0.6 had for the same work. They never run: a plan's number is a digest of
//! its scripts, so they are needed to recognize a plan that 0.6 has saved.

use super::{STOP_PACKAGE, scripts};
use crate::logic::{
    script::{Script, quote},
    steps::files::DURABLE,
};

/// The text that `script` had in 0.6. It can contain a mirror's login.
pub(crate) fn text_of(script: &Script) -> String {
    let purge = format!("{STOP_PACKAGE}\n{}remove_drop_in\n", include_str!("purge_package.sh"));
    let text = script
        .text
        .replace(&purge, &[DURABLE, include_str!("v0_6/purge_package.txt")].concat())
        .replace(include_str!("probe_no_package.sh"), include_str!("v0_6/probe_no_package.txt"))
        .replace(scripts::SOURCE, include_str!("v0_6/source.txt"))
        .replace(scripts::LOGIN, "")
        .replace(include_str!("scripts/download.sh"), include_str!("v0_6/download.txt"));

    let source = text.lines().find_map(|line| line.strip_prefix("source="));
    let (Some(source), Some(login)) = (source, &script.mirror_login) else { return text };
    let url = source.trim_matches('\'').replacen("://", &format!("://{}@", login.reveal()), 1);
    text.replacen(source, &quote(&url), 1)
}
