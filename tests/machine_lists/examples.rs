//! Layouts that are easy to misread, and mistakes that need a clear refusal.

use quorate::logic::machine_list::{parse, parse_lists, parse_machines};

use crate::rows;

#[test]
fn no_row_is_named_after_a_group_or_a_variable() {
    for text in [
        "192.0.2.[11:12]",
        "# Our hosts:\n; more hosts:\n[etcd]\n192.0.2.[11:12] ansible_port=22",
        "[etcd]\n192.0.2.11\n192.0.2.12\n[kube_master]\n192.0.2.11 k8s_nodename='cp-1'",
        "\u{feff}[web]\r\n192.0.2.9\r\n[etcd]\r\n192.0.2.[11:12]\r\n",
        "jo@desk:~$ cat hosts\n[web]\nw1\n[etcd]\n192.0.2.[11:12]\njo@desk:~$ ",
        "all:\n  children:\n    etcd:\n      hosts:\n        192.0.2.11: { etcd_seq: 1 }\n        \
         192.0.2.12: { etcd_seq: 2 }\n    pg-shop:\n      hosts:\n        192.0.2.14: { pg_seq: 1 }\n      \
         vars:\n        pg_users: [{ name: dbuser_shop }]\n        pg_vip_address: 192.0.2.2/24",
        r#"{"_meta": {"hostvars": {}}, "etcd": {"hosts": ["192.0.2.11", "192.0.2.12"]}, "web": {"hosts": ["w"]}}"#,
    ] {
        assert_eq!(rows(text), "192.0.2.11, 192.0.2.12", "{text}");
    }
}

#[test]
fn rows_have_their_logins() {
    for (text, expected) in [
        ("[etcd]\nn[1:2].example ansible_user=jo", "jo@n1.example, jo@n2.example"),
        ("[etcd]\nn1 ansible_host=a.example", "n1=a.example"),
        ("[etcd]\n192.0.2.1:2222", "192.0.2.1:2222"),
        ("[etcd_cluster]\n192.0.2.1 ansible_host=203.0.113.1", "203.0.113.1 [192.0.2.1]"),
        ("n1 ansible_host=203.0.113.1 private_ip=192.0.2.1", "n1=203.0.113.1 [192.0.2.1]"),
        ("n1 ansible_host=192.0.2.1 bmc_ip=203.0.113.1", "n1=192.0.2.1"),
        ("[etcd]\netcd.a.example\netcd.b.example", "etcd.a.example, etcd.b.example"),
        (
            "[etcd]\nn1\n[etcd:vars]\nansible_user=jo\n[cluster:children]\netcd\n[cluster:vars]\nansible_user=kim",
            "jo@n1",
        ),
        ("User jo\nHost n1 nx\n HostName 192.0.2.1\nHost n?\n Port 2", "n1=jo@192.0.2.1:2"),
        ("Host a b\n HostName %h.example", "a=a.example, b=b.example"),
        ("Host github.com\n User git\nHost n1\n HostName 192.0.2.1", "n1=192.0.2.1"),
    ] {
        assert_eq!(rows(text), expected, "{text}");
    }
}

#[test]
fn text_that_only_resembles_an_inventory_is_still_read() {
    for text in [
        "[etcd]\nn1 192.0.2.1",
        "[Service]\nExecStart=etcd --initial-cluster n1=https://192.0.2.1:2380",
        "[ssh]\nport = 22\n[etcd]\n[[members]]\nname = \"n1\"\naddress = \"192.0.2.1\"",
        "lab:\n  hosts:\n    n1: 192.0.2.1",
        "Host n1\nIP 192.0.2.1\nPort 22",
    ] {
        assert_eq!(rows(text), "n1=192.0.2.1", "{text}");
    }
}

#[test]
fn a_bastion_gets_no_row_but_the_lines_for_ssh() {
    let pasted =
        parse("192.0.2.[1:2]\n[bastion]\ngate ansible_host=203.0.113.1 ansible_user=jo").unwrap();
    let advice = "`Host 192.0.2.1 192.0.2.2` and `ProxyJump jo@203.0.113.1`";
    assert!(pasted.entries.len() == 2 && pasted.notes[0].contains(advice), "{pasted:?}");
}

#[test]
fn a_refusal_names_its_cause() {
    let doubling: String =
        (1..40).map(|n| format!("k{n}: &k{n} [*k{0}, *k{0}]\n", n - 1)).collect();
    let doubling = format!("all:\n  hosts: &k0 {{ n1: }}\n{doubling}");
    let nested = format!("all:\n  hosts:\n    {}x", "- ".repeat(20_000));
    for (text, cause) in [
        ("[etcd]\n198.19.30", "198.19.30 has no valid address"),
        (
            "(1..3).each do |i|\n  node.vm.network :private_network, ip: \"192.0.2.20#{i}\"",
            "is a template",
        ),
        ("ip = \"192.0.2.${count.index + 11}\"", "192.0.2.${… is a template"),
        ("n1 ansible_host=11", "n1 has no valid address"),
        ("Host n1\n HostName 192.0.2.010", "not a valid address"),
        ("198\n11\n13", "No machine found"),
        ("[etcd]\n192.0.2.[1-3]", "Line 2: 192.0.2.[1-3] needs a range"),
        ("n[0:99999999999]", "over 10000 hosts"),
        ("n1 ansible_host='{{ public }}'", "ansible_host is a Jinja template"),
        ("n1 ansible_host={{ public }}", "Jinja template"),
        ("n1 ansible_user='jo", "quote is not closed"),
        ("[control]\nn1\n[etcd]\ncontrol", "control is a group"),
        ("[web]\nw1\n[etcd]\n# n1", "The group etcd has no hosts"),
        ("[etcd:children]\ncontrol", "[control] is missing"),
        ("[a:children]\nb\n[b:children]\na", "its own children"),
        ("all:\n  hosts:\n    n1:\n   n2:", "Line 4 is not valid YAML"),
        ("all:\n  hosts:\n    n1:\n      ansible_user: !vault abc", "not plain text"),
        (doubling.as_str(), "aliases expand"),
        (nested.as_str(), "nested too deeply"),
        ("Host n*\n User jo", "only patterns"),
    ] {
        let pasted = parse(text);
        assert!(
            pasted.as_ref().is_err_and(|error| error.to_string().contains(cause)),
            "{cause}: {pasted:?}"
        );
    }
}

#[test]
fn vagrants_ssh_configuration_keeps_its_ports_and_keys_and_leaves_the_addresses_open() {
    let host = |(name, port)| {
        format!(
            "Host {name}\n  HostName 127.0.0.1\n  User vagrant\n  Port {port}\n  \
             UserKnownHostsFile /dev/null\n  StrictHostKeyChecking no\n  \
             IdentityFile \"/my vms/{name}/private_key\"\n  IdentitiesOnly yes\n\n"
        )
    };
    let text = [("n1", 2222), ("n2", 2200)].map(host).concat();
    let expected = [
        "n1=vagrant@127.0.0.1:2222 -i '/my vms/n1/private_key' -o UserKnownHostsFile=/dev/null",
        "n2=vagrant@127.0.0.1:2200 -i '/my vms/n2/private_key' -o UserKnownHostsFile=/dev/null",
    ];
    assert_eq!(rows(&text), expected.join(", "));
    assert_eq!(notes(&text), "");
    assert!(parse_machines(&text).unwrap().iter().all(|machine| machine.address.is_none()));
}

fn notes(text: &str) -> String {
    parse(text).unwrap().notes.join(" ")
}

#[test]
fn an_inventory_keeps_its_logins_and_only_the_group_for_etcd() {
    let ini = "[kube_control_plane]\n\
        n1 ansible_host=203.0.113.1 ip=192.0.2.1\n\
        n2 ansible_host=203.0.113.2 ip=192.0.2.2 ansible_port=2222\n\
        [etcd:children]\nkube_control_plane\n\
        [kube_node]\nw1 ansible_host=203.0.113.4 ip=192.0.2.4\n\
        [all:vars]\nansible_user=ubuntu\n";
    let yaml = "all:\n  vars:\n    ansible_user: ubuntu\n  hosts:\n    \
        n1:\n      ansible_host: 203.0.113.1\n      ip: 192.0.2.1\n    \
        n2:\n      ansible_host: 203.0.113.2\n      ip: 192.0.2.2\n      ansible_port: 2222\n    \
        w1:\n      ansible_host: 203.0.113.4\n      ip: 192.0.2.4\n  \
        children:\n    etcd:\n      hosts:\n        n1:\n        n2:\n";
    for text in [ini, yaml] {
        assert_eq!(
            rows(text),
            "n1=ubuntu@203.0.113.1 [192.0.2.1], n2=ubuntu@203.0.113.2:2222 [192.0.2.2]"
        );
        assert_eq!(notes(text), "Skipped w1 (not in the group etcd).");
    }
}

#[test]
fn all_lists_together_have_every_address() {
    let text = "Outputs:\n\ncontrol_ips = [\n  \"192.0.2.1\",\n  \"192.0.2.2\",\n  \"192.0.2.3\",\n]\n\
        worker_ips = [\n  \"192.0.2.4\",\n  \"192.0.2.5\",\n]\n";
    let (title, list) = parse_lists(text, 4).pop().unwrap();
    assert_eq!((title.as_str(), list.entries.len()), ("All lists together", 5));
}

#[test]
fn the_values_of_an_inventory_plugin_are_unwrapped() {
    let text = r#"{"_meta": {"hostvars": {"n1": {"ansible_host": {"__ansible_unsafe": "192.0.2.1"}}}},
        "etcd": {"hosts": [{"__ansible_unsafe": "n1"}]}}"#;
    assert_eq!(rows(text), "n1=192.0.2.1");
}

#[test]
fn jump_hosts_and_git_servers_are_no_members() {
    for jump in [
        "ProxyJump gate",
        "ProxyJump outer,jo@gate:2222",
        "ProxyJump gate.example",
        "ProxyCommand ssh -W %h:%p gate",
    ] {
        let text = format!(
            "Host gate\n HostName gate.example\nHost github.com\n IdentityFile key\n\
             Host n1\n HostName n1.example\n {jump}"
        );
        assert_eq!(rows(&text), "n1=n1.example", "{jump}");
        assert!(notes(&text).ends_with("gate (the jump host). Skipped github.com (a Git server)."));
    }
}

#[test]
fn terraforms_outputs_give_one_row_for_each_machine() {
    for (other, reason) in [("bastion_ip", "the jump host"), ("lb_ip", "not part of the list")] {
        for list in ["192.0.2.11 192.0.2.12", "tolist([\n  \"192.0.2.11\",\n  \"192.0.2.12\",\n])"]
        {
            let text = format!("Outputs:\n{other} = 203.0.113.9\netcd_ip = {list}\n");
            assert_eq!(rows(&text), "192.0.2.11, 192.0.2.12", "{text}");
            assert_eq!(notes(&text), format!("Skipped 203.0.113.9 ({reason})."));
        }
    }

    for (public, private) in [
        ("external_ip_address_db#", "internal_ip_address_db#"),
        ("db#_public_ip", "db#_private_ip"),
    ] {
        let lines =
            [format!("{public} = \"203.0.113.#\"\n"), format!("{private} = \"192.0.2.#\"\n")];
        let text = lines.map(|line| line.replace('#', "1") + &line.replace('#', "2")).concat();
        assert_eq!(rows(&text), "db1=203.0.113.1 [192.0.2.1], db2=203.0.113.2 [192.0.2.2]");
        assert_eq!(notes(&text), "");
    }
}
