//! The layout of `quorate --help`. clap can group options, but not commands.

use clap::Command;

/// `kubernetes` and `members` are left out, because `connect` and `check` do their jobs.
const GROUPS: [(&str, &[&str]); 7] = [
    ("Set up", &["plan", "up", "certs", "connect", "import"]),
    ("Inspect", &["status", "check", "explain", "shell"]),
    ("Maintain", &["backup", "restart", "defrag", "enable-tls", "reset"]),
    ("Repair", &["replace", "recover", "restore"]),
    ("Other", &["completions", "man"]),
    ("Learn and teach", &["practice", "report", "course"]),
    ("Present", &["demo", "replay", "export"]),
];

/// The commands whose help lists `--course`. The others accept it too.
const WITH_COURSE: [&str; 2] = ["practice", "report"];

pub(super) const USAGE: &str = "quorate [OPTIONS] [COMMAND]\n       quorate CLUSTER";

pub(super) const EXAMPLES: &str = "\
Examples:
  quorate                       start the wizard, which guides you all the way
  quorate plan icc-etcd/        show what `up` would do; connects to no machine
  quorate up icc-etcd/          set up the cluster
  quorate icc-etcd              open the cluster on the screen
  quorate check icc-etcd        check the cluster; changes nothing
  quorate practice              create five practice machines, and a cluster

Exit codes:
  0    done
  1    not finished, or the cluster has a problem
  2    mistake in the command line or the cluster file
  3    stopped before the first change
  4    the cluster is up, but needs attention
  130  stopped by you";

pub(super) fn with_groups(command: Command) -> Command {
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();

    let line = |name: &&str| {
        let about = command.find_subcommand(name)?.get_about()?;
        Some(format!("  {literal}{name:11}{literal:#}  {about}\n"))
    };
    let groups = GROUPS.map(|(title, names)| {
        let lines: String = names.iter().filter_map(line).collect();
        format!("{header}{title}:{header:#}\n{lines}\n")
    });

    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n\
         {}{header}Options:{header:#}\n{{options}}{{after-help}}",
        groups.concat()
    );
    command.help_template(template)
}

/// clap passes a global option on only to the commands that lack one of that name.
pub(super) fn hide_course(command: Command) -> Command {
    let Some(course) = command.get_arguments().find(|arg| arg.get_id() == "course").cloned() else {
        return command;
    };

    command.mut_subcommands(|subcommand| {
        let is_listed = WITH_COURSE.contains(&subcommand.get_name());
        subcommand.arg(course.clone().hide(!is_listed))
    })
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, FromArgMatches};

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn each_command_is_listed_once_in_a_line_that_fits_80_columns() {
        let help = with_groups(Cli::command()).render_help().to_string();
        for command in Cli::command().get_subcommands() {
            let start = format!("  {} ", command.get_name());
            let lines: Vec<_> = help.lines().filter(|line| line.starts_with(&start)).collect();
            let is_hidden = ["kubernetes", "members"].contains(&command.get_name());
            assert_eq!(lines.len(), usize::from(!is_hidden), "{start}");
            assert!(lines.iter().all(|line| line.len() <= 80), "{lines:?}");
        }
    }

    #[test]
    fn the_course_option_works_where_the_help_hides_it() {
        let parse = |line: &str| hide_course(Cli::command()).try_get_matches_from(line.split(' '));

        for (name, is_listed) in
            [("up", false), ("certs renew", false), ("members", false), ("practice", true)]
        {
            let help = parse(&format!("quorate {name} --help")).unwrap_err().to_string();
            assert_eq!(help.contains("--course"), is_listed, "{help}");

            for line in [format!("quorate {name} --course a"), format!("quorate --course a {name}")]
            {
                let cli = Cli::from_arg_matches(&parse(&line).unwrap()).unwrap();
                assert_eq!(cli.global.course.as_deref(), Some("a"), "{line}");
            }
        }
    }
}
