//! `[firewall]`: the clients that firewalld or ufw lets in.

use std::collections::BTreeSet;

use super::{
    error::{FileError, Problem, error_at},
    table::{Located, Table},
};
use crate::cluster::firewall::{FirewallPolicy, Network};

pub(super) fn policy(root: &Table<'_>) -> Result<Option<FirewallPolicy>, FileError> {
    let Some(table) = root.table("firewall", "in [firewall]")? else { return Ok(None) };
    table.reject_unknown_keys(&["clients", "metrics"])?;
    let clients = networks(table.texts("clients")?, "the client")?;
    let metrics = networks(table.texts("metrics")?, "the metrics address")?;
    Ok(Some(FirewallPolicy { clients, metrics }))
}

fn networks(
    texts: Vec<Located<String>>,
    what: &'static str,
) -> Result<BTreeSet<Network>, FileError> {
    let parse = |Located { value: text, line }: Located<String>| {
        text.trim()
            .parse::<Network>()
            .map_err(|why| error_at(line, Problem::Word { what, text, why: why.to_string() }))
    };
    texts.into_iter().map(parse).collect()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::cluster::Cluster;

    fn clients(lines: &str) -> Result<Option<Vec<String>>, String> {
        let parse = |text: &str| Cluster::parse(text, Path::new("/lab"), None);
        let text = format!("{}\n{lines}\n", include_str!("../../../assets/cluster.toml"));
        let cluster = parse(&text).map_err(|error| error.to_string())?;
        assert_eq!(parse(&cluster.to_toml()).as_ref(), Ok(&cluster));
        Ok(cluster.firewall.map(|policy| policy.clients.iter().map(ToString::to_string).collect()))
    }

    #[test]
    fn clients_get_the_spelling_that_firewalls_list() {
        assert_eq!(clients(""), Ok(None));
        assert_eq!(clients("[firewall]"), Ok(Some(Vec::new())));
        assert_eq!(clients("[firewall]\nmetrics = ['10.0.6.9']"), Ok(Some(Vec::new())));
        let line = "clients = ['10.0.5.0/24', ' 10.0.0.7/32', '10.0.0.7', '2001:DB8:0::/32']";
        let parsed = clients(&format!("[firewall]\n{line}")).unwrap().unwrap();
        assert_eq!(parsed, ["10.0.0.7", "10.0.5.0/24", "2001:db8::/32"]);
    }

    #[test]
    fn mistakes_are_named() {
        for (line, expected) in [
            ("clients = ['app.example.org']", "is not an IP address or a subnet"),
            ("clients = ['10.0.0.7:2379']", "is not an IP address or a subnet"),
            ("clients = ['010.0.0.0/8']", "is not an IP address or a subnet"),
            ("clients = ['10.0.0.0/33']", "is not an IP address or a subnet"),
            ("clients = ['10.0.5.7/24']", r#"or "10.0.5.0/24" for its subnet"#),
            ("clients = '10.0.5.7'", "a list"),
            ("metrics = ['10.0.6']", r#"the metrics address "10.0.6" is not an IP address"#),
            ("client = []", "did you mean"),
        ] {
            let error = clients(&format!("[firewall]\n{line}")).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
