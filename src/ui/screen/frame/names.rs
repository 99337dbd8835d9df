//! Fits members' names into a narrow column, without cutting them where that can be avoided.

use super::Context;
use crate::ui::screen::kit::text;

/// Shortens `name` to `cells` by dropping as few leading words as possible, of those that most
/// names share: `icc-etcd-1` becomes `etcd-1`, and then `1`. Only a name that is still too long is
/// truncated.
pub(crate) fn fit<'a>(
    name: &str,
    all: impl IntoIterator<Item = &'a str, IntoIter: Clone>,
    cells: usize,
) -> String {
    text::fit_end(short_forms(name, all, cells).first().unwrap_or(&name), cells)
}

/// Like [`fit`], but leaves out all shared words.
pub(crate) fn shortest<'a>(
    name: &str,
    all: impl IntoIterator<Item = &'a str, IntoIter: Clone>,
    cells: usize,
) -> String {
    text::fit_end(short_forms(name, all, cells).last().unwrap_or(&name), cells)
}

/// The suffixes of `name` that fit and still distinguish it from the other names, longest first.
fn short_forms<'a, 'n>(
    name: &'n str,
    all: impl IntoIterator<Item = &'a str, IntoIter: Clone>,
    cells: usize,
) -> Vec<&'n str> {
    let all = all.into_iter();
    let prefixes = name.match_indices(['-', '.', '_']).filter_map(|(at, _)| name.get(..=at));
    let can_drop = |prefix: &&str| {
        let mut rests = all.clone().filter_map(|name| name.strip_prefix(prefix));
        let is_common = 2 * rests.clone().count() > all.clone().count();
        let is_taken = |rest| !prefix.is_empty() && all.clone().any(|name| name == rest);
        is_common && rests.all(|rest| text::width(rest) <= cells && !is_taken(rest))
    };

    std::iter::once("")
        .chain(prefixes)
        .filter(can_drop)
        .filter_map(|prefix| name.strip_prefix(prefix))
        .collect()
}

/// [`fit`] for one of the run's nodes.
pub(crate) fn of_node(cx: &Context, name: &str, cells: usize) -> String {
    let all = || cx.run.nodes.iter().map(|node| node.plan.name.as_str());
    // Fast path: names usually fit, and this runs for every row of every frame.
    if all().chain([name]).all(|name| name.len() <= cells) {
        return name.to_owned();
    }
    fit(name, all(), cells)
}

#[test]
fn names_lose_shared_words_and_stay_distinct() {
    for (all, cells, fitted) in [
        (["a-etcd-1", "a-etcd-2", "a-etcd-3"], 8, ["a-etcd-1", "a-etcd-2", "a-etcd-3"]),
        (["a-etcd-8", "a-etcd-9", "a-etcd-10"], 8, ["etcd-8", "etcd-9", "etcd-10"]),
        (["a-etcd-1", "a-etcd-2", "jump"], 4, ["1", "2", "jump"]),
        (["east-1", "west-1", "north-1"], 6, ["east-1", "west-1", "…rth-1"]),
        (["old-db1", "old-db2", "db1"], 6, ["…d-db1", "…d-db2", "db1"]),
    ] {
        assert_eq!(all.map(|name| fit(name, all, cells)), fitted);
    }
}
