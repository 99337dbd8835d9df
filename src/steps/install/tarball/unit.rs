//! The unit of a release. Unlike Debian's, it tries again after a failed start, such as one before
//! the machine has its address, and never gives up on a member that still waits for a quorum.

use crate::{
    cluster::{Cluster, Digest, file::DATA_DIR},
    event::Step,
    steps::{
        NodeContext, Script, Task,
        certificates::{same_content, written},
        install::drop_in,
        preflight::obstacles::UNIT,
        task::{move_aside, script::here_doc},
    },
};

/// How the file begins, in this version of quorate and others.
pub const BEGINS: &str = "# etcd from an upstream release, set up by quorate";

/// etcd has no capabilities, and can write only to its data. `ProtectHome`, `PrivateTmp` and the like
/// would add little to that, and made `up` 0.1 to 0.2 s slower on five machines.
pub(in crate::steps) fn content(cluster: &Cluster) -> String {
    let data = cluster.data_dir.display();
    // systemd makes etcd's usual directory, and gives it to etcd; any other is only made writable.
    let place = if cluster.data_dir.as_os_str() == DATA_DIR {
        "StateDirectory=etcd\nStateDirectoryMode=0700".to_owned()
    } else {
        format!("ReadWritePaths={data}")
    };
    format!(
        "\
{BEGINS}. For settings of your own: systemctl edit etcd
[Unit]
Description=etcd
Documentation=https://etcd.io/docs/
Wants=network-online.target
After=network-online.target
RequiresMountsFor={data}
StartLimitIntervalSec=300
StartLimitBurst=20

[Service]
Type=notify
User=etcd
Group=etcd
EnvironmentFile=/etc/default/etcd
ExecStart=/opt/etcd/current/etcd
Restart=on-failure
RestartSec=3
TimeoutStartSec=infinity
LimitNOFILE=65536
OOMScoreAdjust=-900
Nice=-5
{place}
UMask=0077
NoNewPrivileges=yes
ProtectSystem=strict
PrivateDevices=yes
ProtectKernelModules=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
CapabilityBoundingSet=
SystemCallArchitectures=native

[Install]
WantedBy=multi-user.target
"
    )
}

/// Writes it. The drop-in for the package's unit would change this one too.
pub(super) fn task(node: &NodeContext<'_>) -> Task {
    let content = content(node.cluster);
    let same = same_content(UNIT, &Digest::of(content.as_bytes()));
    let holds = format!(
        "{same}[ ! -e {0} ] || {{ echo '{0} is for the package'; exit 1; }}\n",
        drop_in::PATH
    );
    // One that somebody has edited is kept; a mask is none.
    let write = written(UNIT, "root:root", "0644", node.facts, |new| {
        format!(
            "cat >{new} {}\n[ ! -e {UNIT} ] || [ {UNIT} -ef /dev/null ] || {}",
            here_doc(&content),
            move_aside::keep(UNIT)
        )
    });
    let change = format!(
        "{write}[ ! -e {} ] || {{\n{}}}\nsystemctl daemon-reload\n",
        drop_in::PATH,
        drop_in::removed(node.cluster, node.member)
    );
    let title = "Create etcd's service";
    Task::new(Step::Install, "unit", title, Script::new(holds), Script::new(change))
        .undone_by(removed(node.cluster))
}

fn removed(cluster: &Cluster) -> String {
    let same = same_content(UNIT, &Digest::of(content(cluster).as_bytes()));
    format!(
        "if (\n{same}) >/dev/null; then rm {UNIT}; fi\n\
         {changed}\
         systemctl daemon-reload\n",
        changed = move_aside::take_away(UNIT),
    )
}

/// Takes it away, for `reset`; one that somebody has changed gets a dated name.
pub(super) fn reset(cluster: &Cluster) -> Task {
    let holds = format!(
        "[ ! -e {UNIT} ] || ! grep -q '^{BEGINS}' {UNIT} || {{ echo '{UNIT} is there'; exit 1; }}\n"
    );
    let title = "Remove etcd's service";
    Task::new(Step::Reset, "unit", title, Script::new(holds), Script::new(removed(cluster)))
}
