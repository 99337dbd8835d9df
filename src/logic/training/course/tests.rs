use super::*;

const TUTORIAL: &str = "exercises/10-key/exercise.toml";
const FAULT: &str = "exercises/9-stop/exercise.toml";
const SETUP: &str = "exercises/9-stop/setup.sh";
const FILES: [(&str, &str); 6] = [
    (
        "course.toml",
        "title = 'Ops'\nmachines = [\n'a',\n'b',\n'c']\n[required]\nby_hand = ['start', 'install']\n\
         exercises = ['10-key', 'stop']\npredictions = 1\nquestions = true\n",
    ),
    (
        TUTORIAL,
        "title = 'Key'\nsummary = 'Store.'\nconclusion = 'Stored.'\n\n[[step]]\ngoal = 'Put'\n\
         text = 'Ask {other_node}.'\nhint = 'Use put.'\n\
         command = \"echo ${HOME} | awk '{print}'\"\ncheck = 'test ${address}'\n",
    ),
    (
        FAULT,
        "title = 'Stop'\nsummary = 'Quiet.'\nconclusion = 'Stopped.'\n[fault]\nsymptom = 'Down'\n\
         hint = 'Look.'\nmembers = 2\n[[step]]\ngoal = 'up'\ncommand = 'start'\ncheck = 'true'\n",
    ),
    (SETUP, "# Stops it.\nsystemctl stop etcd\n"),
    (
        "predictions.toml",
        "[[question]]\nbefore = 'start'\ntext = 'All {members}?'\nanswers = ['yes', 'no']\n\
         source.script = 'echo yes'\n",
    ),
    ("questions.md", "# For me\n\n## Start\n\n- Why\n  not?\n2. How?\n"),
];

fn parse_with(file: &str, old: &str, new: &str) -> Result<&'static Course, CourseError> {
    let edit = |(path, text): (&str, &str)| match path == file {
        true if text.contains(old) => (path.to_owned(), text.replacen(old, new, 1)),
        true => panic!("{file} has no {old:?}"),
        false => (path.to_owned(), text.to_owned()),
    };
    Course::parse(FILES.into_iter().map(edit).collect())
}

fn assert_mistakes(file: &str, cases: &[(&str, &str, usize, &str)]) {
    for (old, new, line, problem) in cases {
        let error = parse_with(file, old, new).map(drop).expect_err(new);
        assert_eq!(error.location, Location::line(file, *line), "{error}");
        assert!(error.problem.contains(problem), "{error}");
        assert!(!error.to_string().contains(char::is_control), "{error:?}");
    }
}

#[test]
fn the_built_in_course_keeps_the_rules_of_a_teachers_folder() {
    let course = Course::parse(BUILT_IN_FILES.clone()).unwrap();
    assert_eq!(course.syllabus, Course::built_in().syllabus);
    assert!(!course.syllabus.questions.is_empty());
    assert_eq!(Course::parse(HANDOUT_FILES.clone()).unwrap().syllabus, Course::handout().syllabus);
}

#[test]
fn the_criteria_change_with_requirements_and_checks_but_not_with_explanations() {
    let criteria = |file, old, new| &parse_with(file, old, new).unwrap().syllabus.criteria;
    let original = criteria("", "", "");

    for (file, old, new) in [
        ("course.toml", "'Ops'", "'Operations' # 2027"),
        ("course.toml", "'10-key', 'stop'", "'stop', 'key'"),
        (TUTORIAL, "Use put.", "Try put."),
        (TUTORIAL, "'Key'", "'A key'"),
        (FAULT, "Look.", "Look closely."),
        ("predictions.toml", "All", "Really all"),
        ("questions.md", "For me", "Notes"),
    ] {
        assert_eq!(criteria(file, old, new), original, "{new}");
    }

    for (file, old, new) in [
        ("course.toml", "'start', ", ""),
        ("course.toml", ", 'stop'", ""),
        ("course.toml", "predictions = 1", ""),
        ("course.toml", "questions = true", ""),
        (TUTORIAL, "test ${address}", "true"),
        (FAULT, "members = 2", "members = 1"),
        (SETUP, "stop", "status"),
        ("predictions.toml", "echo yes", "echo no"),
        ("questions.md", "How?", "Who?"),
    ] {
        assert_ne!(criteria(file, old, new), original, "{old}");
    }
}

#[test]
fn a_course_has_what_its_files_say() {
    let course = parse_with("", "", "").unwrap();
    let Syllabus { title, digest, questions, required, .. } = &course.syllabus;
    assert_eq!((title.as_str(), course.exercise_names().as_str()), ("Ops", "stop, key"));
    let questions: Vec<_> =
        questions.iter().map(|question| (question.step, question.text.as_str())).collect();
    assert_eq!(questions, [(Step::Start, "Why not?"), (Step::Start, "How?")]);
    assert_eq!(required.by_hand, [Step::Install, Step::Start]);
    let exercises: Vec<_> =
        required.exercises.iter().map(|exercise| (&*exercise.name, &*exercise.title)).collect();
    assert_eq!(exercises, [("key", "Key"), ("stop", "Down")]);
    assert_eq!(*digest, parse_with(SETUP, "\n", "\r\n").unwrap().syllabus.digest);
    assert_ne!(*digest, parse_with(SETUP, "stop", "kill").unwrap().syllabus.digest);
    assert!(parse_with(TUTORIAL, "Store.", "⚠\u{fe0f} 👩\u{200d}🎨").is_ok());
    assert!(Course::parse([("course.toml", "title = 'Bare'")].into_iter().collect()).is_ok());
}

#[test]
fn a_mistake_in_the_manifest_names_its_line() {
    assert_mistakes(
        "course.toml",
        &[
            ("'Ops'", "“Ops”", 1, "found curly quotes"),
            ("'Ops'", "' '", 1, "`title` is empty"),
            ("title = 'Ops'", "", 1, "missing field `title`"),
            ("'Ops'", r#""\u001b]52;c;x\u0007""#, 1, "found a control character (U+001B)"),
            ("[required]", "[requires]", 6, "unknown field `requires`"),
            ("'b',\n", "", 2, "found 2 names for machines"),
            ("'b'", "'a'", 4, "\"a\" is in the list twice"),
            ("'b'", "'Node 2'", 4, "contains 'N'"),
            ("'c'", "'a-very-long-machine-name'", 5, "the limit is 16"),
            ("'c'", "'localhost'", 5, "could be taken for an address"),
            ("'start'", "'preflight'", 7, "not a step to do by hand"),
            ("'stop'", "'lease'", 8, "no exercise is named \"lease\"; the course has stop, key"),
            ("'stop'", "'key'", 8, "in the list twice"),
            ("= 1", "= '1'", 9, "expected a whole number"),
            ("Ops", "O\u{200d}ps", 1, "an invisible character (U+200D)"),
            ("= 1", "= 2", 9, "predictions.toml has only 1"),
        ],
    );
    let error = parse_with("questions.md", FILES[5].1, "").unwrap_err();
    assert!(error.to_string().starts_with("course.toml, line 10: there are no questions"));
}

#[test]
fn a_mistake_in_an_exercise_names_its_line() {
    let long = "word ".repeat(40);
    assert_mistakes(
        TUTORIAL,
        &[
            ("'Key'", "'Stop'", 1, "the exercise stop has this title too"),
            ("Key", &long, 1, "too many for 80×24; the limit is 40"),
            ("Store.", "On {node}.", 2, "{node} is not filled in for `summary`"),
            ("Store.", "a\u{202e}b", 2, "found an invisible character (U+202E)"),
            ("text = 'Ask {other_node}.'\n", "", 5, "this step has no `text`"),
            ("hint = 'Use put.'\n", "", 5, "this step has no `hint`"),
            ("command =", "# =", 5, "this step has no `command`"),
            ("check =", "# =", 5, "missing field `check`"),
            ("goal", "gaol", 6, "unknown field `gaol`"),
            ("{other_node}", "{leader}", 7, "{leader} is not a placeholder; choose from {node}"),
            ("Use put.", &long.repeat(8), 8, "`hint` takes 22 rows at 80×24"),
            ("{print}", "{adress}", 9, "{adress} is not a placeholder"),
            ("echo ", "echo\\n", 9, "write it in one line"),
            ("${address}", "{address}", 10, "use a variable"),
        ],
    );

    assert_mistakes(
        FAULT,
        &[
            ("title =", "harmless = true\ntitle =", 1, "takes members down; remove `harmless`"),
            ("members = 2", "members = 4", 7, "choose from 1 to 3 members"),
            ("members = 2", "repair = 'magic'", 7, "unknown variant `magic`"),
            ("command = 'start'\n", "", 8, "or a `repair` to [fault]"),
        ],
    );

    assert_mistakes(SETUP, &[("etcd", "\u{1b}[2Jetcd", 2, "found a control character")]);
    let error = parse_with(SETUP, FILES[3].1, "").unwrap_err().to_string();
    assert_eq!(error, format!("{FAULT}, line 4: a fault needs a setup.sh that causes it"));
}

#[test]
fn a_folders_name_is_valid_and_unique() {
    for (folder, expected) in [
        ("20-key", "exercises/20-key: 10-key has the name key too; rename one"),
        ("10-key copy", "exercises/10-key copy: the folder's name contains ' '"),
    ] {
        let path = files::in_exercise(folder, files::EXERCISE);
        let files = FILES.into_iter().chain([(path.as_str(), FILES[1].1)]).collect();
        let error = Course::parse(files).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn a_mistake_in_a_prediction_or_a_question_names_its_line() {
    let twice = format!("'echo yes'\n{}", FILES[4].1);
    assert_mistakes(
        "predictions.toml",
        &[
            ("'start'", "'preflight'", 2, "nothing is asked there"),
            ("'start'", "'start'\ndown = 1", 3, "only a question of the drill"),
            ("{members}", "{node}", 3, "choose from {down}, {members}"),
            (", 'no'", "", 4, "two or three answers"),
            ("'no'", "'yes'", 4, "in the list twice"),
            ("'start'", "'drill'", 5, "needs source.watch"),
            ("script = 'echo yes'", "watch = 'writes'", 5, "only a question of the drill"),
            (
                "script = 'echo yes'",
                "watch = 'instant-takeover'",
                5,
                "only a question of the drill",
            ),
            ("'echo yes'\n", &twice, 7, "an earlier question is always asked"),
        ],
    );
    assert_mistakes(
        "questions.md",
        &[
            ("Start", "Begin", 3, "the heading \"Begin\" is not a step"),
            ("## Start", "", 5, "this question has no step"),
            ("- Why", "Why", 5, "begin a question with"),
            ("2. How?", "-", 7, "this question is empty"),
        ],
    );
}
