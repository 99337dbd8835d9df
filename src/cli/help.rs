//! The layout of `quorate --help`. clap can group options, but not commands.

use clap::Command;

const GROUPS: [(&str, &[&str]); 7] = [
    ("Learn and teach", &["practice", "report", "course"]),
    ("Set up", &["plan", "up", "certs", "connect", "kubernetes", "import"]),
    ("Inspect", &["status", "check", "members", "explain", "shell"]),
    ("Maintain", &["backup", "restart", "defrag", "enable-tls", "reset"]),
    ("Repair", &["replace", "recover", "restore"]),
    ("Present", &["demo", "replay", "export"]),
    ("Other", &["completions", "man"]),
];

pub(super) const EXAMPLES: &str = "\
Examples:
  quorate                       start the wizard, which guides you all the way
  quorate practice              create five practice machines, and a cluster
  quorate plan icc-etcd/        show what `up` would do; connects to no machine
  quorate up icc-etcd/          set up the cluster
  quorate check icc-etcd        check the cluster; changes nothing

Exit codes:
  0    done
  1    not finished, or the cluster has a problem
  2    mistake in the command line or the cluster file
  3    stopped before the first change
  4    the cluster is up, but needs attention
  130  stopped by you";

pub(super) fn with_groups(command: Command) -> Command {
    let (header, literal) = (command.get_styles().get_header(), command.get_styles().get_literal());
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

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn each_command_is_listed_once_in_a_line_that_fits_80_columns() {
        let help = with_groups(Cli::command()).render_help().to_string();
        for command in Cli::command().get_subcommands() {
            let start = format!("  {} ", command.get_name());
            let lines: Vec<_> = help.lines().filter(|line| line.starts_with(&start)).collect();
            assert!(matches!(lines[..], [line] if line.len() <= 80), "{start}: {lines:?}");
        }
    }
}
