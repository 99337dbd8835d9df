//! The names that the wizard suggests. They are the lab's, until the user enters others.

use super::rows::{COLUMNS, default_name, is_default_name, is_untouched, rows};
use crate::{
    cluster::{ClusterName, MemberName},
    ui::screen::{
        Context,
        input::old_form::{Field, Form},
    },
};

/// Moves a name from the address `field` to its own, unless the user has named that row already.
pub(crate) fn move_misplaced_name(form: &mut Form, field: usize) {
    let Some(name_field) = field.checked_sub(1) else { return };
    let text = form.text(field).to_owned();
    let is_name = text.starts_with(char::is_alphabetic) && text.parse::<MemberName>().is_ok();
    let name = form.text(name_field);
    if is_name && (name.is_empty() || is_default_name(name)) {
        form.fields[name_field] = Field::new("name", &text);
        form.set(field, "");
        form.focus = field;
    }
}

/// Adapts the suggested names of the rows, and that of the cluster, to the user's own names.
pub(crate) fn follow_own_names(cx: &mut Context) {
    let form = &mut cx.answers.nodes.form;
    let has_own_name = names(form).any(|name| !is_default_name(name));
    for row in 0..rows(form) {
        if is_untouched(form, row) {
            if has_own_name {
                form.set(row * COLUMNS, "");
            }
        } else if form.text(row * COLUMNS).is_empty() {
            let name = if has_own_name { neutral_name(row + 1) } else { default_name(row + 1) };
            form.fields[row * COLUMNS] = Field::suggested("name", &name);
        }
    }

    let suggested = cluster_name(form);
    cx.answers.etcd.suggest_name(&suggested);
}

/// The name of the `n`th member, for machines that are not the lab's.
pub(super) fn neutral_name(n: usize) -> String {
    format!("member-{n}")
}

/// `icc-etcd` for `icc-etcd-1` and its siblings, `db-etcd` for `db1` and `db2`, or else `etcd`.
pub(super) fn cluster_name(form: &Form) -> String {
    let mut stems =
        names(form).map(|name| name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-'));
    let stem = stems.next().unwrap_or_default();
    let is_distinctive = stem.len() > 1 && stem != "member" && stems.all(|next| next == stem);

    let name = if stem.contains("etcd") { stem.to_owned() } else { format!("{stem}-etcd") };
    if is_distinctive && name.parse::<ClusterName>().is_ok() { name } else { "etcd".to_owned() }
}

fn names(form: &Form) -> impl Iterator<Item = &str> {
    (0..rows(form)).map(|row| form.text(row * COLUMNS)).filter(|name| !name.is_empty())
}
