//! Edits a cluster file, and keeps its comments, order and layout.

use toml_edit::{DocumentMut, InlineTable, Item, Table, TableLike, Value};

use super::{FileError, Problem, etcd::flag_name};

const BYTE_ORDER_MARK: char = '\u{feff}';

/// A change to the file, as the user typed it. Parsing the result validates it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Edit<'a> {
    /// An empty `ssh_host` is left out.
    AddMember {
        name: &'a str,
        address: &'a str,
        ssh_host: &'a str,
    },
    RemoveMember(&'a str),
    /// An empty `source` selects etcd's release page.
    Release {
        version: &'a str,
        source: &'a str,
    },
    /// An empty `value` removes the setting.
    Setting {
        flag: &'a str,
        value: &'a str,
    },
}

impl Edit<'_> {
    /// Returns the edited text of a valid cluster file.
    pub(crate) fn apply(self, text: &str) -> Result<String, FileError> {
        let content = text.trim_start_matches(BYTE_ORDER_MARK).replace("\r\n", "\n");
        let mut document: DocumentMut =
            content.parse().map_err(|error: toml_edit::TomlError| FileError {
                line: None,
                problem: Problem::Syntax(error.message().to_owned()),
            })?;
        let root = document.as_table_mut();
        let edited = match self {
            Self::AddMember { name, address, ssh_host } => {
                let ssh_host = Some(("ssh_host", ssh_host)).filter(|_| !ssh_host.is_empty());
                add_member(root, [("name", name), ("address", address)].into_iter().chain(ssh_host))
            }
            Self::RemoveMember(name) => remove_member(&mut document, name),
            Self::Release { version, source } => set_release(root, version, source),
            Self::Setting { flag, value } => set_setting(root, flag, value),
        };
        let Some(mut edited) = edited.map(|()| document.to_string()) else {
            return Ok(text.to_owned());
        };
        if text.contains("\r\n") {
            edited = edited.replace('\n', "\r\n");
        }
        if text.starts_with(BYTE_ORDER_MARK) {
            edited.insert(0, BYTE_ORDER_MARK);
        }
        Ok(edited)
    }
}

/// The `source` of `[etcd]` as it is written, without resolving a relative path.
pub(crate) fn written_source(text: &str) -> Option<String> {
    let document: DocumentMut = text.parse().ok()?;
    Some(document.get("etcd")?.get("source")?.as_str()?.to_owned())
}

fn add_member<'a>(root: &mut Table, keys: impl Iterator<Item = (&'a str, &'a str)>) -> Option<()> {
    let member: InlineTable = keys.collect();
    match root.get_mut("members")? {
        Item::ArrayOfTables(members) => members.push(member.into_table()),
        inline => {
            let members = inline.as_array_mut()?;
            let last = members.iter().last()?.decor().prefix().and_then(|text| text.as_str());
            let indent = last.and_then(|text| text.get(text.rfind('\n')?..)).unwrap_or(" ");
            let member = Value::from(member).decorated(indent, "");
            members.push_formatted(member);
        }
    }
    Some(())
}

fn remove_member(document: &mut DocumentMut, name: &str) -> Option<()> {
    let has_name = |member: &dyn TableLike| member.get("name").and_then(Item::as_str) == Some(name);
    let members = match document.get_mut("members")? {
        Item::ArrayOfTables(members) => members,
        inline => {
            let is_kept = |member: &Value| member.as_inline_table().is_none_or(|m| !has_name(m));
            inline.as_array_mut()?.retain(is_kept);
            return Some(());
        }
    };
    let index = members.iter().position(|member| has_name(member))?;
    let above = text_above(members.get(index)?);
    members.remove(index);
    // Comments above the first member describe the list. Those right above another describe it.
    let kept = match above.rfind("\n\n") {
        _ if index == 0 => above.as_str(),
        Some(end) => above.get(..end + 2)?,
        None => "",
    };
    if !kept.contains('#') {
        return Some(());
    }
    if let Some(next) = members.get_mut(index) {
        let text = format!("{kept}{}", text_above(next).trim_start_matches('\n'));
        next.decor_mut().set_prefix(text);
    } else {
        let end = document.trailing().as_str().unwrap_or_default();
        document.set_trailing(format!("{}\n{end}", kept.trim_end()));
    }
    Some(())
}

fn text_above(table: &Table) -> String {
    table.decor().prefix().and_then(|text| text.as_str()).unwrap_or_default().to_owned()
}

fn set_release(root: &mut Table, version: &str, source: &str) -> Option<()> {
    let etcd = child_table(root, "etcd")?;
    set(etcd, "version", version.into());
    if source.is_empty() {
        etcd.remove("source");
    } else {
        set(etcd, "source", source.into());
    }
    Some(())
}

fn set_setting(root: &mut Table, flag: &str, value: &str) -> Option<()> {
    let flag = flag_name(flag);
    let settings = child_table(child_table(root, "etcd")?, "settings")?;
    let key = settings.iter().map(|(key, _)| key).find(|key| flag_name(key) == flag);
    let key = key.map_or(flag, str::to_owned);
    if value.is_empty() {
        return settings.remove(&key).map(drop);
    }
    let number = value.parse::<i64>().ok().filter(|number| number.to_string() == value);
    let typed = number.map(Value::from).or_else(|| value.parse::<bool>().ok().map(Value::from));
    set(settings, &key, typed.unwrap_or_else(|| value.into()));
    Some(())
}

/// Creates the table if it is missing. It gets a header only once it has a key.
fn child_table<'a>(parent: &'a mut dyn TableLike, key: &str) -> Option<&'a mut dyn TableLike> {
    if !parent.contains_key(key) {
        let mut table = Table::new();
        table.set_implicit(true);
        parent.insert(key, Item::Table(table));
    }
    parent.get_mut(key)?.as_table_like_mut()
}

/// Keeps the comments above and beside an existing value.
fn set(table: &mut dyn TableLike, key: &str, mut value: Value) {
    match table.get_mut(key).and_then(Item::as_value_mut) {
        Some(old) if old.as_str().is_some() && old.as_str() == value.as_str() => {}
        Some(old) => {
            value.decor_mut().clone_from(old.decor());
            *old = value;
        }
        None => drop(table.insert(key, Item::Value(value))),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::cluster::file::read_all;

    const SAMPLE: &str = include_str!("../../../assets/cluster.toml");
    const HEAD: &str = "version = 1\nname = \"a\"\ntoken = \"t\"\n\
                        tls = { ca = \"c\", cert = \"c\", key = \"k\" }\n";
    const ADD: Edit<'_> = Edit::AddMember { name: "n9", address: "10.0.0.9", ssh_host: "" };
    const ADDED: &str = "\n[[members]]\nname = \"n9\"\naddress = \"10.0.0.9\"\n";

    fn edited(text: &str, edit: Edit<'_>) -> String {
        let edited = edit.apply(text).unwrap();
        read_all(&edited, Path::new("/lab"), None).expect(&edited);
        edited
    }

    fn member(n: u8) -> String {
        format!("[[members]]\nname = \"n{n}\"\naddress = \"10.0.0.{n}\"\n")
    }

    #[test]
    fn adding_and_removing_a_member_gives_the_same_bytes() {
        let windows = format!("\u{feff}{}", SAMPLE.replace('\n', "\r\n"));
        assert_eq!(edited(SAMPLE, ADD), format!("{SAMPLE}{ADDED}"));
        assert_eq!(edited(&windows, ADD), format!("{windows}{}", ADDED.replace('\n', "\r\n")));
        let inline = format!(
            "{HEAD}members = [\n  # first\n  {{ name = \"n1\", address = \"10.0.0.1\" }},\n]\n"
        );
        for text in [SAMPLE, &windows, &inline] {
            assert_ne!(edited(text, ADD), text);
            assert_eq!(edited(&edited(text, ADD), Edit::RemoveMember("n9")), text);
        }
    }

    #[test]
    fn a_removed_member_takes_only_its_own_comment_along() {
        let [n1, n2, n3] = [1, 2, 3].map(member);
        let text = format!("{HEAD}\n# All\n{n1}\n# Rack 2\n\n# old\n{n2}\n# Rack 3\n\n{n3}");
        for (name, rest) in [
            ("n1", format!("# All\n# Rack 2\n\n# old\n{n2}\n# Rack 3\n\n{n3}")),
            ("n2", format!("# All\n{n1}\n# Rack 2\n\n# Rack 3\n\n{n3}")),
            ("n3", format!("# All\n{n1}\n# Rack 2\n\n# old\n{n2}\n# Rack 3\n")),
        ] {
            assert_eq!(edited(&text, Edit::RemoveMember(name)), format!("{HEAD}\n{rest}"));
        }
    }

    #[test]
    fn a_setting_keeps_its_spelling_and_comments() {
        let with = |lines: &str| format!("{HEAD}[etcd.settings]\n{lines}{}", member(1));
        let text = with("# why\nETCD_MAX_WALS = 3  # was 5\n");
        for (flag, value, lines) in [
            ("--max-wals", "7", "# why\nETCD_MAX_WALS = 7  # was 5\n"),
            ("max-wals", "", ""),
            ("log-level", "", "# why\nETCD_MAX_WALS = 3  # was 5\n"),
            ("pre_vote", "true", "# why\nETCD_MAX_WALS = 3  # was 5\npre-vote = true\n"),
            ("x", "007 # y", "# why\nETCD_MAX_WALS = 3  # was 5\nx = \"007 # y\"\n"),
        ] {
            assert_eq!(edited(&text, Edit::Setting { flag, value }), with(lines), "{flag}");
        }
    }

    #[test]
    fn releases_and_settings_fit_into_every_layout() {
        for etcd in [
            "",
            "[etcd]\nversion = '3.5.36'\nsource = 'old'\n",
            "[etcd.settings]\n",
            "etcd = { version = \"3.5.36\" }\n",
            "etcd.version = \"3.5.36\"\n",
        ] {
            let text = format!("{HEAD}{etcd}{}", member(1));
            let text = edited(&text, Edit::Release { version: "3.6.17", source: "new" });
            let text = edited(&text, Edit::Setting { flag: "max-wals", value: "7" });
            let (_, read) = read_all(&text, Path::new("/lab"), None).unwrap();
            assert_eq!(read.version.unwrap().to_string(), "3.6.17", "{text}");
            assert_eq!(read.settings["max-wals"], "7", "{text}");
            assert_eq!(written_source(&text).as_deref(), Some("new"));
            let upstream = edited(&text, Edit::Release { version: "3.6.17", source: "" });
            assert_eq!(written_source(&upstream), None);
        }
    }
}
