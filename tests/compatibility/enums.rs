//! Matches on every public enum of `cluster`, `event` and `pki`, as a caller of commit 7119d78 could.
//!
//! There is no wildcard and no `..`, so a new variant, a new field or `#[non_exhaustive]` fails to
//! compile here, as it would for that caller. Put new data into new types instead of editing this file.

use quorate::{cluster, event, pki};

macro_rules! exhaustive {
    ($enum:path: $($variant:ident $(($($item:tt),*))? $({ $($field:ident),* })?,)*) => {
        const _: fn(&$enum) = |value| {
            type Enum = $enum;
            match value {
                $(Enum::$variant $(($($item),*))? $({ $($field: _),* })? => {})*
            }
        };
    };
}

exhaustive! { cluster::address::AddressError:
    Empty,
    Name(_),
    MissingColon { text, address, port },
    HasPort { text, address },
    NotCallable(_),
    Malformed(_),
}

exhaustive! { cluster::etcd::Source: Upstream, Mirror(_), Folder(_), }

exhaustive! { cluster::file::Problem:
    Syntax(_),
    Version(_),
    UnknownKey { key, place, nearest, known },
    Missing { key, place, example },
    WrongType { key, place, found, wanted },
    Name { what, text, why },
    Address(_),
    Twice { what, text, first },
    NoMembers,
    Word { what, text, why },
    Port(_),
    Path { text, why },
    CaPerMember,
    DataDir(_),
    Release(_),
    Source(_),
    OwnSetting { key, instead },
    Setting { key, why },
    SettingType { key, found },
    DataDirChar { text, ch },
}

exhaustive! { cluster::name::NameError:
    Empty,
    TooLong { len, most },
    BadChar { ch, allowed },
    EdgeHyphen,
}

exhaustive! { cluster::version::Release: Bullseye, Bookworm, Trixie, }

exhaustive! { event::RunEvent:
    RunStarted(_),
    Connecting { node },
    Connected { node, user, root, host, took_ms },
    Lost { node, reason, again },
    Waiting { node, doing },
    Numbered { plan, text, files },
    Ready,
    Went,
    StepStarted { node, step },
    Planned { node, step, tasks },
    Probed { node, task, holds, says },
    TaskStarted { node, task },
    Output { node, task, lines, left_out },
    Progress { node, task, percent, doing },
    TaskEnded { node, task, outcome, took_ms },
    StepEnded { node, step, outcome, took_ms, by },
    Watching { node, step, look },
    Watched { node, step, wrong },
    Overheard { finding },
    Hinted { node, task, hint },
    UndoStarted { node, step },
    TaskUndone { node, task, outcome, took_ms },
    StepUndone { node, step },
    Found { finding },
    Compared { node, unlike, ruled_out },
    Offered { node, remedy },
    Seen { what },
    Looked(_),
    Marked { text },
    StopAsked { at_once },
    Drill { what },
    Retried { node, with },
    Judged { ended },
    RunEnded { ended },
    Unknown,
}

exhaustive! { event::drill::Drilled:
    Began { writer, reader, prefix, back_s },
    Refused { says },
    Stopping { node, led },
    Stopped { node },
    Member { node, up, leader, term },
    Leads { node, term, followers },
    Pulse(_),
    Gap { ms, waited },
    Starting { node },
    Back { node, by_timer },
    CaughtUp { node, index },
    Failed { says },
    Checked { by, written, lost, cleaned },
    Ended,
    Unknown,
}

exhaustive! { event::finding::Severity: Look, Stop, }

exhaustive! { event::observation::Observation:
    Node(_),
    Member(_),
    Path(_),
    Written { by, took_us },
    Read { by, same, took_us },
    Quorum { node, answers, decided },
    Existing { cluster, members },
    Changes { changes },
    CertificatesEnd { at_unix },
    Fsync { node, p99_us, of },
    Flush { node, average_us },
}

exhaustive! { event::outcome::TaskOutcome:
    Unchanged,
    Changed,
    Differs { says },
    Failed { error, tail },
    Stopped,
}

exhaustive! { event::outcome::StepOutcome: Unchanged, Done, Differs, Failed, Stopped, }

exhaustive! { event::outcome::Ended: Well, WithFindings, Incomplete, Refused, Stopped, }

exhaustive! { event::plan::Intent: Up, Check, Reset, Members, }

exhaustive! { event::remedy::Remedy: Packages { from, bytes }, File { from, path, owner, lines }, }

exhaustive! { event::state::Link: Idle, Connecting, Up { user, took_ms }, Lost(_), }

exhaustive! { event::step::Step:
    Preflight,
    Members,
    Certificates,
    Install,
    Configure,
    Start,
    Verify,
    Reset,
    Drill,
}

exhaustive! { event::step::By: Quorate, Person, }

exhaustive! { event::step::Hint: Hint, Line, Done, }

exhaustive! { pki::ca::BadAuthority:
    Unreadable { path, source },
    Pem { path, source },
    NoKey { ca, key },
    BadPair { path, says },
    Expired(_),
    Issue(_),
}

exhaustive! { pki::client::Client: ApiServer, Operator, Backup, }

exhaustive! { pki::files::BadFiles: Unreadable { path, source }, Bundle(_), }

exhaustive! { pki::inspect::BadBundle: Ca(_), Certificate(_), Key(_), }

exhaustive! { pki::inspect::Check: Chain, Key, Dates, Address, Loopback, Server, Client, Strength, }

exhaustive! { pki::inspect::Verdict: Ok, Look, Wrong, }

exhaustive! { pki::pem::BadPem: None { wanted, label }, Der, Utf16, Damaged { wanted }, Encrypted, }

exhaustive! { pki::set::Pairs: Shared, PerMember, }

exhaustive! { pki::set::WriteError: Exists(_), Io { path, source }, }
