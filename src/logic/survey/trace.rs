//! The parts of an etcd setup that a survey has found on a node.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::cluster::{ClusterId, EtcdVersion};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Trace {
    Exam,
    Installed {
        version: EtcdVersion,
    },
    Process,
    /// Someone else's etcd has failed.
    FailedUnit,
    /// A unit of someone else's etcd has no process.
    IdleUnit,
    OwnData,
    RestoredData,
    ForeignData {
        cluster: ClusterId,
    },
    UnknownData,
    /// Certificates and settings.
    Files {
        in_place: usize,
        total: usize,
    },
    /// Only its description is known.
    Other {
        text: String,
    },
    /// From a newer version.
    #[serde(other)]
    Unknown,
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown => f.write_str("something else"),
            Self::Exam => f.write_str("an exam"),
            Self::Installed { version } => write!(f, "etcd {version} installed"),
            Self::Process => f.write_str("etcd is running"),
            Self::FailedUnit => f.write_str("a failed etcd"),
            Self::IdleUnit => f.write_str("another etcd's unit"),
            Self::OwnData => f.write_str("this cluster's data"),
            Self::RestoredData => f.write_str("restored data"),
            Self::ForeignData { cluster } => write!(f, "data of cluster {cluster}"),
            Self::UnknownData => f.write_str("unknown data"),
            Self::Files { in_place, total } => write!(f, "{in_place} of {total} files in place"),
            Self::Other { text } => f.write_str(text),
        }
    }
}

/// Serializes a flattened list as `traces`, and as the phrases in `there`, which `--json` promises
/// to programs. Only `traces` is read back.
pub(crate) mod with_phrases {
    use serde::{Deserialize, Deserializer, Serializer, ser::SerializeMap};

    use super::Trace;

    pub(crate) fn serialize<S: Serializer>(traces: &[Trace], out: S) -> Result<S::Ok, S::Error> {
        let mut fields = out.serialize_map(Some(2))?;
        fields.serialize_entry("there", &Vec::from_iter(traces.iter().map(Trace::to_string)))?;
        fields.serialize_entry("traces", traces)?;
        fields.end()
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Vec<Trace>, D::Error> {
        #[derive(Deserialize)]
        struct Fields {
            traces: Vec<Trace>,
        }
        Ok(Fields::deserialize(input)?.traces)
    }
}
