//! Fills an application's templates with the cluster's addresses and the certificate's paths.
//!
//! A placeholder is written `@NAME@`. In a file with settings, its value is quoted for YAML if the
//! file's name says so, and otherwise for a shell.
//!
//! | in settings | value |
//! |---|---|
//! | `CLUSTER` | the cluster's name |
//! | `CA`, `CERT`, `KEY`, `RULES` | the paths of the TLS files and the alert rules on the application's machine |
//! | `URLS` | the client URLs, separated by commas |
//! | `URL_ITEMS`, `HOST_ITEMS` | YAML list items: URLs, indented by six spaces, or `host:port`, by four |
//! | `PREFIX` | a key prefix from the client's label, such as `/apisix` |
//! | `SERVER_NAME` | a DNS name that every member's certificate has |
//! | `SCHEME`, `TARGETS` | parts of Prometheus's scrape job |
//! | `API_VERSION` | a line that selects the v3 API, if etcdctl needs one |
//!
//! | in instructions | value |
//! |---|---|
//! | `FILES` | one line for each file, with its destination |
//! | `PARTS` | the TLS files and the client URLs, each after its role |
//! | `SETTINGS` | the path of the first file with settings |
//! | `CLUSTER`, `CLUSTER_ARG` | the cluster's name, and the argument that names it in a command |

use std::{
    fmt::Display,
    iter,
    path::{Path, PathBuf},
};

use super::{Client, profile::ALERTS, quote_path};
use crate::{
    cluster::{ClusterName, EtcdVersion, MemberName, releases::Feature},
    logic::script::{fill, quote},
};

pub const CA_FILE: &str = "ca.crt";

/// Quotes a value for the format of a file.
type Escape = fn(&str) -> String;

/// Everything that the templates refer to.
#[derive(Clone, Debug)]
pub struct Settings<'a> {
    pub client: &'a Client,
    pub cluster: &'a ClusterName,
    /// Each member with the `host:port` of its client URL.
    pub members: Vec<(MemberName, String)>,
    /// Whether the client has a certificate. Without one, the hosts in `members` have the metrics
    /// port.
    pub has_certificate: bool,
    /// A DNS name that every member's certificate has.
    pub server_name: Option<String>,
    /// The oldest etcd version among the members, if it is known.
    pub version: Option<EtcdVersion>,
    /// Where the files are written; absolute.
    pub folder: &'a Path,
    pub install_dir: Option<&'a str>,
}

impl Settings<'_> {
    /// The name and the content of each file with settings.
    pub fn files(&self) -> Vec<(&'static str, String)> {
        let templates = self.client.profile().settings;
        templates.iter().map(|(name, template)| (*name, self.fill(name, template))).collect()
    }

    /// Explains where the files go. Indented lines are file names and commands. `cluster_arg` names
    /// the cluster in a command.
    pub fn instructions(&self, cluster_arg: &str) -> String {
        self.instructions_for(self.tls_files().into(), cluster_arg)
    }

    /// Like [`Self::instructions`], for a folder that lacks the application's key.
    pub fn instructions_without_pair(&self, cluster_arg: &str) -> String {
        self.instructions_for(vec![CA_FILE.to_owned()], cluster_arg)
    }

    fn instructions_for(&self, tls_files: Vec<String>, cluster_arg: &str) -> String {
        let profile = self.client.profile();
        let mut names = if self.has_certificate { tls_files } else { Vec::new() };
        let parts = self.parts(&names);
        names.extend(profile.extra_files.iter().map(|&name| name.to_owned()));
        let main_file =
            profile.settings.first().map(|(name, _)| quote_path(&self.folder.join(name)));

        fill(
            profile.instructions,
            &[
                ("FILES", &self.destinations(&names)),
                ("PARTS", &parts),
                ("SETTINGS", &main_file.unwrap_or_default()),
                ("CLUSTER", self.cluster),
                ("CLUSTER_ARG", &cluster_arg),
            ],
        )
    }

    /// One line for each file, with its folder on the application's machine.
    fn destinations(&self, names: &[String]) -> String {
        let width = names.iter().map(String::len).max().unwrap_or_default();
        let [.., key] = self.tls_files();
        let rows = names.iter().map(|name| {
            let mode = if *name == key { "  (mode 0600)" } else { "" };
            let path = self.installed(name);
            format!("  {name:width$}  {}/{mode}\n", path.parent().unwrap_or(&path).display())
        });
        rows.collect()
    }

    /// What any client needs. `tls_files` are in the order of [`Self::tls_files`].
    fn parts(&self, tls_files: &[String]) -> String {
        let roles = [("CA certificate", ""), ("certificate", ""), ("private key", "  (mode 0600)")];
        let files = roles.into_iter().zip(tls_files);
        let files = files.map(|((role, mode), name)| (role, format!("{name}{mode}")));
        // With two in a row, the result for five members fits into 24 rows.
        let rows: Vec<_> = self.urls().chunks(2).map(|pair| pair.join("  ")).collect();
        let urls = iter::once("client URLs").chain(iter::repeat("")).zip(rows);
        files.chain(urls).map(|(role, value)| format!("  {role:14}  {value}\n")).collect()
    }

    fn urls(&self) -> Vec<String> {
        self.members.iter().map(|(_, host)| format!("https://{host}")).collect()
    }

    fn tls_files(&self) -> [String; 3] {
        let stem = self.client.file_stem();
        [CA_FILE.to_owned(), format!("{stem}.crt"), format!("{stem}.key")]
    }

    /// A file's path on the application's machine.
    fn installed(&self, name: &str) -> PathBuf {
        let dir = self.install_dir.map(str::to_owned);
        let dir = dir.or_else(|| self.client.default_install_dir(self.cluster));
        let dir = dir.map_or_else(|| self.folder.to_owned(), PathBuf::from);
        match self.client.profile().ca_subfolder {
            Some(subfolder) if name == CA_FILE => dir.join(subfolder).join(name),
            _ => dir.join(name),
        }
    }

    fn fill(&self, file: &str, template: &str) -> String {
        let escape: Escape = match file.rsplit('.').next() {
            Some("yaml" | "yml") => yaml_string,
            _ => shell_word,
        };

        let hosts: Vec<_> = self.members.iter().map(|(_, host)| host.clone()).collect();
        let urls = self.urls();
        let url_items: String =
            urls.iter().map(|url| format!("      - {}\n", escape(url))).collect();
        let host_items: String =
            hosts.iter().map(|host| format!("    - {}\n", escape(host))).collect();

        let path = |name: &str| escape(&self.installed(name).to_string_lossy());
        let [ca, cert, key] = self.tls_files().map(|name| path(&name));
        let scheme = if self.has_certificate {
            format!(
                "https\n    tls_config:\n      ca_file: {ca}\n      cert_file: {cert}\n      key_file: {key}"
            )
        } else {
            "http".to_owned()
        };

        let needs_api_version =
            self.version.is_some_and(|version| version.lacks(Feature::EtcdctlDefaultsToV3));
        let values: [(_, &dyn Display); 13] = [
            ("SCHEME", &scheme),
            ("CLUSTER", self.cluster),
            ("CA", &ca),
            ("CERT", &cert),
            ("KEY", &key),
            ("URLS", &escape(&urls.join(","))),
            ("URL_ITEMS", &url_items),
            ("HOST_ITEMS", &host_items),
            ("TARGETS", &self.scrape_targets(escape)),
            ("RULES", &path(ALERTS)),
            ("PREFIX", &escape(&format!("/{}", self.client.label()))),
            ("SERVER_NAME", &escape(self.server_name.as_deref().unwrap_or_default())),
            ("API_VERSION", &if needs_api_version { "export ETCDCTL_API=3\n" } else { "" }),
        ];
        fill(template, &values)
    }

    /// The items of Prometheus's `static_configs`.
    fn scrape_targets(&self, escape: Escape) -> String {
        let targets = self.members.iter().map(|(member, host)| {
            let [host, cluster, member] = [host, self.cluster.as_str(), member.as_str()].map(escape);
            format!(
                "      - targets: [{host}]\n        labels: {{cluster: {cluster}, member: {member}}}\n"
            )
        });
        targets.collect()
    }
}

/// Shortens instructions for an application that is set up. Each template's first paragraph says
/// where the files go.
pub fn only_destinations(instructions: &str) -> String {
    instructions.split_inclusive('\n').take_while(|line| *line != "\n").collect()
}

/// The programs with which the commands in the templates begin. Other indented lines are file names.
const PROGRAMS: [&str; 3] = [".", "kubeadm", "quorate"];

/// Splits instructions into the text before their commands, those as one line, and the rest.
pub fn split_at_commands(instructions: &str) -> Option<(&str, String, &str)> {
    let start =
        PROGRAMS.iter().find_map(|program| instructions.find(&format!(":\n  {program} ")))?;
    let (before, rest) = instructions.split_at(start + 1);
    let (block, after) = rest.split_once("\n\n").unwrap_or((rest, ""));
    let commands: Vec<_> =
        block.trim().lines().map(|line| line.trim().trim_end_matches(" &&")).collect();
    Some((before, commands.join(" && "), after))
}

/// Quotes all but plain paths and URLs: YAML would read a name such as `no` or `1e3` as another
/// type.
fn yaml_string(text: &str) -> String {
    let is_plain = (text.starts_with('/') || text.starts_with("https://"))
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "/._-:[]".contains(c))
        && !text.ends_with(':');
    // Every JSON string is a YAML string.
    if is_plain { text.to_owned() } else { serde_json::Value::from(text).to_string() }
}

/// Leaves a list of IPv4 URLs bare, so that it also works where no shell removes quotes.
fn shell_word(text: &str) -> String {
    let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "/._-:,".contains(c));
    if is_plain { text.to_owned() } else { quote(text).into_owned() }
}

#[cfg(test)]
mod tests {
    use yaml_rust2::{Yaml, YamlLoader};

    use super::*;
    use crate::{cluster::application::Application, logic::script::node_shell};

    const HOSTS: [&str; 2] = ["192.0.2.1:2379", "[2001:db8::2]:2379"];
    const URLS: &str = "https://192.0.2.1:2379,https://[2001:db8::2]:2379";
    const FOLDER: &str = "/home/jo/a b: #'\"$HOME`id` @CA@";

    /// The files of a client whose names YAML would not read as text.
    fn files(kind: Application, install_dir: Option<&str>) -> Vec<String> {
        let settings = Settings {
            client: &Client { kind, name: Some("no".parse().unwrap()) },
            cluster: &"1e3".parse().unwrap(),
            members: ["true", "007"]
                .into_iter()
                .zip(HOSTS)
                .map(|(name, host)| (name.parse().unwrap(), host.to_owned()))
                .collect(),
            has_certificate: true,
            server_name: Some("null".to_owned()),
            version: None,
            folder: Path::new(FOLDER),
            install_dir,
        };
        settings.files().into_iter().map(|(_, content)| content).collect()
    }

    fn yaml(kind: Application, index: usize) -> Yaml {
        YamlLoader::load_from_str(&files(kind, Some(FOLDER))[index]).unwrap().remove(0)
    }

    fn texts(list: &Yaml) -> Vec<&str> {
        list.as_vec().unwrap().iter().map(|item| item.as_str().unwrap()).collect()
    }

    #[test]
    fn names_and_paths_stay_text_in_yaml() {
        let assert_path =
            |value: &Yaml, name| assert_eq!(value.as_str(), Some(&*format!("{FOLDER}/{name}")));
        let kubeadm = &yaml(Application::Kubernetes, 0)["etcd"]["external"];
        assert_eq!(texts(&kubeadm["endpoints"]).join(","), URLS);
        assert_path(&kubeadm["caFile"], "etcd/ca.crt");

        let k3s = yaml(Application::K3s, 0);
        assert_eq!(k3s["datastore-endpoint"].as_str(), Some(URLS));
        assert_path(&k3s["datastore-keyfile"], "k3s-etcd-client.key");

        let patroni = &yaml(Application::Patroni, 0)["etcd3"];
        assert_eq!(texts(&patroni["hosts"]), HOSTS);
        assert_path(&patroni["cert"], "patroni-etcd-client.crt");

        let apisix = &yaml(Application::Apisix, 0)["deployment"]["etcd"];
        assert_eq!(texts(&apisix["host"]).join(","), URLS);
        assert_eq!(apisix["prefix"].as_str(), Some("/apisix-no"));
        assert_eq!(apisix["tls"]["sni"].as_str(), Some("null"));

        let prometheus = yaml(Application::Prometheus, 0);
        assert_path(&prometheus["rule_files"][0], ALERTS);
        let target = &prometheus["scrape_configs"][0]["static_configs"][1];
        assert_eq!(texts(&target["targets"]), HOSTS[1..]);
        assert_eq!(target["labels"]["member"].as_str(), Some("007"));
        assert_eq!(target["labels"]["cluster"].as_str(), Some("1e3"));
        let rule = &yaml(Application::Prometheus, 1)["groups"][0]["rules"][0];
        assert_eq!(rule["labels"]["cluster"].as_str(), Some("1e3"));
    }

    #[test]
    fn names_and_paths_stay_text_in_a_shell() {
        let script = files(Application::Etcdctl, None).concat()
            + "printenv ETCDCTL_ENDPOINTS ETCDCTL_CACERT";
        let output = node_shell().args(["-c", &script]).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), format!("{URLS}\n{FOLDER}/ca.crt\n"));
    }

    #[test]
    fn every_placeholder_is_filled() {
        for kind in Application::all() {
            let text = files(kind, Some("/etc/app")).concat();
            assert!(!text.contains('@'), "{text}");
        }
    }
}
