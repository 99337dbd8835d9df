//! Adds the cluster file's extra names to certificates, and finds those that a certificate lacks.

use super::{Check, Requirement, Subject, Verdict, describe, pem};
use crate::cluster::{Member, extra_name::ExtraName};

/// Returns the names that a member's certificate gets besides the standard ones.
pub(crate) type ExtraNamesFn<'a> = &'a dyn Fn(&Member) -> Vec<ExtraName>;

impl Subject {
    pub(super) fn with_names(mut self, names: &[ExtraName]) -> Self {
        for name in names {
            match name {
                ExtraName::Dns(dns) if !self.dns.contains(dns) => self.dns.push(dns.clone()),
                ExtraName::Ip(ip) if !self.ips.contains(ip) => self.ips.push(*ip),
                _ => {}
            }
        }
        self
    }
}

/// The `names` that the certificate is not valid for. Other checks report an unreadable one.
pub(crate) fn missing_in<'a>(cert_pem: &[u8], names: &'a [ExtraName]) -> Vec<&'a ExtraName> {
    if names.is_empty() {
        return Vec::new();
    }
    let Some(leaf) = pem::certificates(cert_pem).into_iter().flatten().next() else {
        return Vec::new();
    };
    let present = describe::names(&leaf);
    let is_covered = |name: &ExtraName| match name {
        ExtraName::Dns(dns) => present.dns.iter().any(|pattern| covers(pattern, dns)),
        ExtraName::Ip(ip) => present.ips.contains(ip),
    };
    names.iter().filter(|name| !is_covered(name)).collect()
}

/// The names and addresses of the `old` certificate that the `new` one is not valid for.
pub(crate) fn lost(old_pem: &[u8], new_pem: &[u8]) -> Vec<String> {
    let names = |cert_pem| {
        let leaf = pem::certificates(cert_pem).into_iter().flatten().next();
        leaf.as_ref().map_or_default(describe::names)
    };
    let old = names(old_pem);
    let new = names(new_pem);
    let dns = old.dns.into_iter().filter(|dns| !new.dns.iter().any(|pattern| covers(pattern, dns)));
    let ips = old.ips.iter().filter(|ip| !new.ips.contains(ip));
    dns.chain(ips.map(ToString::to_string)).collect()
}

/// Turns a passed check of the member's names into a warning, if its certificate lacks extra names.
pub(crate) fn require(
    checks: &mut [Requirement],
    cert_pem: &[u8],
    names: &[ExtraName],
    remedy: String,
) {
    let missing: Vec<_> = missing_in(cert_pem, names).iter().map(ToString::to_string).collect();
    let passed =
        checks.iter_mut().find(|row| (row.check, row.verdict) == (Check::Address, Verdict::Ok));
    if !missing.is_empty()
        && let Some(row) = passed
    {
        row.verdict = Verdict::Warning;
        row.message = format!("{}, but not for {}", row.message, missing.join(", "));
        row.remedy = Some(remedy);
    }
}

/// A wildcard stands for exactly one label (RFC 9525, 6.3).
fn covers(pattern: &str, name: &str) -> bool {
    let domains = pattern.strip_prefix("*.").zip(name.split_once('.'));
    pattern.eq_ignore_ascii_case(name)
        || domains.is_some_and(|(domain, (_, parent))| domain.eq_ignore_ascii_case(parent))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pki::Authority;

    #[test]
    fn a_wildcard_covers_one_label() {
        let parse = |names: &[&str]| names.iter().map(|name| name.parse().unwrap()).collect();
        let has: Vec<_> = parse(&["*.etcd.test", "lb.test", "192.0.2.1"]);
        let lacks: Vec<_> = parse(&["etcd.test", "a.b.etcd.test", "*.test", "192.0.2.2"]);
        let subject = Subject { common_name: "n1".to_owned(), ..Subject::default() };
        let pair = Authority::new("CA", 0, 1).unwrap().issue(&subject.with_names(&has), 0, 1);
        let wanted = [has, parse(&["a.etcd.test"]), lacks.clone()].concat();
        assert_eq!(missing_in(&pair.unwrap().cert_pem, &wanted), Vec::from_iter(&lacks));
    }
}
