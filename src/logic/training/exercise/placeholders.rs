//! Fills in the names and addresses in an exercise's texts and commands.

use crate::cluster::{Address, EtcdVersion, MemberName, releases::Feature};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placeholders(Vec<(&'static str, String)>);

impl Placeholders {
    /// The values for a shell on `node`, which is one of `members`.
    pub fn new(
        node: &MemberName,
        members: &[(&MemberName, Address)],
        version: Option<EtcdVersion>,
    ) -> Self {
        let member = members.iter().find(|(name, _)| *name == node);
        let other = members.iter().find(|(name, _)| *name != node).or(member);
        let has_etcdutl = version.is_some_and(|version| version.has(Feature::Etcdutl));
        let mut values = vec![
            ("{node}", node.to_string()),
            ("{etcdutl}", if has_etcdutl { "etcdutl" } else { "etcdctl" }.to_owned()),
        ];
        values.extend(member.map(|(_, address)| ("{address}", address.to_string())));
        values.extend(other.map(|(name, _)| ("{other_node}", name.to_string())));
        values.extend(other.map(|(_, address)| ("{other_address}", address.to_string())));
        Self(values)
    }

    pub fn fill(&self, text: &str) -> String {
        self.0.iter().fold(text.to_owned(), |text, (name, value)| text.replace(name, value))
    }
}
