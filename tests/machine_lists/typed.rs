//! Machines as people type them.

use quorate::logic::machine_list::{parse, parse_machine};

use crate::rows;

#[test]
fn a_machine_is_what_ssh_would_take() {
    for text in [
        "qa1",
        "oak",
        "PG_Node_01",
        "db1.example.org",
        "admin@192.0.2.12:2222",
        "jo@db1:2222",
        "jo@corp.example@db1",
        "2001:db8::1",
        "jo@db1 -i 'my key'",
        "192.0.2.1 -p 2380",
    ] {
        assert_eq!(rows(text), text);
    }

    for (text, expected) in [
        ("ssh -p 2222 jo@db1", "jo@db1:2222"),
        ("ssh -l jo -p2222 192.0.2.1", "jo@192.0.2.1:2222"),
        ("ssh -o User=jo -oPort=2222 db1", "jo@db1:2222"),
        ("ssh -At -v jo@db1", "jo@db1"),
        ("ssh://jo@db1:2222", "jo@db1:2222"),
        ("jo@[2001:db8::1]:2222", "jo@2001:db8::1 -p 2222"),
        ("192.0.2.1:2379", "192.0.2.1"),
        ("https://192.0.2.1:2380", "192.0.2.1"),
        ("db1 192.0.2.1", "db1=192.0.2.1"),
        ("192.0.2.1 db1", "db1=192.0.2.1"),
        ("db1 jo@192.0.2.1:2222", "db1=jo@192.0.2.1:2222"),
        ("192.0.2.1:2222 db1", "db1=192.0.2.1:2222"),
        ("db1 192.0.2.1 -p 2222", "db1=192.0.2.1:2222"),
        ("db1 db1.example.org", "db1=db1.example.org"),
        ("db1.example.org 192.0.2.1", "db1=db1.example.org 192.0.2.1"),
        ("192.0.2.1 ssh jo@gate -p 2222", "jo@gate:2222 [192.0.2.1]"),
    ] {
        assert_eq!(rows(text), expected, "{text}");
    }
    assert_eq!(parse_machine(r"CORP\jo@db1").unwrap().login.user.unwrap(), r"CORP\jo");
}

#[test]
fn lists_and_ranges_give_a_row_for_each_machine() {
    for text in [
        "db1 db2 db3",
        "db1,db2, db3",
        "db1\ndb2\r\ndb3\n",
        "db[1-3]",
        "db[1:3]",
        "db{1..3}",
        "db1 db[2-3]",
    ] {
        assert_eq!(rows(text), "db1, db2, db3", "{text}");
    }

    for (text, expected) in [
        ("oak elm ash", "oak, elm, ash"),
        ("n1 n2.lab.example", "n1, n2.lab.example"),
        ("jo@pg-[09-10].my-lab:22", "jo@pg-09.my-lab:22, jo@pg-10.my-lab:22"),
        ("jo@192.0.2.9-10", "jo@192.0.2.9, jo@192.0.2.10"),
        ("192.0.2.[1-2]", "192.0.2.1, 192.0.2.2"),
        ("db[1-2] 192.0.2.11-12", "db1=192.0.2.11, db2=192.0.2.12"),
        ("db 192.0.2.11-12", "db-1=192.0.2.11, db-2=192.0.2.12"),
        ("ssh -p 1 jo@gate\nssh -p 2 kim@gate", "jo@gate:1, kim@gate:2"),
        ("a.example\njo@192.0.2.2:2222\n192.0.2.3", "a.example, jo@192.0.2.2:2222, 192.0.2.3"),
        ("a.example\n192.0.2.1", "a=a.example 192.0.2.1"),
    ] {
        assert_eq!(rows(text), expected, "{text}");
    }
}

#[test]
fn a_mistake_is_named_and_nothing_is_dropped() {
    for (text, cause) in [
        ("192.0.2", "not an IP address"),
        ("192.0.2.300", "not an IP address"),
        ("192.0.2.9-8", "not an IP address"),
        ("192.0.2.352380", "is the ':' missing"),
        ("192.0.2.1:99999", "is not a port"),
        ("192.0.2.1:ssh", "is not a port"),
        ("192.0.2.1 2222", "Write a port as"),
        ("192.0.2.1,2,3", "a range as"),
        ("db1:22x", "is not a port"),
        ("https://192.0.2.1:12380", "has a port"),
        ("ssh -J gate 192.0.2.1", "Put the rest into ~/.ssh/config"),
        ("-oProxyCommand=id db1", "Put the rest into ~/.ssh/config"),
        ("ssh gate -p", "-p needs a value"),
        ("ssh 'a;b'", "contains"),
        ("ssh", "The host is missing"),
        ("db[1-16]", "the limit is 15"),
        ("db[1-2] 192.0.2.1-3", "differ in length"),
        ("db1 db2", "list of 2 machines"),
    ] {
        let result = parse_machine(text);
        assert!(
            result.as_ref().is_err_and(|error| error.to_string().contains(cause)),
            "{text}: {result:?}"
        );
    }
    for text in ["", "please do n1", "rm -rf /", "11"] {
        assert!(parse(text).is_err(), "{text}");
    }
}
