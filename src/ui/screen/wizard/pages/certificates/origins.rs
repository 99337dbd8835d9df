//! The list of the places that certificates can come from.

use super::Item;
use crate::ui::screen::{
    frame::{Controls, Question},
    wizard::{
        Answers,
        answers::certificates::{Origin, State, on_nodes},
    },
};

const ENTRIES: [(Origin, &str, &str); 5] = [
    (Origin::NewCa, "Create a new CA", "quorate issues them, for ten years"),
    (Origin::Files, "Use my files", "a folder here, or on one of the machines"),
    (Origin::CompanyCa, "Ask my company's CA", "quorate writes the requests and the email"),
    (Origin::Nodes, "See what was found", "the certificates on the machines"),
    (Origin::Here, "See this folder's", "the certificates where you started quorate"),
];

fn is_listed(state: &State, origin: Origin) -> bool {
    match origin {
        Origin::Nodes => state.on_nodes.offer().is_some(),
        Origin::Here => state.here.has_verdict(),
        Origin::NewCa | Origin::Files | Origin::CompanyCa => true,
    }
}

/// Files for these machines in the current folder are most likely what the user means, even if they
/// need converting, or lack a part.
pub(super) fn selected(state: &State) -> Origin {
    let default = if state.here.contents().is_some() { Origin::Files } else { Origin::NewCa };
    state.origin.filter(|origin| is_listed(state, *origin)).unwrap_or(default)
}

pub(super) fn controls(state: &State) -> Controls<Item> {
    let mut controls = Controls::new();
    for (origin, title, description) in ENTRIES {
        if is_listed(state, origin) {
            controls = controls.entry(Item::Origin(origin), title, description);
        }
    }
    let selected = Item::Origin(selected(state));
    controls.initial(selected).entering_at(selected).button(Item::Continue, "Continue")
}

pub(super) fn question(answers: &Answers) -> Question {
    let search = &answers.certificates.on_nodes;
    let here = &answers.certificates.here;
    let detail = if here.contents().is_some() && !here.has_verdict() {
        "This folder has some. Choose Use my files to read all of it.".to_owned()
    } else if search.is_searching() {
        "Looking for certificates on the machines.".to_owned()
    } else if let Some(offer) = search.offer() {
        format!("The machines have some in {}.", offer.folder)
    } else {
        on_nodes::describe_empty_search(answers).unwrap_or_default()
    };
    Question::new("Where do the members' certificates come from?").detail(detail)
}

pub(super) fn status_line(state: &State) -> &'static str {
    match selected(state) {
        _ if state.on_nodes.continues_if_empty => {
            "quorate continues as soon as it knows that the machines have none."
        }
        Origin::NewCa => "The files are saved next to cluster.toml. Git ignores the keys.",
        Origin::Files => "quorate checks every file before it uses any.",
        Origin::CompanyCa => {
            "Enter saves a key and a signing request for each member. Nothing is sent."
        }
        Origin::Nodes => "No private key leaves a machine until you agree.",
        Origin::Here => "quorate has checked them for every member.",
    }
}

pub(super) fn explain(origin: Origin) -> &'static str {
    match origin {
        Origin::NewCa => {
            "A certificate says who a machine is. A certificate authority (CA) signs it, and the \
             members trust only that CA.\n\n\
             All members get one certificate, valid for their names and addresses. The CA's key, \
             ca-key.pem, stays on this computer."
        }
        Origin::Files => {
            "The folder can have chains, bundles or .p12 files, under any names. quorate finds out \
             what each file is, and whether etcd would accept it."
        }
        Origin::Here => {
            "quorate has looked in the folder in which you started it, and in no folder below. It \
             has checked the files for each member, as etcd will.\n\n\
             The cluster file names them where they are, so keep them there."
        }
        Origin::CompanyCa => {
            "A member uses its certificate both as a server and as a client. Company templates for \
             web servers lack the client part, so the email asks for it.\n\n\
             You can quit while you wait for the reply. quorate keeps your answers."
        }
        Origin::Nodes => {
            "A private key is the secret file that proves who owns a certificate. Anyone with the \
             key can read and write all data.\n\n\
             So far, no key has left a machine. quorate needs a copy to install it and to query \
             the cluster. It is saved with the cluster file, and kept out of git."
        }
    }
}
