//! Has `sh` parse a course's scripts without running them, before any machine is built.

use std::process::Command;

use itertools::Itertools;

use crate::logic::training::course::{Course, CourseError, Location};

/// Fails at the first script with a syntax error.
pub(crate) fn check_scripts(course: &Course) -> Result<(), CourseError> {
    for (path, script) in course.files.iter().filter(|(path, _)| is_script(path)) {
        // Without a shell here, the machines report the error.
        let Ok(output) = Command::new("sh").args(["-n", "-c", "--", script, "sh"]).output() else {
            continue;
        };
        if !output.status.success() {
            let (line, problem) = parse_error(&String::from_utf8_lossy(&output.stderr));
            return Err(Location { file: path.to_owned(), line }.error(problem));
        }
    }
    Ok(())
}

fn is_script(path: &str) -> bool {
    path.rsplit_once('.').is_some_and(|(_, extension)| extension == "sh")
}

/// dash prints `sh: 3: Syntax error: …`, and bash `sh: -c: line 3: syntax error …`.
fn parse_error(stderr: &str) -> (Option<usize>, String) {
    let message = stderr.lines().next().unwrap_or_default();
    let mut parts = message.split(": ");
    let line = parts.find_map(|part| part.trim_start_matches("line ").parse().ok());
    let problem = if line.is_some() { parts.join(": ") } else { message.to_owned() };
    (line, problem)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_syntax_error_is_reported_with_the_scripts_own_line() {
        assert_eq!(check_scripts(Course::built_in()), Ok(()));
        let path = "exercises/10-own-key/setup.sh";
        let files = Course::built_in().files.iter();
        let files = files.map(|(file, text)| {
            (file, if file == path { "true\nif true; then\ndone\n" } else { text })
        });
        let error = check_scripts(Course::parse(files.collect()).unwrap()).unwrap_err();
        assert_eq!(error.location, Location { file: path.to_owned(), line: Some(3) });
        assert!(error.problem.contains("done"), "{error}");
    }
}
