//! Finds another program that listens where etcd is about to.

use std::net::{IpAddr, SocketAddr};

use super::Facts;
use crate::logic::script::Script;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listener {
    pub port: u16,
    pub program: String,
    pub pid: u32,
}

/// Prints the sockets that listen on the ports of `wanted`. A node without `ss` prints nothing.
pub fn script(wanted: &[SocketAddr]) -> Script {
    let ports: Vec<_> = wanted.iter().map(|socket| format!("sport = :{}", socket.port())).collect();
    Script::new(format!("ss -Hltnp '{}' 2>/dev/null || :\n", ports.join(" or ")))
}

/// The first listener in the output of [`script`] that conflicts with `wanted`, and is not the
/// node's etcd.
pub fn in_the_way(output: &str, wanted: &[SocketAddr], facts: &Facts) -> Option<Listener> {
    let is_own = |listener: &Listener| match &facts.process {
        Some(process) => process.pid == listener.pid,
        // systemd keeps restarting an etcd that has failed.
        None => listener.program == "etcd" && facts.has_failed(),
    };
    let conflicts = |(ip, listener): &(Option<IpAddr>, Listener)| {
        let overlaps =
            |wanted_ip: IpAddr| wanted_ip.is_unspecified() || ip.is_none_or(|ip| ip == wanted_ip);
        wanted.iter().any(|socket| socket.port() == listener.port && overlaps(socket.ip()))
    };
    let listeners = output.lines().filter_map(parse).filter(conflicts);
    listeners.map(|(_, listener)| listener).find(|listener| !is_own(listener))
}

/// Parses `LISTEN 0 128 *:2381 *:* users:(("name",pid=7,fd=3))`. The address is `None` for a
/// wildcard listener.
fn parse(line: &str) -> Option<(Option<IpAddr>, Listener)> {
    let (host, port) = line.split_whitespace().nth(3)?.rsplit_once(':')?;
    let ip = host.split('%').next()?.trim_matches(['[', ']']).parse::<IpAddr>().ok();
    let (program, rest) = line.split_once("((\"")?.1.split_once("\",pid=")?;
    let pid = rest.split(',').next()?.parse().ok()?;
    let listener = Listener { port: port.parse().ok()?, program: program.to_owned(), pid };
    Some((ip.map(|ip| ip.to_canonical()).filter(|ip| !ip.is_unspecified()), listener))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::survey::process::Process;

    #[test]
    fn only_another_program_on_an_overlapping_address_is_in_the_way() {
        let process = Some(Process { pid: 40, ..Process::default() });
        let facts = Facts { process, ..Facts::default() };
        for (wanted, local, pid, expected) in [
            ("0.0.0.0:2381", "127.0.0.53%lo:2381", 7, true),
            ("[::]:2381", "0.0.0.0:2381", 7, true),
            ("127.0.0.1:2381", "*:2381", 7, true),
            ("[::1]:2381", "[::1]:2381", 7, true),
            ("127.0.0.1:2381", "192.0.2.1:2381", 7, false),
            ("0.0.0.0:2381", "*:2382", 7, false),
            ("0.0.0.0:2381", "127.0.0.1:2381", 40, false),
        ] {
            let line = format!("LISTEN 0  128  {local}  *:* users:((\"my agent\",pid={pid},fd=3))");
            let listener = Listener { port: 2381, program: "my agent".to_owned(), pid };
            let found = in_the_way(&line, &[wanted.parse().unwrap()], &facts);
            assert_eq!(found, expected.then_some(listener), "{wanted} and {local}");
        }
    }
}
