//! A value that differs between the nodes and the folder, and its description.

use std::fmt;

use crate::{cluster::MemberName, event::words::list};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Topic {
    /// With its flag.
    Setting(String),
    Version,
    DataDir,
    Schedule,
    ClientAddress,
    RootUserCertificate,
    OperatorCertificate,
    /// The running etcd has other settings than its node's settings file.
    Process,
}

/// One difference on one node. `None` is a value that is not set.
pub(super) struct Reading {
    topic: Topic,
    pub on_node: Option<String>,
    pub in_file: Option<String>,
}

impl Reading {
    pub(super) fn new(
        topic: Topic,
        on_node: Option<impl ToString>,
        in_file: Option<impl ToString>,
    ) -> Self {
        let on_node = on_node.map(|value| value.to_string());
        Self { topic, on_node, in_file: in_file.map(|value| value.to_string()) }
    }

    pub(super) fn without_values(topic: Topic) -> Self {
        Self { topic, on_node: None, in_file: None }
    }
}

/// The nodes that differ from the folder in the same way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    pub topic: Topic,
    pub on_nodes: Option<String>,
    pub in_file: Option<String>,
    pub nodes: Vec<MemberName>,
    /// How many nodes were compared.
    compared: usize,
}

impl Mismatch {
    /// `nodes` has each node that was compared, with its differences.
    pub(super) fn group(nodes: &[(&MemberName, Vec<Reading>)]) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for (node, readings) in nodes {
            for Reading { topic, on_node, in_file } in readings {
                let is_same = |other: &&mut Self| {
                    other.topic == *topic && other.on_nodes == *on_node && other.in_file == *in_file
                };
                match all.iter_mut().find(is_same) {
                    Some(same) => same.nodes.push((*node).clone()),
                    None => all.push(Self {
                        topic: topic.clone(),
                        on_nodes: on_node.clone(),
                        in_file: in_file.clone(),
                        nodes: vec![(*node).clone()],
                        compared: nodes.len(),
                    }),
                }
            }
        }
        all
    }

    /// Whether a finished run from another folder could have caused this. It leaves all nodes alike.
    pub fn fits_another_folder(&self) -> bool {
        match self.topic {
            Topic::Process => false,
            Topic::ClientAddress => true,
            _ => self.nodes.len() == self.compared,
        }
    }
}

/// A clause with both values.
impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_everywhere = self.compared > 1 && self.nodes.len() == self.compared;
        let nodes = if is_everywhere { "the nodes".to_owned() } else { list(&self.nodes) };
        let name = match &self.topic {
            Topic::Setting(flag) => flag,
            Topic::Version => "etcd's version",
            Topic::DataDir => "the data directory",
            Topic::Schedule => "the backup schedule",
            Topic::ClientAddress => "the client address",
            Topic::RootUserCertificate => {
                return write!(f, "this folder's certificate for the root user is not on {nodes}");
            }
            Topic::OperatorCertificate => {
                return write!(f, "this folder's certificate for the operator is not on {nodes}");
            }
            Topic::Process => {
                return write!(
                    f,
                    "the etcd on {nodes} has not restarted since its settings changed"
                );
            }
        };
        let [on_nodes, in_file] =
            [&self.on_nodes, &self.in_file].map(|value| value.as_deref().unwrap_or("not set"));
        write!(f, "{name} is {on_nodes} on {nodes}, and {in_file} in the file")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mismatch_has_both_values_and_fits_another_folder_only_if_all_nodes_have_it() {
        let names: [MemberName; 2] = ["n1", "n2"].map(|name| name.parse().unwrap());
        let differs = |value| vec![Reading::new(Topic::Setting("x".to_owned()), value, Some(2))];
        for (first, second, text, fits) in [
            (differs(Some(3)), differs(Some(3)), "x is 3 on the nodes, and 2 in the file", true),
            (Vec::new(), differs(Some(3)), "x is 3 on n2, and 2 in the file", false),
            (differs(None), differs(Some(3)), "x is not set on n1, and 2 in the file", false),
        ] {
            let found = Mismatch::group(&[(&names[0], first), (&names[1], second)]).remove(0);
            assert_eq!((found.to_string().as_str(), found.fits_another_folder()), (text, fits));
        }
    }
}
