//! Certificates that were found on the nodes: their files, and what the checks say about them.

use ratatui::text::Span;

use crate::{
    base::words::{count, list, number},
    logic::survey::pem_files::KeyMatch,
    pki::{Check, Verdict},
    runtime::fetch::offer::{Offer, OfferedPair, Presence},
    ui::screen::kit::{Panel, RowWriter, Theme, text},
};

/// A longer file name is shortened, in cells.
const MAX_NAME_WIDTH: usize = 28;

pub(crate) fn draw(offer: &Offer, theme: &Theme, writer: &mut RowWriter<'_>) {
    let content = |writer: &mut RowWriter<'_>| {
        draw_files(offer, theme, writer);
        writer.blank();
        draw_checks(offer, theme, writer);
    };
    let rows = Panel::measure(writer, content);
    content(
        &mut Panel::new(&offer.folder).subtitle(whereabouts(offer)).around(theme, writer, rows),
    );
}

/// What the user agrees to, in a sentence.
pub(crate) fn consent(offer: &Offer) -> String {
    let files = number(offer.certificates.len() + offer.keys.len());
    let keys = match offer.keys.len() {
        1 => "the private key".to_owned(),
        keys => format!("{} private keys", number(keys)),
    };
    format!("quorate copies the {files} files, {keys} included, to this computer.")
}

/// Why etcd would not run with these files, in one clause for each kind of problem.
pub(crate) fn failures(offer: &Offer) -> Vec<String> {
    let mut failures = Vec::new();
    let lacking = failing(offer, Check::Address).into_iter();
    let lacking: Vec<_> =
        lacking.map(|pair| format!("{} ({})", pair.member, pair.address)).collect();
    if !lacking.is_empty() {
        failures.push(format!("no certificate has the address of {}", list(&lacking)));
    }

    let keyless: Vec<_> = offer.pairs.iter().filter(|pair| !pair.has_key()).collect();
    if let Some(pair) = keyless.first() {
        failures.push(name_members(offer, &keyless, &key_failure(pair)));
    }

    for check in [Check::Chain, Check::Dates, Check::Server, Check::Client, Check::Strength] {
        let pairs = failing(offer, check);
        let Some(pair) = pairs.first() else { continue };
        if let Some(clause) = check_failure(pair, check) {
            failures.push(name_members(offer, &pairs, &clause));
        }
    }
    failures
}

fn key_failure(OfferedPair { file, key, .. }: &OfferedPair) -> String {
    match key {
        None => format!("the key of {file} is missing"),
        Some(key) if key.matches == KeyMatch::Encrypted => {
            format!("{} has a passphrase, which etcd cannot ask for", key.name)
        }
        Some(key) => format!("{} is not the key of {file}", key.name),
    }
}

fn check_failure(pair: &OfferedPair, check: Check) -> Option<String> {
    let row = pair.checks.iter().find(|row| row.check == check)?;
    Some(match check {
        Check::Dates if pair.days_left.is_some_and(i64::is_negative) => {
            format!("{} has expired", pair.file)
        }
        Check::Dates => format!("{} is not valid yet, by this computer's clock", pair.file),
        _ => row.message.clone(),
    })
}

fn failing(offer: &Offer, check: Check) -> Vec<&OfferedPair> {
    offer.pairs.iter().filter(|pair| pair.verdict(check) == Some(Verdict::Wrong)).collect()
}

/// Begins the clause with the members that it is about, unless that is all of them.
fn name_members(offer: &Offer, pairs: &[&OfferedPair], clause: &str) -> String {
    if pairs.len() == offer.pairs.len() {
        return clause.to_owned();
    }
    let names: Vec<_> = pairs.iter().map(|pair| &pair.member).collect();
    format!("{}: {clause}", list(&names))
}

fn whereabouts(offer: &Offer) -> String {
    let total = offer.pairs.len();
    match offer.nodes(Presence::Same).as_slice() {
        [] => "on different machines".to_owned(),
        [node] => format!("on {node}"),
        some if some.len() < total => format!("on {} of {total}", some.len()),
        _ if offer.paths.per_member() => "each machine has its own".to_owned(),
        [_, _] => "the same on both".to_owned(),
        _ => format!("the same on all {}", number(total)),
    }
}

fn draw_files(offer: &Offer, theme: &Theme, writer: &mut RowWriter<'_>) {
    let Some(first) = offer.pairs.first() else { return };
    let others = if offer.pairs.iter().all(|pair| pair.file == first.file) { "" } else { ", …" };

    let mut rows = Vec::new();
    if let Some(ca) = &offer.ca {
        rows.push((ca.file.clone(), format!("the CA \"{}\"", ca.subject)));
    }
    rows.push((format!("{}{others}", first.file), describe_certificate(offer)));
    if let Some(key) = &first.key {
        let description = match key.matches {
            KeyMatch::Yes => "its key",
            KeyMatch::Unknown => "a key, which is checked when it is copied",
            KeyMatch::No | KeyMatch::Encrypted => "a key",
        };
        rows.push((format!("{}{others}", key.name), description.to_owned()));
    }

    let longest = rows.iter().map(|(name, _)| text::width(name)).max().unwrap_or_default();
    let width = longest.min(MAX_NAME_WIDTH);
    for (name, description) in rows {
        let name = text::pad_to_width(&text::fit(&name, width), width + 3);
        writer.line(vec![Span::styled(name, theme.busy), Span::raw(description)]);
    }
}

fn describe_certificate(offer: &Offer) -> String {
    let kind =
        if failing(offer, Check::Chain).is_empty() { "signed by it" } else { "a certificate" };
    let days_left = offer.pairs.iter().filter_map(|pair| pair.days_left).min();
    match days_left.and_then(|days| usize::try_from(days).ok()) {
        Some(days) => format!("{kind}, {} left", count(days, "day")),
        None => kind.to_owned(),
    }
}

fn draw_checks(offer: &Offer, theme: &Theme, writer: &mut RowWriter<'_>) {
    if !offer.is_usable() {
        for failure in failures(offer) {
            writer.message(theme.error(), &failure);
        }
        return;
    }

    let subject = if offer.paths.per_member() { "each" } else { "it" };
    let addresses = match offer.pairs.len() {
        total if total == 1 || offer.paths.per_member() => "its machine's address".to_owned(),
        2 => "both addresses".to_owned(),
        total => format!("all {} addresses", number(total)),
    };
    remark(writer, theme, theme.ok(), &format!("{subject} has {addresses}"));
    remark(writer, theme, theme.ok(), &format!("{subject} may be used by servers and clients"));

    if offer.pairs.iter().any(|pair| pair.verdict(Check::Dates) == Some(Verdict::Warning)) {
        writer.message(theme.warning(), "you will need a new certificate soon");
    }
    if let Some(file) = &offer.server_only {
        let text = format!("{file} lacks Client Authentication; keeping its names takes a renewal");
        writer.message(theme.warning(), &text);
    }
    draw_nodes_without_files(offer, theme, writer);

    let has_ca_key = offer.ca.as_ref().is_some_and(|ca| ca.has_key);
    let place = if has_ca_key { "stays where it is" } else { "is not here" };
    let object = if offer.paths.per_member() { "them" } else { "it" };
    let renewal = format!("the CA's key {place}, so quorate cannot renew {object}");
    remark(writer, theme, theme.muted("·"), &renewal);
}

fn draw_nodes_without_files(offer: &Offer, theme: &Theme, writer: &mut RowWriter<'_>) {
    for (presence, symbol, state) in [
        (Presence::Different, theme.warning(), "the files differ"),
        (Presence::Missing, theme.muted("·"), "missing or damaged"),
        (Presence::Unknown, theme.muted("·"), "quorate has not looked"),
    ] {
        let nodes = offer.nodes(presence);
        if !nodes.is_empty() {
            let text = format!("{state} on {}, which will get these", list(&nodes));
            remark(writer, theme, symbol, &text);
        }
    }
}

fn remark(writer: &mut RowWriter<'_>, theme: &Theme, symbol: Span<'static>, text: &str) {
    writer.put(0, symbol);
    writer.wrapped("  ", "  ", text, theme.dim);
}
