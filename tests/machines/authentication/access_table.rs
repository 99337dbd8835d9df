//! Follows `docs/access.md`, and tries each row of its first table with real clients.

use std::{fs, path::PathBuf};

use crate::support::{
    access::{PAGE, SCOPE, commands, section, shell},
    etcd_clients::{EtcdClients, HTTP_PROGRAMS, PROGRAMS, Program},
    lab::Lab,
    releases::chosen_version,
    scenario::{N2, Scenario},
};

const STEPS: &str = "Give an application a user and a prefix";
const METRICS_PORT: &str = "listen-metrics-urls = \"http://0.0.0.0:2381\"";
const OPEN_PEER_PORT: &str = "peer-cert-allowed-hostname = \"\"";
/// No role has a permission for this key.
const OTHER_KEY: &str = "/other/key";

/// Each application's kind, the name of its files, and its common name.
const APPLICATIONS: [(&str, &str, Option<&str>); 6] = [
    ("kubernetes", "apiserver-etcd-client", Some("kube-apiserver-etcd-client")),
    ("k3s", "k3s-etcd-client", Some("k3s")),
    ("etcdctl", "etcdctl-etcd-client", Some("etcdctl")),
    ("patroni", "patroni-etcd-client", None),
    ("apisix", "apisix-etcd-client", None),
    ("prometheus", "prometheus-etcd-client", None),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Certificates {
    /// From quorate, with a pair for each member, and a closed peer port.
    Own,
    /// From a CA whose key is not in the folder. The peer port is open.
    Company,
    /// The members' are the company's, and clients have a CA of their own.
    ClientCa,
}

pub(crate) fn it_is_true_for_quorates_certificates(lab: &Lab) {
    Trial::set_up(lab, Certificates::Own).try_table();
}

pub(crate) fn it_is_true_for_a_companys_certificates(lab: &Lab) {
    Trial::set_up(lab, Certificates::Company).try_table();
}

pub(crate) fn it_is_true_for_a_separate_client_ca(lab: &Lab) {
    Trial::set_up(lab, Certificates::ClientCa).try_table();
}

struct Trial<'a> {
    folder: Scenario<'a>,
    certificates: Certificates,
}

/// Someone with a certificate from one of the table's rows.
struct Holder<'a> {
    clients: EtcdClients<'a>,
    /// The common name, if the test gives that user a role for `/NAME/`.
    user: Option<&'static str>,
    is_member: bool,
}

impl<'a> Trial<'a> {
    fn set_up(lab: &'a Lab, certificates: Certificates) -> Self {
        let mut cluster = Scenario::file_only(lab, 3);
        cluster.version = Some(chosen_version());
        let mut trial = Self { folder: cluster.copy_with_certificates(), certificates };
        shell(trial.folder.parent(), "rm icc-etcd/*.pem");
        trial.folder.edit("\"kubernetes", "\"{member}");
        trial.folder.save();
        if certificates == Certificates::Own {
            trial.folder.issue_missing();
        } else {
            shell(
                trial.folder.parent(),
                "openssl req -x509 -newkey rsa:2048 -nodes -days 900 -subj /CN=Company \
                 -addext keyUsage=keyCertSign -keyout company-key.pem -out icc-etcd/ca.pem",
            );
            for node in &cluster.nodes {
                trial.sign_member(node, &format!("icc-etcd/{node}"));
            }
        }
        match certificates {
            Certificates::Own => {}
            Certificates::Company => {
                trial.folder.add_line("etcd.settings", OPEN_PEER_PORT);
                trial.get_clients_from_ca_team();
            }
            Certificates::ClientCa => {
                trial.folder.add_line("tls", "client_ca = \"client-ca.pem\"");
                trial.folder.issue_missing();
            }
        }
        // Prometheus gets a certificate only while the file has no metrics port.
        trial.connect("prometheus", &["--offline"]);
        trial.folder.run(&["connect", "prometheus", "--forget"]).assert_exit(0);
        trial.folder.add_line("etcd.settings", METRICS_PORT);
        trial.folder.run(&["up"]).assert_exit(0);
        for (kind, ..) in APPLICATIONS.iter().filter(|(kind, ..)| *kind != "prometheus") {
            trial.connect(kind, &[]);
            // Kubernetes and k3s cannot be connected together.
            trial.folder.run(&["connect", kind, "--forget"]).assert_exit(0);
        }
        trial
    }

    fn connect(&self, kind: &str, options: &[&str]) {
        let into = self.folder.parent().join(kind).display().to_string();
        self.folder.run(&[&["connect", kind, "--into", &into], options].concat()).assert_exit(0);
    }

    fn get_clients_from_ca_team(&self) {
        let beside_ca = [
            ("operator", "operator"),
            ("backup", "backup"),
            ("apiserver-etcd-client", "kube-apiserver-etcd-client"),
        ];
        for (file, name) in beside_ca {
            self.sign_client(&format!("/CN={name}"), self.pem_pair(&format!("icc-etcd/{file}")));
        }
        for (kind, stem, name) in APPLICATIONS {
            fs::create_dir(self.folder.parent().join(kind)).expect("a directory");
            let subject = name.map_or_else(|| format!("/OU={kind}"), |name| format!("/CN={name}"));
            self.sign_client(&subject, self.application_pair(kind, stem));
        }
    }

    fn pem_pair(&self, stem: &str) -> [PathBuf; 2] {
        [".pem", "-key.pem"].map(|end| self.folder.parent().join(format!("{stem}{end}")))
    }

    fn application_pair(&self, kind: &str, stem: &str) -> [PathBuf; 2] {
        ["crt", "key"].map(|end| self.folder.parent().join(format!("{kind}/{stem}.{end}")))
    }

    /// The options of `openssl x509` that sign with the members' CA.
    fn members_ca(&self) -> &'static str {
        match self.certificates {
            Certificates::Own => "-CA icc-etcd/ca.pem -CAkey icc-etcd/ca-key.pem",
            _ => "-CA icc-etcd/ca.pem -CAkey company-key.pem",
        }
    }

    fn clients_ca(&self) -> &'static str {
        match self.certificates {
            Certificates::ClientCa => {
                "-CA icc-etcd/client-ca.pem -CAkey icc-etcd/client-ca-key.pem"
            }
            _ => self.members_ca(),
        }
    }

    fn sign_member(&self, node: &str, stem: &str) -> [PathBuf; 2] {
        let names =
            format!("DNS:{node},DNS:localhost,IP:127.0.0.1,IP:{}", self.folder.lab().address(node));
        let extensions = format!("extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName={names}");
        self.sign(self.members_ca(), &format!("/CN={node}"), &extensions, self.pem_pair(stem))
    }

    fn sign_client(&self, subject: &str, pair: [PathBuf; 2]) -> [PathBuf; 2] {
        self.sign(self.clients_ca(), subject, "extendedKeyUsage=clientAuth", pair)
    }

    fn sign(&self, ca: &str, subject: &str, extensions: &str, pair: [PathBuf; 2]) -> [PathBuf; 2] {
        let [cert, key] = pair.each_ref().map(|path| path.display());
        let request = format!(
            "openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj {subject} \
             -keyout {key} -out request.csr"
        );
        shell(self.folder.parent(), &request);
        self.answer(ca, "request.csr", extensions, &cert.to_string());
        pair
    }

    fn answer(&self, ca: &str, request: &str, extensions: &str, cert: &str) {
        fs::write(self.folder.parent().join("extensions"), extensions).expect("a file");
        let script = format!(
            "openssl x509 -req -in {request} {ca} -days 365 -extfile extensions -out {cert}"
        );
        shell(self.folder.parent(), &script);
    }

    fn try_table(&self) {
        if self.certificates == Certificates::Company {
            let refusal = self.folder.run(&["certs", "issue", "--root-user"]);
            refusal.assert_exit(3).assert_prints("with the common name root");
            shell(
                self.folder.parent(),
                &commands("docs/certificates.md", "The root user").join("\n"),
            );
            let usage = "extendedKeyUsage=clientAuth";
            self.answer(self.clients_ca(), "root-user.csr", usage, "icc-etcd/root-user.pem");
        }
        let pids = self.folder.lab().run_on_all("pgrep -x etcd || :\n");
        let mut steps = commands(PAGE, STEPS);
        let enable = steps.pop().expect("a command");
        self.folder.follow(&steps);

        let table = section(PAGE, "What each certificate can do");
        let rows = table.lines().filter_map(|line| line.strip_prefix("| ")?.strip_suffix(" |"));
        let rows =
            rows.skip(1).map(|row| <[&str; 4]>::try_from(row.split(" | ").collect::<Vec<_>>()));
        let rows: Vec<_> = rows.map(|cells| cells.expect("four columns")).collect();
        assert!(rows.len() >= 8, "{table}");
        let holders: Vec<_> = rows.iter().map(|[file, ..]| self.holders(file)).collect();
        let each = || {
            let rows = rows.iter().zip(&holders);
            rows.flat_map(|(row, holders)| holders.iter().map(move |holder| (row, holder)))
        };
        let mut users: Vec<_> = each().filter_map(|(_, holder)| holder.user).collect();
        users.sort_unstable();
        users.dedup();
        for user in users {
            // The page's step for Patroni, as it says to adapt it.
            let adapted = steps.iter().filter(|step| step.contains("patroni")).map(|step| {
                let step = step.replace("user add patroni", "user add patroni --no-password");
                step.replace("patroni", user).replace("/service/SCOPE/", &format!("/{user}/"))
            });
            self.folder.follow(&adapted.collect::<Vec<_>>());
        }
        for ([file, without, _, peer_port], holder) in each() {
            self.try_without_authentication(file, without, holder);
            self.try_peer_port(file, peer_port, holder);
        }
        self.folder.follow(&[enable]);
        for ([file, _, with, _], holder) in each() {
            Self::try_with_authentication(file, with, holder);
        }
        self.folder.run(&["check"]).assert_healthy();
        assert_eq!(
            self.folder.lab().run_on_all("pgrep -x etcd || :\n"),
            pids,
            "no member restarts"
        );
    }

    fn holder(&self, pair: Option<[PathBuf; 2]>, user: Option<&'static str>) -> Holder<'a> {
        let clients = EtcdClients::new(self.folder.lab(), &self.folder.path("ca.pem"), pair);
        Holder { clients, user, is_member: false }
    }

    fn holders(&self, file: &str) -> Vec<Holder<'a>> {
        let beside_ca =
            |stem: &str, user| self.holder(Some(self.pem_pair(&format!("icc-etcd/{stem}"))), user);
        let applications = |kinds: &[&str]| {
            let chosen = APPLICATIONS.into_iter().filter(|(kind, ..)| kinds.contains(kind));
            let holder =
                |(kind, stem, user)| self.holder(Some(self.application_pair(kind, stem)), user);
            chosen.map(holder).collect()
        };
        match file {
            "`ca-key.pem`" => {
                vec![self.holder(Some(self.sign_client("/CN=root", self.pem_pair("forged"))), None)]
            }
            "`root-user.pem`" => vec![beside_ca("root-user", None)],
            "a member's certificate" => vec![Holder { is_member: true, ..beside_ca(N2, None) }],
            // The page forbids a role for the gateway's user.
            "`operator`" => {
                let user = (self.certificates != Certificates::ClientCa).then_some("operator");
                vec![beside_ca("operator", user)]
            }
            "`backup`, `apiserver-etcd-client`" => vec![
                beside_ca("backup", Some("backup")),
                beside_ca("apiserver-etcd-client", Some("kube-apiserver-etcd-client")),
            ],
            "from `connect`, for Kubernetes, k3s or etcdctl" => {
                applications(&["kubernetes", "k3s", "etcdctl"])
            }
            "from `connect`, for Patroni or APISIX" => applications(&["patroni", "apisix"]),
            "from `connect`, for Prometheus" => applications(&["prometheus"]),
            _ if file.starts_with("none, on the [metrics port]") => vec![self.holder(None, None)],
            _ => panic!("nothing here tries the row {file}"),
        }
    }

    fn try_without_authentication(&self, file: &str, claim: &str, holder: &Holder<'_>) {
        let expected: &[Program] = match claim {
            "everything" if holder.is_member && self.certificates == Certificates::ClientCa => &[],
            "everything" | "issues any certificate" => &PROGRAMS,
            "metrics" => return assert_only_metrics(&holder.clients),
            _ => panic!("nothing here tries {claim}"),
        };
        assert_eq!(holder.clients.with_access_to(OTHER_KEY), expected, "{file}: {claim}");
    }

    fn try_with_authentication(file: &str, claim: &str, Holder { clients, user, .. }: &Holder<'_>) {
        match claim {
            "metrics" => return assert_only_metrics(clients),
            "everything" | "issues one for any user, root included" => {
                return assert_eq!(clients.with_access_to(OTHER_KEY), [Program::Etcdctl], "{file}");
            }
            "no key" => {}
            "what that user may do" => {
                if let Some(user) = user {
                    let own_key = format!("/{user}/key");
                    assert_eq!(clients.with_access_to(&own_key), [Program::Etcdctl], "{file}");
                }
            }
            "no key without a user and a password" => {
                let (own_key, patroni) =
                    (format!("/service/{SCOPE}/key"), clients.as_user("patroni"));
                assert_eq!(clients.with_access_to(&own_key), [], "{file}");
                assert_eq!(patroni.with_access_to(&own_key), PROGRAMS, "{file}");
                assert_eq!(patroni.with_access_to(OTHER_KEY), [], "{file}");
            }
            "metrics, but no key" => {
                assert_eq!(clients.getting("https", 2379, "/metrics"), HTTP_PROGRAMS, "{file}");
            }
            _ => panic!("nothing here tries {claim}"),
        }
        assert_eq!(clients.with_access_to(OTHER_KEY), [], "{file}: {claim}");
        assert!(!clients.writes_nested(OTHER_KEY), "{file}: {claim}");
    }

    fn try_peer_port(&self, file: &str, claim: &str, holder: &Holder<'_>) {
        let is_admitted = match claim {
            "yes" => true,
            "only if the port is open" => self.certificates == Certificates::Company,
            "no" => false,
            _ => panic!("nothing here tries {claim}"),
        };
        // Anyone with the CA's key can issue a member's certificate.
        let forged =
            (file == "`ca-key.pem`").then(|| self.holder(Some(self.sign_member(N2, "peer")), None));
        let admitted = forged.as_ref().unwrap_or(holder).clients.getting("https", 2380, "/members");
        assert_eq!(admitted, if is_admitted { &HTTP_PROGRAMS[..] } else { &[] }, "{file}: {claim}");
    }
}

fn assert_only_metrics(clients: &EtcdClients<'_>) {
    assert_eq!(clients.getting("http", 2381, "/metrics"), HTTP_PROGRAMS);
    assert_eq!(clients.getting("http", 2381, "/version"), []);
    assert_eq!(clients.getting("https", 2379, "/version"), []);
}
