//! Layouts that are easy to misread, and mistakes that need a clear refusal.

use quorate::ui::screen::answers::nodes::parse_paste;

/// Each row with its login, and then the cluster's user.
fn rows(text: &str) -> String {
    let pasted = parse_paste(text).with_valid_names();
    let rows = pasted.rows.iter().enumerate().map(|(row, (name, address))| {
        let target = pasted.targets.get(&row).map(|target| format!(" {target}"));
        format!("{name}={address}{}", target.unwrap_or_default())
    });
    rows.chain(pasted.users.iter().cloned()).collect::<Vec<_>>().join(", ")
}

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
        assert_eq!(rows(text), "member-1=192.0.2.11, member-2=192.0.2.12", "{text}");
    }
}

#[test]
fn rows_have_their_logins() {
    for (text, expected) in [
        ("[etcd]\nn[1:2].example ansible_user=jo", "n1=, n2=, jo"),
        ("[etcd]\nn1 ansible_host=a.example", "n1= ssh a.example"),
        ("[etcd]\n192.0.2.1:2222", "member-1=192.0.2.1 ssh -p 2222"),
        (
            "[etcd_cluster]\n192.0.2.1 ansible_host=203.0.113.1",
            "member-1=192.0.2.1 ssh 203.0.113.1",
        ),
        ("n1 ansible_host=203.0.113.1 private_ip=192.0.2.1", "n1=192.0.2.1 ssh 203.0.113.1"),
        ("n1 ansible_host=192.0.2.1 bmc_ip=203.0.113.1", "n1=192.0.2.1"),
        ("[etcd]\netcd.a.example\netcd.b.example", "etcd-1=, etcd-2="),
        (
            "[etcd]\nn1\n[etcd:vars]\nansible_user=jo\n[cluster:children]\netcd\n[cluster:vars]\nansible_user=kim",
            "n1=, jo",
        ),
        ("User jo\nHost n1 nx\n HostName 192.0.2.1\nHost n?\n Port 2", "n1=192.0.2.1 ssh -p 2, jo"),
        ("Host a b\n HostName %h.example", "a= ssh a.example, b= ssh b.example"),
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
        parse_paste("192.0.2.[1:2]\n[bastion]\ngate ansible_host=203.0.113.1 ansible_user=jo");
    let advice = "`Host 192.0.2.1 192.0.2.2` and `ProxyJump jo@203.0.113.1`";
    assert!(pasted.rows.len() == 2 && pasted.notes[0].contains(advice), "{pasted:?}");
}

#[test]
fn a_refusal_names_its_cause() {
    let doubling: String =
        (1..40).map(|n| format!("k{n}: &k{n} [*k{0}, *k{0}]\n", n - 1)).collect();
    let doubling = format!("all:\n  hosts: &k0 {{ n1: }}\n{doubling}");
    let nested = format!("all:\n  hosts:\n    {}x", "- ".repeat(20_000));
    for (text, cause) in [
        ("[etcd]\n198.19.30", "198.19.30 has no valid address"),
        ("n1 ansible_host=11", "n1 has no valid address"),
        ("Host n1\n HostName 192.0.2.010", "not a valid address"),
        ("198\n11\n13", "No members found"),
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
        let pasted = parse_paste(text);
        assert!(pasted.rows.is_empty() && pasted.summary.contains(cause), "{cause}: {pasted:?}");
    }
}
