//! Tests lists in the layouts that people and tools write.

use std::{collections::BTreeSet, net::IpAddr};

use itertools::Itertools;
use proptest::{prelude::*, sample::select, test_runner::RngSeed};

use super::{entry::Line, words::parse_ip, *};

/// Each machine's name, and its address or else its host.
fn rows_of(list: &MachineList) -> Vec<(String, String)> {
    let row = |entry: &Entry| {
        let host = Line::parse(&entry.line).map_or_else(|_| entry.line.clone(), |line| line.host);
        (entry.name.clone(), if entry.address.is_empty() { host } else { entry.address.clone() })
    };
    list.entries.iter().map(row).collect()
}

fn rows_in(text: &str) -> Vec<(String, String)> {
    rows_of(&parse(text).unwrap_or_default())
}

/// A header, an entry for each machine, and a footer. In the entry, `$N` is the name, `$A` the
/// address, `$B` a second address and `$I` the machine's number.
type Layout = (&'static str, &'static str, &'static str);

#[rustfmt::skip]
const LAYOUTS: &[Layout] = &[
    // Written by hand
    ("", "$N $A, ", ""),
    ("", "$A $N ", ""),
    ("", "$N,$A;", ""),
    ("", "$N: $A\n", ""),
    ("", "$N=$A\n", ""),
    ("", "$N\n$A\n", ""),
    ("", "$A\n$N\n", ""),
    ("", "$N $A rack$I\n", ""),
    ("", "$A $N rack$I\n", ""),
    ("", "$N $A host=kvm$I\n", ""),
    ("", "$N $A $B\n", ""),
    ("Hi Jo,\n\n", "> $I. $N\u{a0}– $A\u{200b}\n", "\nThanks\nkim@example.org"),
    ("", "• **$N** (`$A`)\n", ""),
    // Spreadsheets and wikis
    ("Nr;Name;IP-Adresse\n", "$I;$N;$A\n", ""),
    ("Site,Rack,Host name,Public IP,Private IP\n", "\"Ulm, DE\",r$I,$N,$B,$A\n", ""),
    ("| IP | Name |\n|---|---|\n", "| $A | $N |\n", ""),
    // Hosts, SSH, DNS and DHCP
    ("127.0.1.1 localhost\n", "$A $N.lab.example $N\n", "ff02::1 ip6-allnodes"),
    ("", "Host $N\n  HostName $A\n  User root\n", ""),
    ("", "Host $N\nHostName $A\nPort 22\n", "Host *\nUser jo"),
    ("", "$N.lab.example. 300 IN A $A\n", ""),
    ("", "Name:\t$N.lab.example\nAddress: $A\n", ""),
    ("", "host $N {\n hardware ethernet aa:54:00:a1:b2:0$I;\n fixed-address $A;\n}\n", ""),
    // Ansible
    ("all:\n  hosts:\n", "    $N:\n      ansible_host: $A\n      ip: $A\n      access_ip: $A\n", ""),
    ("all:\n  hosts:\n", "    $N:\n      ansible_host: $B\n      ip: $A\n", ""),
    ("all:\n  children:\n    etcd:\n      hosts:\n", "        $N:\n          ansible_host: $A\n", ""),
    ("[etcd]\n", "$N ansible_host=$A\n", ""),
    ("[etcd]\n", "$N ansible_host=$B ip=$A etcd_member_name=etcd$I\n", ""),
    ("{\"hostvars\":{", "\"$N\":{\"ansible_host\":\"$A\"},", "}}"),
    ("", "$N:\n  lan0: $A\n  lan1: $B\n", ""),
    // etcd and etcdctl
    ("ETCD_INITIAL_CLUSTER=", "$N=https://$A:2380,", "\nETCD_LISTEN_PEER_URLS=https://192.0.2.1:2380"),
    ("etcd --listen-peer-urls=https://0.0.0.0:2380 --initial-cluster ", "$N=https://$A:2380,\\\n", ""),
    ("", "8211f1d0f64f326$I, started, $N, https://$A:2380, https://$A:2379, false\n", ""),
    ("+--+\n| ID | STATUS | NAME | PEER ADDRS | CLIENT ADDRS | IS LEARNER |\n+--+\n",
     "| f211f1d0f64f326$I | started | $N | https://$A:2380 | https://$A:2379 | false |\n", "+--+"),
    ("{\"header\":{\"cluster_id\":17,\"raft_term\":2},\"members\":[",
     "{\"ID\":9$I,\"name\":\"$N\",\"peerURLs\":[\"https://$A:2380\"],\"clientURLs\":[\"https://$B:2379\"]},", "]}"),
    // kubectl, gcloud, aws, openstack, terraform
    ("NAME  STATUS  ROLES  AGE  VERSION  INTERNAL-IP  EXTERNAL-IP  OS-IMAGE  KERNEL-VERSION\n",
     "$N  Ready  <none>  $Id  v1.31.2  $A  $B  Ubuntu 22.04.4 LTS  5.15.0-91-generic\n", ""),
    ("NAME  ZONE  MACHINE_TYPE  INTERNAL_IP  EXTERNAL_IP  STATUS\n", "$N  us-east$I-b  e2-small  $A  $B  RUNNING\n", ""),
    ("", "i-0abc123def456789$I\t$A\t$N\trunning\n", ""),
    ("| ID | Name | Status | Networks |\n", "| ab$I | $N | ACTIVE | lan=$A, $B |\n", ""),
    ("etcd_ips = {\n", "  \"$N\" = \"$A\"\n", "}"),
    // lxc, virsh, multipass, docker, nmap, tailscale, arp, PowerShell
    ("| NAME | STATE | IPV4 |\n", "| $N | RUNNING | $A (eth0) |\n| | | $B (docker0) |\n", ""),
    ("", " 2025-03-01 10:00:0$I  52:54:00:aa:bb:c$I  ipv4  $A/24  $N  -\n", ""),
    ("Name  State  IPv4  Image\n", "$N  Running  $A  Ubuntu 24.04 LTS\n        $B\n", ""),
    ("{\"Name\": \"lan\", \"Gateway\": \"192.0.2.254\", \"Containers\": {\n",
     " \"abcdef012345$I\": {\n  \"Name\": \"$N\",\n  \"IPv4Address\": \"$A/24\"\n },\n", "}}"),
    ("", "Nmap scan report for $N.lab.example ($A)\nHost is up (0.00$Is latency).\n", ""),
    ("", "$A  $N  jo@  linux  -\n", ""),
    ("", "$N ($A) at 52:54:00:aa:bb:c$I [ether] on eth0\n", ""),
    ("", "IPAddress : $A\nName      : $N\n\n", ""),
    // Structured data with the name between two addresses, and a cluster file
    ("nodes:\n", "- address: $B\n  name: $N\n  private_ip: $A\n", ""),
    ("[", "{\"ip\":\"$A\",\"name\":\"$N\",\"public_ip\":\"$B\"},", "]"),
    ("name = \"lab\"\n", "[[members]]\nname = \"$N\"\naddress = \"$A\"\n", ""),
];

fn render((header, entry, footer): Layout, rows: &[(String, String)]) -> String {
    let entries = rows.iter().zip(1..).map(|((name, address), n)| {
        let entry = entry.replace("$N", name).replace("$A", address);
        entry.replace("$B", "203.0.113.$I").replace("$I", &format!("{n}"))
    });
    format!("{header}{}{footer}", entries.collect::<String>())
}

fn rows_named(names: &[&str]) -> Vec<(String, String)> {
    names.iter().zip(1..).map(|(name, n)| ((*name).to_owned(), format!("192.0.2.{n}"))).collect()
}

#[test]
fn every_layout_gives_three_rows_with_the_right_names() {
    let mut failures = Vec::new();
    for names in [["n1", "n2", "n3"], ["ghost", "tulip", "oak"], ["etcd-a", "ip-10-0-0-2", "db"]] {
        let rows = rows_named(&names);
        for layout in LAYOUTS {
            let text = render(*layout, &rows);
            let pasted = parse(&text).unwrap();
            let choice = format!("{}: took 192.0.2.2, not 203.0.113.2.", names[1]);
            let is_login = pasted.entries.get(1).is_some_and(|entry| entry.line == "203.0.113.2");
            let is_shown = is_login || pasted.notes.contains(&choice);
            if rows_of(&pasted) != rows || layout.1.contains("$B") != is_shown {
                failures.push(format!("{text}\n{pasted:?}"));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn titles_and_commands_are_not_names() {
    let rows = rows_named(&["", "", ""]);
    for layout in [
        ("Our etcd servers:\n", "$A\n", ""),
        ("rack7:\n", "  - $A\n", ""),
        ("servers: ", "$A, ", ""),
        ("You can use ", "$A and ", "nothing else."),
        ("", "$I. $A\n", "Thanks"),
        ("", "ssh root@$A\n", ""),
        ("ETCDCTL_ENDPOINTS=", "https://$A:2379,", ""),
    ] {
        assert_eq!(rows_in(&render(layout, &rows)), rows, "{layout:?}");
    }
}

#[test]
fn any_valid_name_works_beside_its_address() {
    let rows = rows_named(&["db-host", "7", "1a", "gateway", "eth0", "up", "host", "at"]);
    for entry in ["$N $A\n", "$A $N\n", "$N=https://$A:2380,"] {
        assert_eq!(rows_in(&render(("", entry, ""), &rows)), rows, "{entry}");
    }
}

#[test]
fn typos_reach_their_rows_and_everything_skipped_is_reported() {
    let cases = [
        (
            "127.0.1.1 n1\n::1 localhost\n10.0.0.1 n1",
            "n1 10.0.0.1",
            "Skipped 127.0.1.1, ::1 (loopback).",
        ),
        ("n1 127.0.9.1\nn2 127.0.9.2", "n1 127.0.9.1, n2 127.0.9.2", ""),
        ("n1 10.0.0.1\n# n2 10.0.0.2", "n1 10.0.0.1", "Skipped 10.0.0.2 (in a comment)."),
        ("n1 10.0.0.1\nn2 pending", "n1 10.0.0.1", "Skipped n2 (no address)."),
        ("Gateway: 10.0.0.9\nn1 10.0.0.1", "n1 10.0.0.1", "Skipped 10.0.0.9 (a network setting)."),
        (
            "lan 10.0.0.0/24\nn1 10.0.0.1/24",
            "n1 10.0.0.1",
            "Skipped 10.0.0.0 (not a host address).",
        ),
        ("n1 10.0.0.1\n10.0.0.2", "n1 10.0.0.1,  10.0.0.2", ""),
        ("We have n1 at 10.0.0.1 and n2 at 10.0.0.2.", "n1 10.0.0.1, n2 10.0.0.2", ""),
        ("N1 10.0.0.300\nn2 10.0.2\nn3 10.0.0.3:2380", "N1 10.0.0.300, n2 10.0.2, n3 10.0.0.3", ""),
        ("oak 10.0.0.1\nelm 10.0.0.2 replaces oak", "oak 10.0.0.1, elm 10.0.0.2", ""),
        ("10.0.0.1 oak\nfd00::1 oak", "oak 10.0.0.1", "Skipped fd00::1 (second address of oak)."),
        ("db-host 10.0.0.1 primary", "db-host 10.0.0.1", ""),
        ("n1 0.0.0.0", "n1 0.0.0.0", ""),
        ("n1 10.0.0.1\nn1 10.0.0.2", "n1 10.0.0.1, n1 10.0.0.2", ""),
        ("n1 10.0.0.1\nn2 10.0.0.1", "n1 10.0.0.1, n2 10.0.0.1", ""),
        ("n1: fd00::1\nfd00::2380 n2", "n1 fd00::1, n2 fd00::2380", ""),
        ("a=https://[fd00::1]:2380,b=https://b.example:2380", "a fd00::1, b b.example", ""),
        (
            "Host n1\n HostName a.example\nHost n2\n HostName b.example",
            "n1 a.example, n2 b.example",
            "",
        ),
        ("[etcd]\noak\nelm", " oak,  elm", ""),
    ];

    for (text, rows, notes) in cases {
        let pasted = parse(text).unwrap();
        let found: Vec<_> =
            rows_of(&pasted).iter().map(|(name, ip)| format!("{name} {ip}")).collect();
        assert_eq!([found.join(", "), pasted.notes.join(" ")], [rows, notes], "{text}");
    }
}

#[test]
fn valid_names_are_proposed_for_a_whole_list_but_not_for_one_typo() {
    for (names, expected) in [
        (["etcd", "etcd", "etcd"], ["etcd-1", "etcd-2", "etcd-3"]),
        (["PG-Node-01", "etcd_1", "n3"], ["pg-node-01", "etcd-1", "n3"]),
        (["etcd_1", "Etcd-1", "n3"], ["etcd-1-1", "etcd-1-2", "n3"]),
        (["db.a.example", "db.b.example", "n3.example"], ["db-1", "db-2", "n3"]),
        (["etcd-0.1", "etcd-0.2", "etcd-0.3"], ["etcd-0-1", "etcd-0-2", "etcd-0-3"]),
        (["N1", "n2", "n2"], ["N1", "n2", "n2"]),
    ] {
        let text = render(("", "$N=https://$A:2380,", ""), &rows_named(&names));
        assert_eq!(rows_in(&text), rows_named(&expected));
    }
}

#[test]
fn one_word_before_every_address_gives_a_member_for_each() {
    for entry in [
        "etcd $A\n",
        "etcd $A ",
        "etcd $A, ",
        "etcd: $A\n",
        "etcd=$A ",
        "$A etcd\n",
        "$A etcd ",
        "etcd\n$A\n",
        "name: etcd\nip: $A\n",
    ] {
        for names in [&["a", "b"][..], &["a", "b", "c"]] {
            let text = render(("", entry, ""), &rows_named(names));
            let (names, addresses): (Vec<_>, BTreeSet<_>) = rows_in(&text).into_iter().unzip();
            let count = text.matches("192.0.2.").count();
            assert_eq!(addresses.len(), count, "{text}");
            assert!(names.iter().filter(|name| !name.is_empty()).all_unique(), "{text}");
        }
    }
}

#[test]
fn the_user_chooses_between_several_lists() {
    let rows = rows_named(&["icc-etcd-1", "icc-etcd-2", "icc-etcd-3"]);
    for (header, entry, footer) in [
        ("$T = [\n", "  \"$A\",\n", "]\n"),
        ("$T = tolist([\n", "  \"$A\",\n", "])\n"),
        ("$T = {\n", "  \"$N\" = \"$A\"\n", "}\n"),
        ("$T:\n", "  - $A\n", ""),
        ("$T:\n", "  $N: $A\n", ""),
        ("\"$T\":{\"sensitive\":false,\"value\":[", "\"$A\",", "]},"),
    ] {
        let list = render((header, entry, footer), &rows);
        let public = list.replace("$T", "etcd_public_ips").replace("192.0.2.", "203.0.113.");
        let text = public + &list.replace("$T", "etcd_private_ips");

        let lists = parse_lists(&text, 4);
        let found: Vec<_> = lists
            .iter()
            .map(|(_, list)| (list.entries[0].line.as_str(), list.entries.len()))
            .collect();
        assert_eq!(found, [("192.0.2.1", 3), ("203.0.113.1", 3), ("203.0.113.1", 6)], "{text}");
    }

    for layout in LAYOUTS {
        assert_eq!(parse_lists(&render(*layout, &rows), 4), [], "{layout:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(2380), ..ProptestConfig::default() })]

    #[test]
    fn no_address_is_dropped_without_a_word(
        entries in prop::collection::vec(
            (select(LAYOUTS), "[a-z]{1,3}[0-9]?", any::<IpAddr>(), "[ -~\nä“]{0,12}"),
            1..20,
        ),
    ) {
        let text: String = entries.iter().map(|(layout, name, ip, noise)| {
            let needs_brackets = ip.is_ipv6() && layout.1.contains("://");
            let address = if needs_brackets { format!("[{ip}]") } else { ip.to_string() };
            format!("{} {noise} ", render(*layout, &[(name.clone(), address)]))
        }).collect();
        let list = guess::parse(&text);
        let (rows, notes) = (rows_of(&list), list.notes);
        let noted = notes.iter().flat_map(|note| note.trim_end_matches('.').split([' ', ',']));
        let shown: Vec<_> =
            rows.iter().map(|(_, ip)| ip.as_str()).chain(noted).filter_map(parse_ip).collect();
        for (_, _, ip, _) in &entries {
            prop_assert!(shown.contains(ip), "{ip} in {text}: {rows:?} {notes:?}");
        }
    }

    #[test]
    fn no_text_causes_a_panic(
        text in r"(\PC|[\n\t :=,|│@/{}\[\].]|name |ip |n1|::1|https://| 10\.0\.0\.[1-3] ){0,60}",
    ) {
        prop_assert!(rows_in(&text).len() <= MAX_MACHINES);
    }
}

#[test]
fn member_lists_are_read_in_all_common_formats() {
    let expected = [("n1", "192.0.2.1"), ("n2", "192.0.2.2")];
    for text in [
        "ETCD_INITIAL_CLUSTER=\"n1=https://192.0.2.1:2380,n2=https://192.0.2.2:2380\"",
        "n1=https://192.0.2.1:2380,n2=https://192.0.2.2:2380/",
        "192.0.2.1 n1\n192.0.2.2\tn2 n2.example # the second\n",
        "n1, 192.0.2.1\nn2;192.0.2.2",
    ] {
        let rows = rows_in(text);
        let rows: Vec<_> = rows.iter().map(|(n, a)| (n.as_str(), a.as_str())).collect();
        assert_eq!(rows, expected, "{text}");
    }
    assert_eq!(rows_in("hello to the\nworld"), []);
}

#[test]
fn addresses_without_names_stay_unnamed_in_any_layout() {
    let expected = [("", "198.18.30.32"), ("", "198.18.30.33")];
    for text in [
        "198.18.30.32 198.18.30.33",
        "198.18.30.32, 198.18.30.33\n",
        "198.18.30.32\n198.18.30.33\n",
        "198.18.30.32   # the first\n\n198.18.30.33",
        "https://198.18.30.32:2380,https://198.18.30.33:2380/",
    ] {
        let rows = rows_in(text);
        let rows: Vec<_> = rows.iter().map(|(n, a)| (n.as_str(), a.as_str())).collect();
        assert_eq!(rows, expected, "{text}");
    }
    // A missing colon is left for the row to report. IPv6 works, too.
    let rows = rows_in("198.18.30.352380 2001:db8::1");
    let rows: Vec<_> = rows.iter().map(|(n, a)| (n.as_str(), a.as_str())).collect();
    assert_eq!(rows, [("", "198.18.30.352380"), ("", "2001:db8::1")]);
}

#[test]
fn a_missing_colon_before_the_port_is_left_for_the_row_to_report() {
    let rows = rows_in("n4=https://198.18.30.352380");
    assert_eq!(rows, [("n4".to_owned(), "198.18.30.352380".to_owned())]);
}
