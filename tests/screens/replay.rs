//! Replays, and the logs that they show.

pub(crate) mod damage;
pub(crate) mod demo;
mod exports;
pub(crate) mod life;
pub(crate) mod logs;
pub(crate) mod playback;
pub(crate) mod stops;
