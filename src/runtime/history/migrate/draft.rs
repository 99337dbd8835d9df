//! Converts the wizard's drafts of quorate 0.9 and earlier, and its answers in their run logs.
//!
//! Those drafts have no version. Their constants are spelled out here, because today's defaults
//! may change.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::logic::machine_list::{Entry, SshTarget};

/// The pages, by their index in the field `done`.
const PAGES: [&str; 5] = ["nodes", "access", "certificates", "etcd", "clients"];
/// The recommended release of quorate 0.6 and earlier, whose drafts do not name it.
const FIRST_RECOMMENDED: &str = "3.6.17";

/// Converts an older draft. Returns any other value as it is.
pub fn upgrade(mut draft: Value) -> Value {
    let Some(fields) = draft.as_object_mut().filter(|fields| !fields.contains_key("version"))
    else {
        return draft;
    };

    let done = fields.remove("done").and_then(|done| usize::deserialize(done).ok());
    let page = PAGES.get(done.unwrap_or_default()).or(PAGES.last()).copied();
    fields.insert("page".to_owned(), json!(page));
    fields.insert("version".to_owned(), json!(2));

    if let Some(machines) = take_rows(fields) {
        fields.insert("machines".to_owned(), json!(machines));
    }
    if let Some(etcd) = fields.get_mut("etcd") {
        upgrade_etcd_answers(etcd);
        // A user who has seen the default purpose has accepted it.
        if let (Some("etcd" | "clients"), Some(purpose @ Value::Null)) =
            (page, etcd.get_mut("purpose"))
        {
            *purpose = json!("kubernetes");
        }
    }
    draft
}

/// Removes the rows of quorate 0.6 and earlier, which were pairs of a name and an address.
fn take_rows(fields: &mut Map<String, Value>) -> Option<Vec<Entry>> {
    let [rows, aliases, targets] = ["rows", "aliases", "ssh"].map(|key| fields.remove(key));
    let rows = Vec::<(String, String)>::deserialize(rows?).ok()?;

    let mut entries = Vec::new();
    for ((name, address), number) in rows.iter().zip(1..) {
        let alias = aliases.as_ref().and_then(|aliases| aliases.get(name)?.as_str());
        let target = targets.as_ref().and_then(|all| SshTarget::deserialize(all.get(name)?).ok());
        let entry = Entry::new(name, alias.unwrap_or(name), address, &target.unwrap_or_default());

        // The wizard began with five rows that had only a suggested name.
        let is_untouched = address.is_empty() && entry.line == format!("icc-etcd-{number}");
        if !entry.line.is_empty() && !is_untouched {
            entries.push(entry);
        }
    }
    Some(entries)
}

/// Converts the field `etcd` of an older draft, or of a wizard's page in an older run log. Leaves
/// any other value as it is.
pub fn upgrade_etcd_answers(etcd: &mut Value) {
    if !etcd.is_object() || etcd.get("version").is_some() {
        return;
    }
    let text = |key: &str| etcd.get(key).and_then(Value::as_str);
    // quorate 0.1 used the labels on its screen as keys.
    let labeled = |key, label| text(key).or(text(label)).unwrap_or_default();

    // The first wizards offered purposes instead of versions, and so the key `purpose` has the version.
    let recommended = text("recommended").unwrap_or(FIRST_RECOMMENDED);
    let (version, implied_purpose) = match text("purpose") {
        None | Some("kubernetes") => (recommended, None),
        Some("lab") => ("package", Some("other")),
        Some(release) => (release, Some("other")),
    };

    *etcd = json!({
        "purpose": text("used_for").or(implied_purpose),
        "recommended_version": recommended,
        "name": labeled("name", "Name"),
        "folder": labeled("folder", "Saved in"),
        "token": labeled("token", "Token"),
        "data_dir": labeled("data_dir", "Data directory"),
        "version": version,
        "source": text("source").unwrap_or_default(),
        "backups": text("backups").unwrap_or("daily"),
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_old_key_purpose_becomes_a_version_and_a_purpose() {
        for (old, version, purpose) in [
            (json!({}), "3.6.17", None),
            (json!({"recommended": "3.6.18"}), "3.6.18", None),
            (json!({"purpose": "kubernetes"}), "3.6.17", None),
            (json!({"purpose": "3.5.36"}), "3.5.36", Some("other")),
            (json!({"purpose": "lab"}), "package", Some("other")),
            (json!({"purpose": "lab", "used_for": "lab"}), "package", Some("lab")),
            (json!({"used_for": "patroni"}), "3.6.17", Some("patroni")),
        ] {
            let new = &upgrade(json!({"etcd": old}))["etcd"];
            assert_eq!((&new["version"], &new["purpose"]), (&json!(version), &json!(purpose)));
        }
    }

    #[test]
    fn the_default_purpose_counts_as_chosen_from_the_etcd_page_on() {
        let purpose = |done| upgrade(json!({"done": done, "etcd": {}}))["etcd"]["purpose"].take();
        assert_eq!([2, 3, 4].map(purpose), [json!(null), json!("kubernetes"), json!("kubernetes")]);
    }

    #[test]
    fn a_page_index_becomes_a_name() {
        let pages = [0, 1, 2, 3, 4, 99].map(|done| upgrade(json!({"done": done}))["page"].take());
        assert_eq!(pages, ["nodes", "access", "certificates", "etcd", "clients", "clients"]);
    }

    #[test]
    fn nothing_is_converted_twice() {
        let once = upgrade(json!({"done": 3, "etcd": {"used_for": "k3s", "backups": ""}}));
        assert_eq!(upgrade(once.clone()), once);

        let mut etcd = once["etcd"].clone();
        upgrade_etcd_answers(&mut etcd);
        assert_eq!(etcd, once["etcd"]);
    }

    #[test]
    fn a_value_that_is_no_draft_stays_as_it_is() {
        for value in [json!(null), json!([1]), json!("text")] {
            assert_eq!(upgrade(value.clone()), value);
        }
    }
}
