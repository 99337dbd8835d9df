//! What `c` copies from an overlay. Selected with the mouse, its rows would bring their frame along.

use itertools::Itertools;

use super::widgets::{diffs, member_table, script};
use crate::{
    logic::{run_view::table::member_table as etcdctl_table, script::Step},
    ui::screen::frame::{Context, Overlay},
};

/// `None` if the open overlay has nothing to copy. `step` limits the commands, as on the screen.
pub(crate) fn overlay_text(cx: &Context, step: Option<Step>) -> Option<String> {
    let text = match cx.overlay? {
        Overlay::Script => script::commands(cx, step).join("\n"),
        Overlay::Diffs => diffs::of_selected_node(cx)
            .map(|file| format!("{}\n{}\n", file.path, file.diff.join("\n")))
            .join("\n"),
        Overlay::Table => {
            let (members, has_learners) = member_table::shown(cx);
            etcdctl_table(&members, has_learners)
        }
        _ => return None,
    };
    (!text.is_empty()).then_some(text)
}
