//! The SSH user for all machines, entered on the Access page or as `user@host` on the Nodes page.

use std::collections::BTreeSet;

use super::{State, selection::auto_focus};
use crate::{
    cluster::Login,
    runtime::ssh::prompt::{Prompt, Reply},
    ui::screen::{
        Context, Effect, PageId,
        answers::nodes::{self, LoginResult, LoginStage},
    },
};

/// Sets the SSH user for all machines, and starts every login again.
fn log_in_as(cx: &mut Context, user: &str) -> Vec<Effect> {
    cx.answers.access.form.set(0, user);
    let mut effects = vec![Effect::CancelLogins];
    effects.extend(decline_prompts(&mut cx.answers.access));

    cx.answers.nodes.logins.clear();
    // Unfinished lookups of SSH routes were stopped, too: forget them, so that they run again.
    cx.answers.nodes.routes.retain(|_, route| route.target.is_some());

    if cx.page != PageId::Access {
        effects.extend(nodes::start_logins(cx));
        return effects;
    }
    cx.answers.access.focus_moved = false;
    effects.extend(super::retry_failed(cx));
    auto_focus(cx);
    effects
}

/// Declines the open prompts. An unlocked key works for any user, so passphrase prompts stay.
fn decline_prompts(access: &mut State) -> Vec<Effect> {
    let is_passphrase = |prompt: &Prompt| matches!(prompt, Prompt::Passphrase { .. });
    let mut ids: Vec<_> =
        access.keys.values_mut().flat_map(|key| std::mem::take(&mut key.prompt_ids)).collect();
    let passwords = access.secrets.iter().filter(|secret| !is_passphrase(&secret.prompt));
    ids.extend(passwords.map(|secret| secret.id));

    access.secrets.retain(|secret| is_passphrase(&secret.prompt));
    access.answered.retain(is_passphrase);
    ids.into_iter().map(|id| Effect::Reply { id, reply: Reply::No }).collect()
}

/// Handles users given as `user@host`. A single one becomes the SSH user for all machines.
/// Returns `None` if the SSH user stays the same.
pub(crate) fn adopt_user(cx: &mut Context, users: &BTreeSet<String>) -> Option<Vec<Effect>> {
    let first = users.first()?;
    let current = cx.answers.access.user();
    if users.len() == 1 && first == current {
        return None;
    }
    if users.len() > 1 || !current.is_empty() {
        let message =
            "This page has one user for all machines; cluster.toml can set ssh_user per member.";
        cx.notice = Some(message.to_owned());
    }
    (users.len() == 1).then(|| log_in_as(cx, first))
}

/// Handles an edited user name. An invalid one stays in the field to be corrected.
pub(crate) fn on_user_edited(cx: &mut Context, before: &str) -> Vec<Effect> {
    let user = cx.answers.access.form.text(0).to_owned();
    if let Err(error) = Login::of(&user) {
        cx.answers.access.form.original = Some(before.to_owned());
        cx.notice = Some(format!("The user {error}."));
        return Vec::new();
    }

    let targets = &mut cx.answers.nodes.targets;
    for target in targets.values_mut() {
        target.login.user = None;
    }
    targets.retain(|_, target| !target.is_empty());
    log_in_as(cx, &user)
}

/// Whether the prompt is for an SSH user that has been changed since.
pub(super) fn is_stale(cx: &Context, prompt: &Prompt) -> bool {
    let expected = cx.answers.access.user();
    match prompt {
        Prompt::Password { user, is_jump_host: false, .. } | Prompt::SudoPassword { user, .. } => {
            let mut targets = cx.answers.nodes.targets.values();
            let is_of_row = targets.any(|target| target.login.user.as_ref() == Some(user));
            !expected.is_empty() && user != expected && !is_of_row
        }
        _ => false,
    }
}

/// Whether a machine has refused the login, and no other login is still running.
pub fn is_refused(cx: &Context) -> bool {
    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    let logins = || members.iter().filter_map(|(_, address)| cx.answers.nodes.logins.get(address));
    let is_refusal =
        |login: &LoginResult| matches!(login, LoginResult::Failed { stage: LoginStage::Login, .. });
    logins().any(is_refusal) && !logins().any(|login| *login == LoginResult::Pending)
}

#[cfg(test)]
mod tests {

    use crossterm::event::{KeyCode, KeyEvent};

    use super::*;
    use crate::ui::screen::{
        Job, JobResult, LoginRequest, Model, Msg,
        answers::{access::Focus, draft::Draft, etcd},
        update,
    };

    fn press(model: &mut Model, code: KeyCode) -> Vec<Effect> {
        update(model, Msg::Key(KeyEvent::from(code)))
    }

    fn type_in(model: &mut Model, text: &str) -> Vec<Effect> {
        text.chars().for_each(|ch| drop(press(model, KeyCode::Char(ch))));
        press(model, KeyCode::Enter)
    }

    /// The user for each login that is started.
    fn login_users(effects: &[Effect]) -> Vec<Option<&str>> {
        let users = effects.iter().filter_map(|effect| match effect {
            Effect::Job(Job::TryLogin(LoginRequest { cluster, .. })) => {
                Some(cluster.login.user.as_deref())
            }
            _ => None,
        });
        users.collect()
    }

    fn paste_nodes(text: &str) -> (Model, Vec<Effect>) {
        let mut model = Model::from(Context { page: PageId::Nodes, ..Context::default() });
        let effects = update(&mut model, Msg::Paste(text.to_owned()));
        (model, effects)
    }

    fn refuse_logins(model: &mut Model) {
        for n in 1..=2 {
            let address = format!("10.0.0.{n}").parse().unwrap();
            let reason = "not let in as root".to_owned();
            let login = LoginResult::Failed { stage: LoginStage::Login, reason };
            update(model, Msg::Done(JobResult::LoginFinished { address, login }));
        }
    }

    /// Both machines refuse the login, before and after the page opens.
    fn with_refused_logins() -> Model {
        let (mut model, effects) = paste_nodes("10.0.0.1 10.0.0.2");
        assert_eq!(login_users(&effects), [None, None]);
        refuse_logins(&mut model);
        press(&mut model, KeyCode::Enter);
        assert_eq!(model.page, PageId::Access, "a refusal is something to answer");
        refuse_logins(&mut model);
        model
    }

    #[test]
    fn after_a_refused_login_another_user_is_tried_on_all_machines() {
        let mut model = with_refused_logins();
        assert_eq!(model.answers.access.focus, Focus::Login);
        let effects = type_in(&mut model, "debian");
        assert!(matches!(effects.first(), Some(Effect::CancelLogins)), "before anything is tried");
        assert_eq!(login_users(&effects), [Some("debian"), Some("debian")]);
        assert_eq!(model.answers.access.user(), "debian");
        let cluster = etcd::cluster(&model).unwrap();
        assert_eq!(cluster.login.user.as_deref(), Some("debian"));

        // The user is saved with the answers.
        let mut restored = Model::default();
        Draft::from_context(&model).unwrap().restore(&mut restored);
        assert_eq!(restored.answers.access.user(), "debian");

        // An empty field falls back to ssh's default user.
        model.answers.access.focus = Focus::Login;
        press(&mut model, KeyCode::Enter);
        (0..6).for_each(|_| drop(press(&mut model, KeyCode::Backspace)));
        assert_eq!(model.answers.access.user(), "debian", "what is being typed does not count yet");
        assert_eq!(login_users(&press(&mut model, KeyCode::Enter)), [None, None]);
    }

    #[test]
    fn an_invalid_user_is_reported_and_stays_in_the_field() {
        let mut model = with_refused_logins();
        assert!(type_in(&mut model, "de bian").is_empty());
        assert!(model.notice.as_deref().is_some_and(|message| message.contains("contains ' '")));
        assert!(model.typing() && model.answers.access.user().is_empty());
        press(&mut model, KeyCode::Esc);
        assert!(!model.typing() && model.answers.access.form.text(0).is_empty());
        assert_eq!(model.page, PageId::Access);

        // Tab moves on, even while the field is being edited.
        press(&mut model, KeyCode::Enter);
        press(&mut model, KeyCode::Tab);
        assert_eq!((&model.answers.access.focus, model.typing()), (&Focus::Continue, false));
    }

    #[test]
    fn prompts_for_the_previous_user_are_declined() {
        let mut model = with_refused_logins();
        let prompt = |user: &str| {
            let user = user.to_owned();
            let host = "10.0.0.1".to_owned();
            Prompt::Password { user, host, is_jump_host: false, is_retry: false }
        };
        update(&mut model, Msg::Prompt { id: 3, prompt: prompt("root") });
        press(&mut model, KeyCode::Up);
        assert_eq!(model.answers.access.focus, Focus::Login);

        let declines = |effects: &[Effect], expected| {
            let declines =
                |e: &Effect| matches!(e, Effect::Reply { id, reply: Reply::No } if *id == expected);
            effects.iter().any(declines)
        };
        assert!(declines(&type_in(&mut model, "debian"), 3));
        assert!(model.answers.access.secrets.is_empty());
        assert!(declines(&update(&mut model, Msg::Prompt { id: 4, prompt: prompt("root") }), 4));
        update(&mut model, Msg::Prompt { id: 5, prompt: prompt("debian") });
        assert_eq!(
            (model.answers.access.secrets.len(), &model.answers.access.focus),
            (1, &Focus::Secret)
        );
    }

    #[test]
    fn a_user_pasted_before_hosts_becomes_the_ssh_user_if_there_is_only_one() {
        for text in ["debian@10.0.0.1 debian@10.0.0.2", "debian@n1 10.0.0.1\n10.0.0.2 n2 # x@y"] {
            let (model, effects) = paste_nodes(text);
            assert_eq!(login_users(&effects), [Some("debian"), Some("debian")], "{text}");
            assert_eq!(model.notice, None);
        }

        let (mut model, effects) = paste_nodes("debian@10.0.0.1 admin@10.0.0.2");
        assert_eq!(login_users(&effects), [None, None]);
        assert!(model.notice.as_deref().is_some_and(|message| message.contains("ssh_user")));
        let effects = update(&mut model, Msg::Paste("admin@10.0.0.1 admin@10.0.0.2".to_owned()));
        assert_eq!((login_users(&effects), model.notice.take()), (vec![Some("admin"); 2], None));
    }

    #[test]
    fn a_user_typed_before_an_address_becomes_the_ssh_user() {
        let (mut model, _) = paste_nodes("10.0.0.1 10.0.0.2");
        let typed = |model: &mut Model, index, text: &str| {
            model.answers.nodes.form.focus = index;
            press(model, KeyCode::Enter);
            (0..20).for_each(|_| drop(press(model, KeyCode::Backspace)));
            let users: Vec<_> = login_users(&type_in(model, text))
                .into_iter()
                .map(|u| u.map(str::to_owned))
                .collect();
            users
        };

        let both = |user: &str| vec![Some(user.to_owned()); 2];
        assert_eq!(typed(&mut model, 1, "debian@10.0.0.1"), both("debian"));
        assert_eq!(
            (model.answers.nodes.form.text(1), model.answers.access.user()),
            ("10.0.0.1", "debian")
        );
        assert_eq!((typed(&mut model, 2, "debian@n2").len(), model.notice.clone()), (1, None));
        assert_eq!(typed(&mut model, 3, "admin@10.0.0.2"), both("admin"));
        assert!(model.notice.as_deref().is_some_and(|message| message.contains("ssh_user")));

        // An invalid user stays in the field, and its row shows the error.
        typed(&mut model, 3, "-x@10.0.0.2");
        assert_eq!(
            (model.answers.nodes.form.text(3), model.answers.access.user()),
            ("-x@10.0.0.2", "admin")
        );
    }
}
