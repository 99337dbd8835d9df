//! `client_address` in `[[members]]`: a second address, for clients on another network.

use super::{
    error::{FileError, Problem, error_at},
    table::{Located, Table},
};
use crate::cluster::{Address, Member};

/// `members` are the parsed `[[members]]` of `root`. A conflict can be with any of their addresses.
pub(super) fn add(root: &Table<'_>, mut members: Vec<Member>) -> Result<Vec<Member>, FileError> {
    let tables = root.tables("members", "in [[members]]")?.unwrap_or_default();
    for (index, table) in tables.iter().enumerate() {
        let Some(Located { value: text, line }) = table.text("client_address")? else { continue };
        let address = text.parse().map_err(|why| error_at(line, Problem::Address(why)))?;
        if let Some(why) = conflict(address, &members[index], &members) {
            return Err(error_at(line, Problem::Word { what: "the client address", text, why }));
        }
        members[index].client_address = Some(address);
    }
    Ok(members)
}

/// The problem and its fix, as a clause.
fn conflict(address: Address, member: &Member, members: &[Member]) -> Option<String> {
    let advice = format!("use the address that {} has in the clients' network", member.name);
    if address == member.address {
        Some("is the same as address, where clients can connect anyway; delete the line".to_owned())
    } else if address.ip().to_canonical().is_loopback() {
        Some(format!("cannot be reached from other machines; {advice}"))
    } else if let Some(other) = members.iter().find(|other| other.address == address) {
        Some(format!("is the address of {}; {advice}", other.name))
    } else {
        let other = members.iter().find(|other| other.client_address == Some(address))?;
        Some(format!("is already that of {}; {advice}", other.name))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::cluster::Cluster;

    #[test]
    fn a_bad_client_address_gets_one_sentence() {
        let advice = "use the address that n2 has in the clients' network";
        for (value, expected) in [
            ("10.0.0.1", format!("is already that of n1; {advice}")),
            ("192.0.2.3", format!("is the address of n3; {advice}")),
            ("::1", format!("cannot be reached from other machines; {advice}")),
            ("192.0.2.2", "where clients can connect anyway; delete the line".to_owned()),
            ("0.0.0.0", "0.0.0.0 cannot be reached from other machines".to_owned()),
            ("db.test", "is a name; etcd needs an IP address to listen on".to_owned()),
            ("10.0.0.2:2379", "write only 10.0.0.2, quorate adds etcd's ports".to_owned()),
        ] {
            let text = format!(
                "version = 1\nname = 'a'\ntoken = 't'\ntls = {{ ca = 'a', cert = 'b', key = 'c' }}\n\
                 members = [{{ name = 'n1', address = '192.0.2.1', client_address = '10.0.0.1' }},\n\
                 {{ name = 'n2', address = '192.0.2.2', client_address = '{value}' }},\n\
                 {{ name = 'n3', address = '192.0.2.3' }}]\n"
            );
            let message = Cluster::parse(&text, Path::new("/lab"), None).unwrap_err().to_string();
            assert!(message.starts_with("line 6: ") && message.ends_with(&expected), "{message}");
        }
    }
}
