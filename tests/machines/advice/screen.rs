//! A script's `screen` statements: someone who repairs a cluster without leaving the wizard.

use std::time::{Duration, Instant};

use super::workplace::Workplace;
use crate::{
    shared::session::Session,
    support::{lab::program, wizard},
};

/// Longer than any run takes on a busy computer.
const WAIT_TIMEOUT: Duration = Duration::from_mins(3);
const KEYS: [(&str, &str); 7] = [
    ("<enter>", "\r"),
    ("<esc>", "\x1b"),
    ("<up>", "\x1b[A"),
    ("<down>", "\x1b[B"),
    ("<right>", "\x1b[C"),
    ("<left>", "\x1b[D"),
    ("<f2>", "\x1bOQ"),
];

#[derive(Debug)]
pub(crate) enum ScreenAction {
    Open(String),
    Shows(String),
    Lacks(String),
    Press(String),
    Choose(String),
    RunPlan,
    SetUp(String),
}

impl ScreenAction {
    pub(crate) fn parse(verb: &str, text: &str) -> Result<Self, String> {
        let text = text.to_owned();
        Ok(match verb {
            "open" => Self::Open(text),
            "shows" => Self::Shows(text),
            "lacks" => Self::Lacks(text),
            "press" => Self::Press(text),
            "choose" => Self::Choose(text),
            "set-up" => Self::SetUp(text),
            "run" => Self::RunPlan,
            _ => return Err(format!("the screen cannot {verb:?}")),
        })
    }
}

#[derive(Default)]
pub(crate) struct Screen(Option<Session>);

impl Screen {
    pub(crate) fn text(&self) -> String {
        self.0.as_ref().map(Session::text).unwrap_or_default()
    }

    pub(crate) fn perform(
        &mut self,
        action: &ScreenAction,
        place: &Workplace<'_>,
    ) -> Result<(), String> {
        let expand = |text: &str| {
            let variables = place.variables.iter();
            variables.fold(text.to_owned(), |text, (name, value)| {
                text.replace(&format!("${name}"), value)
            })
        };
        match action {
            ScreenAction::Open(arguments) => self.open(arguments, place),
            ScreenAction::Shows(text) => self.wait_for(&[&expand(text)]),
            ScreenAction::Lacks(text) if self.shows(text) => Err("shown".to_owned()),
            ScreenAction::Lacks(_) => Ok(()),
            ScreenAction::Press(keys) => self.press(&expand(keys)),
            ScreenAction::Choose(title) => self.choose(title),
            ScreenAction::SetUp(machines) => self.set_up(&expand(machines)),
            ScreenAction::RunPlan => self.run_plan(),
        }
    }

    fn open(&mut self, arguments: &str, place: &Workplace<'_>) -> Result<(), String> {
        self.0 = None;
        let path = std::env::var("PATH").unwrap_or_default();
        let path = format!("{}/bin:{path}", place.home().display());
        let environment = [
            ("PATH", path.as_ref()),
            ("QUORATE_STATE", place.lab.state().as_os_str()),
            ("HOME", place.home().as_os_str()),
            ("cd", place.home().as_os_str()),
            // Without color, every menu marks its selection with a character.
            ("NO_COLOR", "1".as_ref()),
        ];
        let arguments: Vec<_> = arguments.split_whitespace().collect();
        self.0 = Some(Session::start_with_env(&program(), &arguments, (80, 24), &environment));
        if !arguments.is_empty() {
            return Ok(());
        }

        self.wait_for(&["Enter open"])?;
        self.press("<enter>")
    }

    fn choose(&mut self, title: &str) -> Result<(), String> {
        self.wait_for(&[title])?;
        self.session()?.choose("\x1b[B", &format!("▸ {title}"));
        self.press("<enter>")
    }

    /// From Welcome to the end of Preflight. Keeps every default, but takes the release from a folder.
    fn set_up(&mut self, machines: &str) -> Result<(), String> {
        self.choose("Set up your own servers")?;
        self.wait_for(&[wizard::NODES_PAGE])?;
        wizard::paste(self.session()?, &format!("{machines}\n"));
        self.press("<enter>")?;

        self.wait_for(&[wizard::CERTIFICATES_PAGE, "Choose a folder"])?;
        let has_searched = |screen: &str| !screen.contains("Looking for certificates");
        self.session()?.wait_until("the end of the search", 6, has_searched);
        // That page advises a new CA in place of certificates that it rejects.
        if self.shows("▸ Look again") {
            self.session()?.choose("\x1b[C", "▸ Create a new CA");
        }
        self.press("<enter>")?;

        self.wait_for(&[wizard::ETCD_PAGE])?;
        wizard::choose_local_release(self.session()?);
        self.press("<enter>")?;
        self.wait_for(&["Try again", "Run all steps"])
    }

    /// Confirms the plan, and waits until it has worked.
    fn run_plan(&mut self) -> Result<(), String> {
        const ASKS_FOR_NAME: &str = "type icc-etcd";
        self.wait_for(&["▸ Run all steps"])?;
        self.press("<enter>")?;

        self.wait_for(&["Change these machines now?", ASKS_FOR_NAME])?;
        self.press(if self.shows(ASKS_FOR_NAME) { "icc-etcd<enter>" } else { "<down><enter>" })?;

        self.wait_for(&["Your cluster is up.", "members are up. You can lose", "Try again"])?;
        if self.shows("Try again") { Err("the run has failed".to_owned()) } else { Ok(()) }
    }

    fn press(&mut self, keys: &str) -> Result<(), String> {
        let keys = KEYS.iter().fold(keys.to_owned(), |keys, (name, code)| keys.replace(name, code));
        self.session()?.press(&keys);
        Ok(())
    }

    /// Waits for any of the texts.
    fn wait_for(&mut self, texts: &[&str]) -> Result<(), String> {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while !texts.iter().any(|text| self.shows(text)) {
            if Instant::now() > deadline {
                return Err(format!("{texts:?} is not shown"));
            }
            self.session()?.read(Duration::from_millis(50));
        }
        Ok(())
    }

    /// The text may wrap within the leftmost panel.
    fn shows(&self, text: &str) -> bool {
        let unwrapped = |text: &str| text.split_whitespace().collect::<String>();
        let screen = self.text();
        let left: String = screen.lines().map(|row| row.split('│').nth(1).unwrap_or(row)).collect();
        screen.contains(text) || unwrapped(&left).contains(&unwrapped(text))
    }

    fn session(&mut self) -> Result<&mut Session, String> {
        self.0.as_mut().ok_or_else(|| "the screen is not open".to_owned())
    }
}
