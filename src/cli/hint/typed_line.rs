//! Sorts the words of a command line, even one that does not parse.

use clap::{Arg, Command, CommandFactory};

use crate::{app::cluster_file, cli::Cli};

#[derive(Clone, Debug)]
pub(super) struct TypedLine {
    /// The subcommands that exist, such as `certs` and `renew`.
    pub verbs: Vec<String>,
    /// The subcommands that could follow them.
    pub next_verbs: Vec<String>,
    /// The first word that names a cluster, wherever it is.
    pub cluster: Option<String>,
    /// The remaining words that are not flags, including the value of an unknown flag.
    pub operands: Vec<String>,
    /// The flags that exist, with their values.
    pub flags: Vec<String>,
    pub unknown_flags: Vec<String>,
}

impl TypedLine {
    /// `words` does not include the program's name.
    pub(super) fn new(words: &[String]) -> Self {
        let mut root = Cli::command();
        root.build();
        let mut command = &root;
        let [mut verbs, mut operands, mut flags, mut unknown_flags] = [const { Vec::new() }; 4];

        let mut words = words.iter().cloned();
        while let Some(word) = words.next() {
            if word.starts_with('-') {
                let (name, value) = word
                    .split_once('=')
                    .map_or((&*word, None), |(name, value)| (name, Some(value)));
                if let Some(flag) = find_flag(command, name) {
                    let has_next = value.is_none() && flag.get_action().takes_values();
                    flags.push(word);
                    flags.extend(words.by_ref().take(has_next.into()));
                } else {
                    unknown_flags.push(name.to_owned());
                    operands.extend(value.map(str::to_owned));
                }
            } else if let Some(subcommand) = command.find_subcommand(&word)
                && operands.iter().all(|operand| is_cluster(operand))
            {
                command = subcommand;
                verbs.push(word);
            } else {
                operands.push(word);
            }
        }

        let position = operands.iter().position(|operand| is_cluster(operand));
        let cluster = position.map(|index| operands.remove(index));
        let visible = command.get_subcommands().filter(|verb| !verb.is_hide_set());
        let next_verbs = visible.map(|verb| verb.get_name().to_owned()).collect();
        Self { verbs, next_verbs, cluster, operands, flags, unknown_flags }
    }

    /// The first subcommand, or an empty string.
    pub(super) fn verb(&self) -> &str {
        self.verbs.first().map_or("", String::as_str)
    }

    /// The words in the order that every command takes, without the unknown flags.
    pub(super) fn in_order(&self) -> Vec<String> {
        [&self.verbs, &self.operands, self.cluster.as_slice(), &self.flags].concat()
    }
}

fn is_cluster(word: &str) -> bool {
    cluster_file::file_of(word).is_some_and(|file| cluster_file::read(&file).is_ok())
}

fn find_flag<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|flag| {
        flag.get_long().is_some_and(|long| name == format!("--{long}"))
            || flag.get_short().is_some_and(|short| name == format!("-{short}"))
    })
}
