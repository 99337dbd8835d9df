//! Continuing after most disks are lost.

use color_eyre::eyre::Result;

use super::run::up;
use crate::{
    cli::{How, Recover, Up},
    exit::Exit,
    steps::{Request, reconcile::operation::RECOVER},
};

pub(crate) fn recover(how: &How, Recover { target, gone }: Recover) -> Result<Exit> {
    up(how, &Up { target, ..Up::default() }, Request { gone, ..(RECOVER.request)(None, 0) })
}
