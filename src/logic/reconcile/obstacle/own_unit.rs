//! The unit for an etcd that was started from a shell, by `systemd-run` or by another program.

use itertools::Itertools;

use crate::{
    cluster::{file::flag_name, secret_setting::is_secret},
    logic::{
        script::quote,
        survey::process::{Launch, Process},
    },
};

/// Not `etcd.service`, because a package or an earlier try may have left that one.
const UNIT: &str = "etcd-own.service";

/// The command that installs the unit, ends the `process`, and starts it again in the unit.
/// Without a quorum, etcd would not become ready, so the command does not wait for it then.
pub(super) fn install(process: &Process, has_quorum: bool) -> Option<String> {
    let lines = unit_lines(process.launch.as_ref()?, &process.executable);
    let Process { pid, executable, .. } = process;
    let stop = match &process.unit {
        Some(transient) => format!("systemctl stop {}", quote(transient)),
        None => format!("kill {pid} && tail --pid {pid} -f /dev/null"),
    };
    Some(format!(
        "test -x {} && kill -0 {pid} && printf '%s\\n' {} >/etc/systemd/system/{UNIT} && systemctl daemon-reload && \
         {stop} && systemctl enable --now{} {UNIT}",
        quote(executable),
        lines.iter().map(|line| quote(line)).join(" "),
        if has_quorum { "" } else { " --no-block" }
    ))
}

/// Each flag becomes its variable. Secrets are left out: etcd uses them only to discover a new
/// cluster.
fn unit_lines(Launch { user, directory, settings }: &Launch, executable: &str) -> Vec<String> {
    let public = settings.iter().filter(|(name, value)| !is_secret(&flag_name(name), value));
    let variables =
        public.map(|(name, value)| format!("Environment={}", word(&format!("{name}={value}"))));

    let mut lines = vec![
        "[Service]".to_owned(),
        "Type=notify".to_owned(),
        format!("User={}", user.replace('%', "%%")),
        format!("WorkingDirectory=-{}", directory.replace('%', "%%")),
    ];
    lines.extend(variables);
    lines.push(format!("ExecStart={}", word(executable)));
    let rest =
        ["Restart=on-failure", "LimitNOFILE=65536", "[Install]", "WantedBy=multi-user.target"];
    lines.extend(rest.map(str::to_owned));
    lines
}

/// One word in the syntax of systemd.syntax(7).
fn word(text: &str) -> String {
    let escaped = text.replace('\\', r"\\").replace('"', "\\\"").replace('%', "%%");
    if text.contains([' ', '\t', '\'', '"', '\\']) { format!("\"{escaped}\"") } else { escaped }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(survey: &str) -> Vec<String> {
        let process = Process::parse(&format!("process 7 /root/etcd\n{survey}")).unwrap();
        unit_lines(process.launch.as_ref().unwrap(), &process.executable)
    }

    #[test]
    fn the_unit_has_the_processs_own_values_and_no_secret() {
        let lines = lines(
            "process-launch kv /srv/my data\nprocess-arg --name\nprocess-arg a \"100%\"\n\
             process-arg --discovery-password=hunter2\nprocess-env ETCD_MAX_WALS=3\n",
        );
        let want = [
            "User=kv",
            "WorkingDirectory=-/srv/my data",
            "Environment=ETCD_MAX_WALS=3",
            r#"Environment="ETCD_NAME=a \"100%%\"""#,
            "ExecStart=/root/etcd",
        ];
        assert_eq!(lines[2..7], want);
    }

    #[test]
    fn a_configuration_file_stays_in_use() {
        let lines = lines("process-launch root /root\nprocess-arg --config-file=kv.yml\n");
        assert!(lines.contains(&"Environment=ETCD_CONFIG_FILE=kv.yml".to_owned()), "{lines:?}");
    }
}
