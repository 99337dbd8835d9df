//! Continuing after most disks are lost.

use color_eyre::eyre::Result;

use super::{How, Recover, Up, run::up};
use crate::{
    exit::Exit,
    steps::{Request, reconcile::operation::RECOVER},
};

pub(super) fn recover(how: &How, Recover { target, gone }: Recover) -> Result<Exit> {
    up(how, &Up { target, ..Up::default() }, Request { gone, ..(RECOVER.request)(None, 0) })
}
