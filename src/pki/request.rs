//! Creates keys, signing requests and a cover letter for a CA team. The letter spells out the
//! requirements that web server templates omit.

use openssl::{
    ec::{EcGroup, EcKey},
    error::ErrorStack,
    hash::MessageDigest,
    nid::Nid,
    pkey::PKey,
    stack::Stack,
    x509::{
        X509NameBuilder, X509ReqBuilder,
        extension::{ExtendedKeyUsage, KeyUsage},
    },
};

use super::{
    Set, Subject,
    extra_names::ExtraNamesFn,
    set::{format_alt_names, subject},
};
use crate::cluster::{Member, Secret};

/// The file name of the cover letter.
pub const LETTER: &str = "mail-to-the-CA-team.txt";

/// Creates a key and a signing request for each member, plus the cover letter. The keys stay on
/// this computer; the CA does not need them.
///
/// # Errors
/// If OpenSSL refuses a name.
pub fn request_for(
    cluster: &str,
    members: &[&Member],
    problems: &[String],
) -> Result<Set, ErrorStack> {
    request_with_names(cluster, members, &|_| Vec::new(), problems)
}

/// Like [`request_for`], and each member also asks for the `extra_names`.
pub(crate) fn request_with_names(
    cluster: &str,
    members: &[&Member],
    extra_names: ExtraNamesFn<'_>,
    problems: &[String],
) -> Result<Set, ErrorStack> {
    let subject_of = |member: &&Member| {
        subject(member.name.as_str(), &[member]).with_names(&extra_names(member))
    };
    let subjects: Vec<_> = members.iter().map(subject_of).collect();
    let mut set = Set::default();
    for subject in &subjects {
        let name = &subject.common_name;
        let (csr, key) = create_csr(subject)?;
        set.public.push((format!("{name}.csr"), csr));
        set.private.push((format!("{name}-key.pem"), key));
    }
    set.public.push((LETTER.to_owned(), cover_letter(cluster, &subjects, problems).into_bytes()));
    Ok(set)
}

fn create_csr(subject: &Subject) -> Result<(Vec<u8>, Secret), ErrorStack> {
    let group = EcGroup::from_curve_name(Nid::X9_62_PRIME256V1)?;
    let key = PKey::from_ec_key(EcKey::generate(&group)?)?;

    let mut name = X509NameBuilder::new()?;
    name.append_entry_by_nid(Nid::COMMONNAME, &subject.common_name)?;
    let mut request = X509ReqBuilder::new()?;
    // 0 is the only defined version (RFC 2986, 4.1).
    request.set_version(0)?;
    request.set_subject_name(&name.build())?;
    request.set_pubkey(&key)?;

    let mut extensions = Stack::new()?;
    extensions.push(subject.alt_names().build(&request.x509v3_context(None))?)?;
    extensions.push(KeyUsage::new().critical().digital_signature().build()?)?;
    extensions.push(ExtendedKeyUsage::new().server_auth().client_auth().build()?)?;
    request.add_extensions(&extensions)?;

    request.sign(&key, MessageDigest::sha256())?;
    Ok((request.build().to_pem()?, Secret::new(key.private_key_to_pem_pkcs8()?)))
}

fn cover_letter(cluster: &str, subjects: &[Subject], problems: &[String]) -> String {
    let count = match subjects {
        [_] => "1 certificate".to_owned(),
        many => format!("{} certificates", many.len()),
    };
    let mut lines = vec![
        format!("Subject: {count} for the etcd cluster {cluster}"),
        String::new(),
        "Hello,".to_owned(),
        String::new(),
        format!("Please sign the attached certificate requests for the etcd cluster {cluster}:"),
        String::new(),
    ];
    for subject in subjects {
        lines.push(format!("  {}.csr", subject.common_name));
        lines.push(format!("      {}", format_alt_names(subject)));
    }

    lines.extend(
        [
            "",
            "Each certificate needs:",
            "",
            "  - All names and addresses above as subject alternative names. The members connect",
            "    to each other by IP address, so a DNS name alone is not enough.",
            "  - The extended key usages TLS Web Server Authentication AND TLS Web Client",
            "    Authentication. Members use the same certificate for connections in both",
            "    directions. Templates for web servers often leave out the second one.",
            "  - The key usage Digital Signature.",
            "",
            "Please send the certificates as PEM, with all intermediate certificates. If your root",
            "certificate has changed, please send that too.",
        ]
        .map(str::to_owned),
    );

    if !problems.is_empty() {
        lines.extend(["", "Problems with our current certificates:", ""].map(str::to_owned));
        lines.extend(problems.iter().map(|says| format!("  - {says}")));
    }
    lines.extend(["", "We keep the private keys.", "", "Thank you"].map(str::to_owned));
    lines.join("\n") + "\n"
}
