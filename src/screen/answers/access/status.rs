//! The status line below the page.

use std::time::Duration;

use super::{At, Row, rows};
use crate::screen::{Context, Overlay};

/// The selected row.
pub(crate) fn marked(cx: &Context) -> Option<Row<'_>> {
    let At::Row(name) = &cx.access.at else { return None };
    rows(cx).into_iter().find(|row| row.name == *name)
}

const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;

pub(super) fn ago(age: Duration) -> String {
    match age.as_secs() {
        0 => "just now".to_owned(),
        s @ 1..MINUTE => format!("{s} s ago"),
        s @ MINUTE..HOUR => format!("{} min ago", s / MINUTE),
        s => format!("{} h ago", s / HOUR),
    }
}

/// How long the status line stays true if nothing happens; `None` if it shows no age.
pub(crate) fn still_for(cx: &Context) -> Option<Duration> {
    let covered = cx.said.is_some()
        || !cx.dialogs.is_empty()
        || cx.overlay.is_some_and(|over| over != Overlay::Why);
    let age = marked(cx).filter(|_| !covered)?.age(cx)?;
    let unit = match age.as_secs() {
        0..MINUTE => 1,
        MINUTE..HOUR => MINUTE,
        _ => HOUR,
    };
    let into = Duration::new(age.as_secs() % unit, age.subsec_nanos());
    Some(Duration::from_secs(unit).saturating_sub(into))
}
