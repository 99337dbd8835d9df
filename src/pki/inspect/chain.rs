//! Checks the signatures and validity periods of a certificate chain.

use itertools::Itertools;
use openssl::{
    asn1::{Asn1Time, Asn1TimeRef},
    error::ErrorStack,
    stack::Stack,
    x509::{
        X509, X509StoreContext,
        store::X509StoreBuilder,
        verify::{X509VerifyFlags, X509VerifyParam},
    },
};

use super::{Bundle, CheckResult, Verdict};
use crate::pki::{IssueError, describe};

impl Bundle {
    pub(super) fn check_chain(&self) -> CheckResult {
        let refusal = match self.verify() {
            Ok(None) => {
                return CheckResult::ok(format!("signed by {}", describe::issuer(&self.leaf)));
            }
            Ok(Some(refusal)) => refusal,
            Err(error) => IssueError::from(error).to_string(),
        };

        let top = self.top_of_chain();
        let is_issuer = |root: &&X509| describe::same(root.subject_name(), top.issuer_name());
        match self.roots.iter().find(is_issuer) {
            Some(root) => explain_refusal(top, root, &refusal),
            None => self.explain_unknown_issuer(top),
        }
    }

    /// The CA file has no certificate with the name of the issuer of `top`.
    fn explain_unknown_issuer(&self, top: &X509) -> CheckResult {
        let issuer = describe::issuer(top);
        if self.roots.is_empty() {
            return wrong(
                format!("signed by {issuer}, but there is no CA certificate"),
                format!("Add the CA certificate of {issuer}."),
            );
        }

        let roots = self.roots.iter().map(describe::subject).join(", ");
        // A root with a path length of 0 rules out a missing intermediate.
        let forbids_intermediates = self.roots.iter().all(|root| root.pathlen() == Some(0));
        if describe::self_issued(top) || forbids_intermediates {
            wrong(
                format!("signed by the wrong CA: {issuer}, but the CA file contains {roots}"),
                format!("Use the CA file with {issuer}, or have {roots} sign it."),
            )
        } else {
            wrong(
                format!(
                    "signed by {issuer}, which is missing from both its own file and the CA file \
                     ({roots})"
                ),
                format!(
                    "Restore the CA file if it was replaced. If {issuer} is an intermediate CA, add \
                     its certificate to the end of the certificate file."
                ),
            )
        }
    }

    /// Follows issuers from the leaf as far as the certificate file allows.
    fn top_of_chain(&self) -> &X509 {
        let mut top = &self.leaf;
        // Bound the loop, because issuers can form a cycle.
        for _ in &self.intermediates {
            let next = self.intermediates.iter().find(|c| {
                describe::same(c.subject_name(), top.issuer_name()) && !describe::self_issued(top)
            });
            let Some(next) = next else { break };
            top = next;
        }
        top
    }

    /// Verifies only signatures, and returns the reason for a rejection. Dates and usages have
    /// their own checks. Strict mode is off, because Go accepts old CAs with non-critical basic
    /// constraints.
    fn verify(&self) -> Result<Option<String>, ErrorStack> {
        let mut params = X509VerifyParam::new()?;
        params.set_flags(X509VerifyFlags::PARTIAL_CHAIN | X509VerifyFlags::NO_CHECK_TIME)?;
        params.set_auth_level(0);
        let mut store = X509StoreBuilder::new()?;
        store.set_param(&params)?;
        for root in &self.roots {
            store.add_cert(root.clone())?;
        }
        let store = store.build();

        let mut intermediates = Stack::new()?;
        for cert in &self.intermediates {
            intermediates.push(cert.clone())?;
        }
        X509StoreContext::new()?.init(&store, &self.leaf, &intermediates, |context| {
            let valid = context.verify_cert()?;
            Ok((!valid).then(|| context.error().error_string().to_owned()))
        })
    }

    /// Returns the leaf, the intermediates and the roots they chain to. All must be valid.
    pub(super) fn full_chain(&self) -> Vec<&X509> {
        let top = self.top_of_chain();
        let anchors =
            self.roots.iter().filter(|r| describe::same(r.subject_name(), top.issuer_name()));
        std::iter::once(&self.leaf).chain(&self.intermediates).chain(anchors).collect()
    }

    /// Returns the earliest expiry in the chain, in Unix seconds.
    #[must_use]
    pub fn ends(&self) -> Option<i64> {
        self.full_chain().into_iter().filter_map(end_unix).min()
    }

    /// The earliest expiry of a CA in the chain, in Unix seconds. No renewal gets past it.
    pub(crate) fn ca_ends(&self) -> Option<i64> {
        let cas = self.full_chain().into_iter().filter(|cert| **cert != self.leaf);
        cas.filter_map(end_unix).min()
    }

    /// When the whole chain becomes valid, in Unix seconds.
    pub(crate) fn begins(&self) -> Option<i64> {
        self.full_chain().into_iter().filter_map(|cert| to_unix(cert.not_before())).max()
    }

    /// When all CAs in the chain become valid, in Unix seconds.
    pub(crate) fn ca_begins(&self) -> Option<i64> {
        let cas = self.full_chain().into_iter().filter(|cert| **cert != self.leaf);
        cas.filter_map(|cert| to_unix(cert.not_before())).max()
    }

    pub(super) fn check_dates(&self, now_unix: i64, soon_days: i32) -> CheckResult {
        let chain = self.full_chain();
        let Ok(clock) = Asn1Time::from_unix(now_unix) else {
            return CheckResult::problem(
                Verdict::Wrong,
                "the node's clock is wrong",
                "On that node: timedatectl set-ntp true",
            );
        };
        let now: &Asn1TimeRef = &clock;

        if let Some(cert) = chain.iter().rfind(|cert| *cert.not_before() > *now) {
            let action = if **cert == self.leaf { "issue it again" } else { "replace the CA" };
            return CheckResult::problem(
                Verdict::Wrong,
                format!("is valid only from {}; the node's clock says {now}", cert.not_before()),
                format!(
                    "If that clock is right, {action}. Otherwise, on that node: timedatectl set-ntp true"
                ),
            )
            .about(describe::subject(cert))
            .brief("not yet");
        }

        let first_to_expire =
            chain.into_iter().min_by_key(|cert| days_until(now, cert.not_after()));
        self.check_expiry(first_to_expire.unwrap_or(&self.leaf), now, soon_days)
    }

    fn check_expiry(&self, cert: &X509, now: &Asn1TimeRef, soon_days: i32) -> CheckResult {
        let name = describe::subject(cert);
        let is_ca = *cert != self.leaf;
        let name = if is_ca { format!("the CA {name}") } else { name };
        let action = if is_ca { "Replace the CA" } else { "Issue it again" };

        let end = cert.not_after();
        let left = days_until(now, end);
        let brief = format!("{left} d");
        let days = if left == 1 { "day" } else { "days" };

        if *end < *now {
            let message = format!("expired at {end}; the node's clock says {now}");
            let remedy =
                format!("{action}. If the clock is fast, on that node: timedatectl set-ntp true");
            CheckResult::problem(Verdict::Wrong, message, remedy).about(name).brief("expired")
        } else if left < soon_days {
            let time =
                if left == 0 { "less than a day".to_owned() } else { format!("{left} {days}") };
            let message = format!("expires in {time}, at {end}");
            CheckResult::problem(Verdict::Warning, message, format!("{action} before then."))
                .about(name)
                .brief(brief)
        } else {
            CheckResult::ok(format!("valid for {left} {days}, until {end}")).brief(brief)
        }
    }
}

fn wrong(message: String, remedy: impl Into<String>) -> CheckResult {
    CheckResult::problem(Verdict::Wrong, message, remedy)
}

/// Why OpenSSL refuses `top`, although `root` has the name of its issuer.
fn explain_refusal(top: &X509, root: &X509, refusal: &str) -> CheckResult {
    let issuer = describe::issuer(top);
    let is_signed = root.public_key().is_ok_and(|key| top.verify(&key).unwrap_or(false));
    if !is_signed {
        return wrong(
            format!(
                "signed by another CA with the same name, {issuer}; the fingerprint of the one in \
                 the CA file starts with {}",
                describe::short_fingerprint(root)
            ),
            "Use the CA file of the CA that signed it; compare the SHA-256 fingerprints.",
        );
    }

    // Without key identifiers, OpenSSL takes such a certificate for a self-signed one.
    if top != root && describe::self_issued(top) {
        wrong(
            format!(
                "has the same subject as its CA, {issuer}, so clients that use OpenSSL take it for \
                 self-signed"
            ),
            "Issue it again with another common name (CN) than the CA's.",
        )
    } else if refusal.contains("path length") {
        wrong(
            format!("signed through more intermediate CAs than {issuer} allows: {refusal}"),
            format!("Have {issuer} sign it directly, or use a CA with a larger path length."),
        )
    } else if refusal.contains("CA") || refusal.contains("key usage") {
        wrong(
            format!("signed by {issuer}, which is not allowed to sign it: {refusal}"),
            "Use a CA certificate with CA:TRUE and Certificate Sign.",
        )
    } else {
        wrong(
            format!("signed by {issuer}, but OpenSSL refuses it: {refusal}"),
            "Give that reason to whoever issued it, and ask for a new one.",
        )
    }
}

fn end_unix(cert: &X509) -> Option<i64> {
    to_unix(cert.not_after())
}

fn to_unix(time: &Asn1TimeRef) -> Option<i64> {
    let since = Asn1Time::from_unix(0).ok()?.diff(time).ok()?;
    Some(i64::from(since.days) * 86_400 + i64::from(since.secs))
}

/// Counts whole days. Negative if `end` is in the past.
fn days_until(now: &Asn1TimeRef, end: &Asn1TimeRef) -> i32 {
    now.diff(end).map_or(i32::MIN, |gap| gap.days)
}
