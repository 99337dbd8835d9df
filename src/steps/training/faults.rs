//! Realistic faults to inject into practice machines, for the user to diagnose and repair.

use crate::{
    cluster::{Cluster, MemberName},
    event::Step,
    steps::{
        Facts, Script,
        certificates::{CERT, public_file},
        configure::{data_dir, env_file},
        task::script::fill,
    },
};

const FULL_DISK: &str = include_str!("faults/full_disk.sh");

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InjectedFault {
    TwoStopped,
    NoData,
    WrongSetting,
    Partition,
    FullDisk,
    ExpiredCertificate,
}

impl InjectedFault {
    pub const ALL: [Self; 6] = [
        Self::TwoStopped,
        Self::NoData,
        Self::WrongSetting,
        Self::Partition,
        Self::FullDisk,
        Self::ExpiredCertificate,
    ];

    /// The label in the menu.
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::TwoStopped => "Stop two members",
            Self::NoData => "Lose a member's data",
            Self::WrongSetting => "Mistype a setting",
            Self::Partition => "Cut a member off from the others",
            Self::FullDisk => "Fill a disk",
            Self::ExpiredCertificate => "Let a certificate expire",
        }
    }

    /// How many members the fault affects. The others keep a quorum.
    #[must_use]
    pub fn affected_members(self) -> usize {
        if self == Self::TwoStopped { 2 } else { 1 }
    }

    /// Tells the user where to start investigating.
    #[must_use]
    pub fn hint(self, node: &MemberName) -> String {
        match self {
            Self::TwoStopped => format!("On {node}, `systemctl status etcd` says since when."),
            Self::NoData => format!("On {node}, compare /var/lib/etcd with another member's."),
            Self::WrongSetting => format!("On {node}, `journalctl -u etcd` names the setting."),
            Self::Partition => format!("On {node}, `ip route` shows the way to the others."),
            Self::FullDisk => format!("On {node}, `df -h` shows how full each disk is."),
            Self::ExpiredCertificate => {
                format!("Copy this computer's kubernetes.pem to /etc/etcd on {node}.")
            }
        }
    }

    /// Returns the script that injects the fault on `node`. Nothing is deleted. `issue_expired`
    /// returns an expired certificate for the node.
    ///
    /// # Errors
    /// If the expired certificate cannot be issued.
    pub fn script<E>(
        self,
        cluster: &Cluster,
        node: &MemberName,
        issue_expired: impl FnOnce() -> Result<String, E>,
    ) -> Result<Script, E> {
        let others = cluster.members.iter().filter(|member| member.name != *node);
        Ok(Script::new(match self {
            Self::TwoStopped => "systemctl stop etcd\n".to_owned(),
            Self::NoData => format!(
                "systemctl stop etcd\n\
                 mv {}/member \"/root/etcd-data.$(date +%s)\" || exit 1\n\
                 systemctl start --no-block etcd\n",
                data_dir::quoted_path(cluster)
            ),
            Self::WrongSetting => format!(
                "echo ETCD_HEARTBEAT_INTERVAL=fast >>{}\n\
                 systemctl restart --no-block etcd\n",
                env_file::PATH
            ),
            Self::Partition => {
                others.map(|other| format!("ip route add blackhole {}\n", other.address)).collect()
            }
            Self::FullDisk => fill(FULL_DISK, &[("DATA", &data_dir::quoted_path(cluster))]),
            // The expired certificate uses the same key, and open connections are not affected.
            Self::ExpiredCertificate => {
                let cert = issue_expired()?;
                let facts = Facts::default();
                public_file(Step::Certificates, "certificate", "", CERT, &cert, &facts).change.text
            }
        }))
    }
}
