//! A new machine for a member.

use color_eyre::eyre::Result;

use super::run::up;
use crate::{
    cli::{How, Replace, Up},
    exit::Exit,
    steps::reconcile::operation::REPLACE,
};

pub(crate) fn replace(how: &How, args: Replace) -> Result<Exit> {
    let Replace { node, target, accept_new_host_keys } = args;
    let request = (REPLACE.request)(Some(&node), 0);
    up(how, &Up { target, accept_new_host_keys, ..Up::default() }, request)
}
