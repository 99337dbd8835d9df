//! Realistic faults to inject into practice machines, for the user to diagnose and repair.

use crate::{
    cluster::{Cluster, MemberName},
    event::Step,
    script::{
        Script,
        layout::{self, CERT},
    },
    steps::{certificates::public_file, configure::data_dir},
    survey::Facts,
};

const FILL_DISK: &str = include_str!("faults/full_disk.sh");

/// One goal of a repair by hand.
#[derive(Debug)]
pub struct RepairCheck {
    pub goal: &'static str,
    /// Exits with 0 once the goal is reached. `$data` is the data directory.
    probe: &'static str,
    /// `None` if no single command reaches the goal.
    pub fix: Option<&'static str>,
}

/// A fault as an exercise. [`InjectedFault`]'s methods describe the fields.
struct FaultSpec {
    id: &'static str,
    title: &'static str,
    members: usize,
    hint: &'static str,
    answer: &'static str,
    is_repairable: bool,
    checks: &'static [RepairCheck],
}

const RUNNING: RepairCheck = RepairCheck {
    goal: "etcd is running",
    probe: "systemctl -q is-active etcd",
    fix: Some("systemctl restart --no-block etcd"),
};

const TWO_STOPPED: FaultSpec = FaultSpec {
    id: "two-stopped",
    title: "Stop two members",
    members: 2,
    hint: "`systemctl status etcd` shows what happened, and when.",
    answer: "etcd was stopped on two nodes. Their data is intact, so starting it on both is enough.",
    is_repairable: true,
    checks: &[RUNNING],
};

const NO_DATA: FaultSpec = FaultSpec {
    id: "no-data",
    title: "Lose a member's data",
    members: 1,
    hint: "compare /var/lib/etcd with another member's.",
    answer: "Its data is gone, so it cannot just start again. It has to be removed from the \
             cluster and added as a new member. Repair does both.",
    is_repairable: true,
    checks: &[RepairCheck {
        goal: "has its data",
        probe: "ls \"$data\"/member/wal/*.wal",
        fix: None,
    }],
};

const WRONG_SETTING: FaultSpec = FaultSpec {
    id: "wrong-setting",
    title: "Mistype a setting",
    members: 1,
    hint: "`journalctl -u etcd` shows why etcd exits.",
    answer: "ETCD_HEARTBEAT_INTERVAL in /etc/default/etcd is not a number. quorate keeps the \
             lines that you add, so remove it yourself and restart etcd.",
    is_repairable: false,
    checks: &[
        RepairCheck {
            goal: "no mistyped setting",
            probe: "! grep -q '^ETCD_HEARTBEAT_INTERVAL=.*fast' /etc/default/etcd",
            fix: Some("sed -i /^ETCD_HEARTBEAT_INTERVAL=/d /etc/default/etcd"),
        },
        RUNNING,
    ],
};

const PARTITION: FaultSpec = FaultSpec {
    id: "partition",
    title: "Cut a member off from the others",
    members: 1,
    hint: "`ip route` shows the way to the others.",
    answer: "Blackhole routes drop its packets to the other members. quorate never changes a \
             node's network, so delete the routes yourself.",
    is_repairable: false,
    checks: &[RepairCheck {
        goal: "no blackhole routes",
        probe: "! ip route | grep -q blackhole",
        fix: Some("ip route flush type blackhole"),
    }],
};

const FULL_DISK: FaultSpec = FaultSpec {
    id: "full-disk",
    title: "Fill a disk",
    members: 1,
    hint: "`df -h` shows how much space is left.",
    answer: "apt's package cache has filled the disk that etcd writes to. Empty the cache, then \
             restart etcd.",
    is_repairable: true,
    checks: &[
        RepairCheck {
            goal: "300 MB of free space",
            probe: "[ \"$(df --output=avail -m \"$data\" | tail -n 1)\" -ge 300 ]",
            fix: Some("apt-get clean"),
        },
        RUNNING,
    ],
};

const EXPIRED_CERTIFICATE: FaultSpec = FaultSpec {
    id: "expired-certificate",
    title: "Let a certificate expire",
    members: 1,
    hint: "compare the files in /etc/etcd with those in /root.",
    answer: "/etc/etcd/kubernetes.pem has expired. Replace it with the one in /root. etcd reads \
             it for each new connection, so it needs no restart.",
    is_repairable: true,
    checks: &[RepairCheck {
        goal: "certificate replaced",
        probe: "cmp -s /root/kubernetes.pem /etc/etcd/kubernetes.pem",
        fix: Some("install -m 0644 /root/kubernetes.pem /etc/etcd/"),
    }],
};

const ALL_DATA_LOST: FaultSpec = FaultSpec {
    id: "all-data-lost",
    title: "Lose all data",
    members: usize::MAX,
    hint: "look at /var/lib/etcd, and then at the other members'.",
    answer: "No member has data left, so there is nobody to copy it from. quorate saved a backup \
             just before. Restore it under Backups, where w explains how that works.",
    is_repairable: false,
    checks: NO_DATA.checks,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InjectedFault {
    TwoStopped,
    NoData,
    WrongSetting,
    Partition,
    FullDisk,
    ExpiredCertificate,
    AllDataLost,
}

impl InjectedFault {
    pub const ALL: [Self; 7] = [
        Self::TwoStopped,
        Self::NoData,
        Self::WrongSetting,
        Self::Partition,
        Self::FullDisk,
        Self::ExpiredCertificate,
        Self::AllDataLost,
    ];

    /// The inverse of [`Self::id`].
    #[must_use]
    pub fn from_id(id: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|fault| fault.id() == id)
    }

    /// The name in run logs, which must not change.
    #[must_use]
    pub fn id(self) -> &'static str {
        self.spec().id
    }

    /// The label in the menu.
    #[must_use]
    pub fn title(self) -> &'static str {
        self.spec().title
    }

    #[must_use]
    pub fn affected_members(self) -> usize {
        self.spec().members
    }

    /// Tells the user where to start investigating, without naming the fault.
    #[must_use]
    pub fn hint(self, node: &MemberName) -> String {
        format!("On {node}, {}", self.spec().hint)
    }

    /// Explains the fault and its repair.
    #[must_use]
    pub fn answer(self) -> &'static str {
        self.spec().answer
    }

    /// Whether `up` repairs the fault.
    #[must_use]
    pub fn is_repairable(self) -> bool {
        self.spec().is_repairable
    }

    /// Whether the fault hits every member, so that only a backup can undo it.
    #[must_use]
    pub fn needs_backup(self) -> bool {
        self == Self::AllDataLost
    }

    /// The checklist for a repair by hand, in order.
    #[must_use]
    pub fn checks(self) -> &'static [RepairCheck] {
        self.spec().checks
    }

    /// Returns one read-only script for each of the [checks](Self::checks).
    #[must_use]
    pub fn probes(self, cluster: &Cluster) -> Vec<Script> {
        self.checks()
            .iter()
            .map(|check| data_dir::prelude(cluster).line(check.probe).build())
            .collect()
    }

    fn spec(self) -> &'static FaultSpec {
        match self {
            Self::TwoStopped => &TWO_STOPPED,
            Self::NoData => &NO_DATA,
            Self::WrongSetting => &WRONG_SETTING,
            Self::Partition => &PARTITION,
            Self::FullDisk => &FULL_DISK,
            Self::ExpiredCertificate => &EXPIRED_CERTIFICATE,
            Self::AllDataLost => &ALL_DATA_LOST,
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
            Self::NoData | Self::AllDataLost => {
                data_dir::prelude(cluster).include(include_str!("faults/no_data.sh")).into()
            }
            Self::WrongSetting => Script::builder()
                .line(format!("echo ETCD_HEARTBEAT_INTERVAL=fast >>{}", layout::ENV_FILE))
                .line("systemctl restart --no-block etcd")
                .into(),
            Self::Partition => {
                others.map(|other| format!("ip route add blackhole {}\n", other.address)).collect()
            }
            Self::FullDisk => data_dir::prelude(cluster).include(FILL_DISK).into(),
            // The expired certificate uses the same key, and open connections are not affected.
            Self::ExpiredCertificate => {
                let cert = issue_expired()?;
                let facts = Facts::default();
                public_file(Step::Certificates, "certificate", "", CERT, &cert, &facts).change.text
            }
        }))
    }
}
