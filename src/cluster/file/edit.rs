//! Edits a cluster file, and keeps its comments, order and layout.

use toml_edit::{Array, DocumentMut, InlineTable, Item, Table, TableLike, Value};

use super::{FileError, NO_SCHEDULE, Problem, etcd::flag_name};
use crate::cluster::{Login, TlsPaths};

/// A change to the file, as the user typed it. Parsing the result validates it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Edit<'a> {
    /// An empty `ssh_host` is left out.
    AddMember {
        name: &'a str,
        address: &'a str,
        ssh_host: &'a str,
        login: &'a Login,
    },
    RemoveMember(&'a str),
    Certificates(&'a TlsPaths),
    /// An empty path removes `client_ca`.
    ClientCa(&'a str),
    /// An empty `source` selects etcd's release page.
    Release {
        version: &'a str,
        source: &'a str,
    },
    /// Selects the distribution's package instead of a release.
    Package,
    DataDir(&'a str),
    /// An empty `value` removes the setting.
    Setting {
        flag: &'a str,
        value: &'a str,
    },
    /// The addresses that may reach the client port, separated by commas or spaces.
    Clients(&'a str),
    /// The addresses that may reach the metrics port, separated by commas or spaces.
    Metrics(&'a str),
    /// An empty `schedule` ends the scheduled backups. An empty `keep` selects the default.
    Backup {
        schedule: &'a str,
        keep: &'a str,
    },
}

impl Edit<'_> {
    /// Returns the edited text of a valid cluster file.
    pub(crate) fn apply(self, text: &str) -> Result<String, FileError> {
        let content = text.replace("\r\n", "\n");
        let mut document: DocumentMut =
            content.parse().map_err(|error: toml_edit::TomlError| FileError {
                line: None,
                problem: Problem::Syntax(error.message().to_owned()),
            })?;
        if self.apply_to_document(&mut document).is_none() {
            return Ok(text.to_owned());
        }

        let mut edited = document.to_string();
        if text.contains("\r\n") {
            edited = edited.replace('\n', "\r\n");
        }
        Ok(edited)
    }

    /// Returns `None` if there is nothing to change.
    fn apply_to_document(self, document: &mut DocumentMut) -> Option<()> {
        let root = document.as_table_mut();
        match self {
            Self::AddMember { name, address, ssh_host, login } => {
                let keys = [
                    ("name", Some(name.into())),
                    ("address", Some(address.into())),
                    ("ssh_host", (!ssh_host.is_empty()).then(|| ssh_host.into())),
                    ("ssh_user", login.user.as_deref().map(Value::from)),
                    ("ssh_port", login.port.map(|port| i64::from(port).into())),
                    (
                        "ssh_identity",
                        login.identity.as_ref().map(|key| key.display().to_string().into()),
                    ),
                ];
                let keys = keys.into_iter().filter_map(|(key, value)| Some((key, value?)));
                add_member(root, keys.collect())
            }
            Self::RemoveMember(name) => remove_member(document, name),
            Self::Certificates(paths) => set_certificates(root, paths),
            Self::ClientCa("") => child_table(root, "tls")?.remove("client_ca").map(drop),
            Self::ClientCa(path) => {
                child_table(root, "tls").map(|tls| set(tls, "client_ca", path.into()))
            }
            Self::Release { version, source } => set_release(root, version, source),
            Self::Package => remove_release(root),
            Self::DataDir(dir) => {
                child_table(root, "etcd").map(|etcd| set(etcd, "data_dir", dir.into()))
            }
            Self::Setting { flag, value } => set_setting(root, flag, value),
            Self::Clients(list) => set_sources(root, "clients", list),
            Self::Metrics(list) if list.is_empty() && !has_metrics(root) => None,
            Self::Metrics(list) => set_sources(root, "metrics", list),
            Self::Backup { schedule, keep } => set_backup(root, schedule, keep),
        }
    }
}

/// The `source` of `[etcd]` as it is written, without resolving a relative path.
pub(crate) fn written_source(text: &str) -> Option<String> {
    let document: DocumentMut = text.parse().ok()?;
    Some(document.get("etcd")?.get("source")?.as_str()?.to_owned())
}

/// The items of a typed list, which commas or spaces separate.
pub(crate) fn list_items(list: &str) -> impl Iterator<Item = &str> {
    list.split(|c: char| c == ',' || c.is_whitespace()).filter(|item| !item.is_empty())
}

fn add_member(root: &mut Table, member: InlineTable) -> Option<()> {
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

    // Comments above the first member describe the list. Above any other member, only the last
    // paragraph describes that member.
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

fn set_certificates(root: &mut Table, paths: &TlsPaths) -> Option<()> {
    let tls = child_table(root, "tls")?;
    for (key, path) in [("ca", &paths.ca), ("cert", &paths.cert), ("key", &paths.key)] {
        set(tls, key, path.to_str()?.into());
    }
    Some(())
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

fn remove_release(root: &mut Table) -> Option<()> {
    let etcd = child_table(root, "etcd")?;
    etcd.remove("source");
    etcd.remove("version").map(drop)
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

fn has_metrics(root: &Table) -> bool {
    root.get("firewall").is_some_and(|firewall| firewall.get("metrics").is_some())
}

/// Items that stay keep their place and their comments.
fn set_sources(root: &mut Table, key: &str, list: &str) -> Option<()> {
    let wanted: Vec<_> = list_items(list).collect();
    let firewall = child_table(root, "firewall")?;
    if !firewall.contains_key(key) {
        set(firewall, key, Array::new().into());
    }
    let sources = firewall.get_mut(key)?.as_array_mut()?;

    let matches = |source: &Value, item: &str| source.as_str().map(str::trim) == Some(item);
    for item in &wanted {
        if !sources.iter().any(|source| matches(source, item)) {
            append(sources, (*item).into());
        }
    }
    while let Some(index) =
        position(sources, |source| !wanted.iter().any(|item| matches(source, item)))
    {
        remove_item(sources, index);
    }
    Some(())
}

fn position(array: &Array, predicate: impl Fn(&Value) -> bool) -> Option<usize> {
    array.iter().position(predicate)
}

fn text_before(value: &Value) -> &str {
    value.decor().prefix().and_then(|text| text.as_str()).unwrap_or_default()
}

/// Splits the text between two items at its first line break: a comment before that is beside the
/// first item.
fn split_gap(gap: &str) -> (&str, &str) {
    gap.split_at(gap.find('\n').unwrap_or(0))
}

/// Takes the text between the last item and the closing bracket.
fn take_end(array: &mut Array) -> String {
    let mut end = String::new();
    if let Some(last) = array.iter_mut().last() {
        end.push_str(last.decor().suffix().and_then(|text| text.as_str()).unwrap_or_default());
        last.decor_mut().set_suffix("");
    }
    end + array.trailing().as_str().unwrap_or_default()
}

/// In a list with a line for each item, the new one gets a line too.
fn append(array: &mut Array, value: Value) {
    let end = take_end(array);
    let (beside, rest) = split_gap(&end);
    let indent = match array.iter().last().map(text_before) {
        Some(before) => before.rfind('\n').and_then(|start| before.get(start..)).unwrap_or(" "),
        None => "",
    };
    let indent = if beside.is_empty() || indent.contains('\n') { indent } else { "\n  " };
    let prefix = format!("{beside}{indent}");
    array.push_formatted(value.decorated(prefix, ""));
    array.set_trailing(rest);
}

/// Takes the comments above and beside the item along.
fn remove_item(array: &mut Array, index: usize) {
    let end = take_end(array);
    let removed = array.remove(index);
    let before = text_before(&removed);
    let next = array.get_mut(index);
    let after = next.as_deref().map_or(end.as_str(), text_before);

    let gap = match (before.contains('\n'), after.contains('\n')) {
        (true, true) => format!("{}{}", split_gap(before).0, split_gap(after).1),
        (false, false) if next.is_none() => after.to_owned(),
        (false, true) => after.to_owned(),
        (_, false) => before.to_owned(),
    };
    if let Some(next) = next {
        next.decor_mut().set_prefix(gap);
        array.set_trailing(end);
    } else {
        array.set_trailing(gap);
    }
}

fn set_backup(root: &mut Table, schedule: &str, keep: &str) -> Option<()> {
    let backup = child_table(root, "backup")?;
    if schedule.is_empty() {
        set(backup, "schedule", NO_SCHEDULE.into());
        return Some(());
    }
    set(backup, "schedule", schedule.into());
    if keep.is_empty() {
        backup.remove("keep");
    } else {
        set(backup, "keep", keep.parse::<i64>().map_or_else(|_| keep.into(), Value::from));
    }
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
    use crate::cluster::Cluster;

    const SAMPLE: &str = include_str!("../../../tests/fixtures/cluster.toml");
    const HEAD: &str = "version = 1\nname = \"a\"\ntoken = \"t\"\n\
                        tls = { ca = \"c\", cert = \"c\", key = \"k\" }\n";
    const ADD: Edit<'_> = Edit::AddMember {
        name: "n9",
        address: "10.0.0.9",
        ssh_host: "",
        login: &Login { user: None, port: None, identity: None, known_hosts: None },
    };
    const ADDED: &str = "\n[[members]]\nname = \"n9\"\naddress = \"10.0.0.9\"\n";

    fn edited(text: &str, edit: Edit<'_>) -> String {
        let edited = edit.apply(text).unwrap();
        Cluster::parse(&edited, Path::new("/lab"), None).expect(&edited);
        edited
    }

    fn member(n: u8) -> String {
        format!("[[members]]\nname = \"n{n}\"\naddress = \"10.0.0.{n}\"\n")
    }

    #[test]
    fn adding_and_removing_a_member_gives_the_same_bytes() {
        let windows = SAMPLE.replace('\n', "\r\n");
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
    fn clients_that_stay_keep_their_lines_and_comments() {
        let with = |list: &str| format!("{HEAD}[firewall]\nclients = {list}  # all\n{}", member(1));
        let lines = "[\n  '::1',  # one\n  # two\n  '::2',  # 2\n]";
        for (before, typed, after) in [
            ("[]", "::1,::2 ::1", r#"["::1", "::2"]"#),
            ("['::1', '::2']", "::2, ::3", r#"['::2', "::3"]"#),
            ("['::1', '::2']", "::1", "['::1']"),
            ("['::1', '::2']", "", "[]"),
            ("['::1'  # one\n]", "::1 ::2", "['::1',  # one\n  \"::2\"\n]"),
            (lines, "::2 ::1", lines),
            (lines, "::2", "[\n  # two\n  '::2',  # 2\n]"),
            (lines, "::1 ::3", "[\n  '::1',  # one\n  \"::3\",\n]"),
        ] {
            assert_eq!(edited(&with(before), Edit::Clients(typed)), with(after), "{typed}");
        }
    }

    #[test]
    fn only_an_empty_list_of_clients_is_written() {
        let closed = format!("{SAMPLE}\n[firewall]\nclients = []\n");
        assert_eq!(edited(SAMPLE, Edit::Clients(" , ")), closed);
        assert_eq!(edited(SAMPLE, Edit::Metrics("")), SAMPLE);
        let added = Edit::Metrics("10.0.5.0/24").apply(SAMPLE).unwrap();
        assert_eq!(added, format!("{SAMPLE}\n[firewall]\nmetrics = [\"10.0.5.0/24\"]\n"));
    }

    #[test]
    fn a_schedule_is_added_changed_and_ended() {
        let daily = edited(SAMPLE, Edit::Backup { schedule: "daily", keep: "3" });
        assert_eq!(daily, format!("{SAMPLE}\n[backup]\nschedule = \"daily\"\nkeep = 3\n"));
        let hourly =
            edited(&format!("{daily}dir = '/b'\n"), Edit::Backup { schedule: "hourly", keep: "" });
        assert_eq!(hourly, format!("{SAMPLE}\n[backup]\nschedule = \"hourly\"\ndir = '/b'\n"));
        let ended = edited(&hourly, Edit::Backup { schedule: "", keep: "3" });
        assert_eq!(ended, hourly.replace("hourly", "none"));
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
            let read = Cluster::parse(&text, Path::new("/lab"), None).unwrap().etcd;
            assert_eq!(read.version.unwrap().to_string(), "3.6.17", "{text}");
            assert_eq!(read.settings["max-wals"], "7", "{text}");
            assert_eq!(written_source(&text).as_deref(), Some("new"));
            let upstream = edited(&text, Edit::Release { version: "3.6.17", source: "" });
            assert_eq!(written_source(&upstream), None);
        }
    }
}
