//! Restarting all members, one at a time.

use color_eyre::eyre::Result;

use super::run::up;
use crate::{
    cli::{How, Target, Up},
    exit::Exit,
    steps::reconcile::operation::RESTART,
};

pub(crate) fn restart(how: &How, target: Target) -> Result<Exit> {
    let request = (RESTART.request)(None, jiff::Timestamp::now().as_second());
    up(how, &Up { target, ..Up::default() }, request)
}
