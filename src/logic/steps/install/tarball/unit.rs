//! The systemd unit for an upstream release. Unlike Debian's, it retries a failed start (for
//! example, before the machine has its address) and never times out while waiting for a quorum.

use crate::{
    cluster::{Cluster, Digest, file::DATA_DIR},
    logic::{
        script::{
            Script, ScriptBuilder, Step, Task,
            layout::{DROP_IN, LOCAL_UNIT_PATH},
            move_aside, task_name,
        },
        steps::{
            NodeContext,
            files::{REMOVE_GENERATED, probe_content, write_atomically, write_text},
            install::{drop_in, layout::UNIT_HEADER},
        },
    },
};

/// The unit file. It drops all capabilities, and lets etcd write only to its data directory.
/// `ProtectHome`, `PrivateTmp` and the like would add little to that, and made `up` 0.1 to 0.2 s
/// slower on five machines.
pub(crate) fn content(cluster: &Cluster) -> String {
    let data = cluster.data_dir.display();
    // systemd creates the default directory for etcd. A custom one is only made writable.
    let data_access = if cluster.data_dir.as_os_str() == DATA_DIR {
        "StateDirectory=etcd\nStateDirectoryMode=0700".to_owned()
    } else {
        format!("ReadWritePaths={data}")
    };
    format!(
        "\
{UNIT_HEADER}. For settings of your own: systemctl edit etcd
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
{data_access}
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

/// Writes the unit, and removes the package's drop-in, which would also apply to it.
pub(super) fn task(node: &NodeContext<'_>) -> Task {
    let content = content(node.cluster);
    let probe = probe_content(LOCAL_UNIT_PATH, &Digest::of(content.as_bytes()))
        .line(format!("[ ! -e {DROP_IN} ] || {{ echo '{DROP_IN} is for the package'; exit 1; }}"));

    // Back up an existing unit, unless it is only a mask.
    let create = |temp: &str| {
        write_text(&content, temp, "0644").include(format!(
            "[ ! -e {LOCAL_UNIT_PATH} ] || [ {LOCAL_UNIT_PATH} -ef /dev/null ] || {}",
            move_aside::back_up(LOCAL_UNIT_PATH)
        ))
    };
    let change = write_atomically(LOCAL_UNIT_PATH, node.facts, create)
        .include(drop_in::remove_function(node.cluster, node.member))
        .line(r#"[ ! -e "$drop_in" ] || remove_drop_in"#)
        .line("systemctl daemon-reload");

    let title = "Create etcd's service";
    Task::new(Step::Install, task_name::UNIT, title, probe.build(), change.build())
        .with_caption("systemctl edit --force --full etcd")
        .with_undo(remove_script(node.cluster))
}

fn remove_script(cluster: &Cluster) -> ScriptBuilder {
    let digest = Digest::of(content(cluster).as_bytes());
    Script::builder()
        .include(REMOVE_GENERATED)
        .line(format!("remove_generated {LOCAL_UNIT_PATH} {digest}"))
        .line("systemctl daemon-reload")
}

/// Deletes the unit, or moves it aside if it was edited.
pub(super) fn reset(cluster: &Cluster) -> Task {
    let probe = format!(
        "[ ! -e {LOCAL_UNIT_PATH} ] || ! grep -q '^{UNIT_HEADER}' {LOCAL_UNIT_PATH} || {{ echo '{LOCAL_UNIT_PATH} is there'; exit 1; }}\n"
    );
    let title = "Remove etcd's service";
    Task::new(
        Step::Reset,
        task_name::UNIT,
        title,
        Script::new(probe),
        Script::new(remove_script(cluster)),
    )
}
