//! Resolves options against saved settings. Existing machines keep their original settings.

use std::net::Ipv4Addr;

use super::{
    DEFAULT_MACHINES, DEFAULT_SUBNET, Options, SampleAction,
    error::Error,
    lab_dir::{LabDir, Settings},
};
use crate::cluster::Release;

/// The cluster token that the lab uses.
const DEFAULT_TOKEN: &str = "etcd-cluster-0";

/// Returns the saved settings, or the defaults if there are none.
pub(super) fn settings(lab_dir: &LabDir) -> Result<Settings, Error> {
    let defaults = Settings {
        release: Release::default(),
        machines: DEFAULT_MACHINES,
        subnet: DEFAULT_SUBNET,
        token: DEFAULT_TOKEN.parse()?,
        student: None,
        names: Vec::new(),
        course: None,
        is_sample: false,
    };
    Ok(lab_dir.settings().unwrap_or(defaults))
}

/// Rejects an invalid machine count or subnet before anything is created.
pub(super) fn validate(options: &Options) -> Result<(), Error> {
    if let Some(count) = options.machines.filter(|count| ![3, 5, 7].contains(count)) {
        return Err(Error::InvalidCount(count));
    }
    let named = options.course.as_ref().map_or(0, |course| course.names.len());
    if options.machines.is_some_and(|machines| (1..machines).contains(&named)) {
        return Err(Error::TooFewNames(named));
    }
    let is_valid = |subnet: &Ipv4Addr| {
        subnet.octets()[3] == 0 && !subnet.is_loopback() && !subnet.is_multicast()
    };
    match options.subnet.filter(|subnet| !is_valid(subnet)) {
        Some(subnet) => Err(Error::InvalidSubnet(subnet)),
        None => Ok(()),
    }
}

/// Fills in unset options, and fails if an option conflicts with the existing machines.
pub(super) fn resolve_settings(lab_dir: &LabDir, options: &Options) -> Result<Settings, Error> {
    let mut base = settings(lab_dir)?;
    // A replaced sample only supplies defaults: its release, size and network work on this computer.
    let replaces_sample = base.is_sample && options.sample == Some(SampleAction::Replace);
    let existing = if replaces_sample { None } else { lab_dir.settings() };
    if existing.is_none()
        && let Some(course) = options.course.as_ref()
    {
        base.names.clone_from(&course.names);
        base.course = Some(course.folder.clone());
        if !base.names.is_empty() {
            base.machines = base.names.len();
        }
    }

    let token = match (&options.student, &existing) {
        (Some(student), Some(existing)) if student.owns(&existing.token) => Some(&existing.token),
        (Some(student), _) => Some(student.token()),
        (None, _) => options.token.as_ref(),
    };
    let is_for_a_lab = token.is_some() || options.course.is_some();
    let is_sample = match &existing {
        Some(existing) => existing.is_sample,
        None => options.sample == Some(SampleAction::Create) && !is_for_a_lab,
    };
    let requested = Settings {
        release: options.release.unwrap_or(base.release),
        machines: options.machines.unwrap_or(base.machines),
        subnet: options.subnet.unwrap_or(base.subnet),
        token: token.cloned().unwrap_or(base.token),
        student: options.student.clone().or(base.student),
        names: base.names,
        course: base.course,
        is_sample,
    };

    if let Some(existing) = existing {
        ensure_compatible(lab_dir, &existing, &requested)?;
    }
    Ok(requested)
}

/// Fails if a setting differs that existing machines cannot change.
fn ensure_compatible(
    lab_dir: &LabDir,
    existing: &Settings,
    requested: &Settings,
) -> Result<(), Error> {
    let ensure_same = |setting, existing: String, requested: String| {
        if existing == requested {
            return Ok(());
        }
        Err(Error::SettingConflict { dir: lab_dir.dir().to_owned(), setting, existing, requested })
    };
    ensure_same("the release", existing.release.to_string(), requested.release.to_string())?;
    ensure_same("the number", existing.machines.to_string(), requested.machines.to_string())?;
    ensure_same("the network", existing.subnet.to_string(), requested.subnet.to_string())?;
    ensure_same("the token", existing.token.to_string(), requested.token.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::student::Student;

    fn resolve_in(dir: &std::path::Path, options: &Options) -> Result<Settings, String> {
        let lab_dir = LabDir::acquire(dir, true).unwrap().unwrap();
        resolve_settings(&lab_dir, options).map_err(|e| e.to_string())
    }

    #[test]
    fn unset_options_use_saved_settings_then_defaults() {
        let dir = tempfile::tempdir().unwrap();
        let first = resolve_in(dir.path(), &Options::default()).unwrap();
        assert_eq!(first.token.as_str(), "etcd-cluster-0");
        assert_eq!((first.machines, first.release), (5, Release::Bookworm));
        let seven = Options { machines: Some(7), ..Options::default() };
        let seven = resolve_in(dir.path(), &seven).unwrap();
        LabDir::acquire(dir.path(), true).unwrap().unwrap().save_settings(&seven).unwrap();
        assert_eq!(resolve_in(dir.path(), &Options::default()), Ok(seven));
        let three = Options { machines: Some(3), ..Options::default() };
        let error = resolve_in(dir.path(), &three).unwrap_err();
        assert!(error.starts_with("the number of the existing machines is 7, not 3;"));
    }

    #[test]
    fn a_students_name_determines_the_token_and_stays_with_the_machines() {
        let dir = tempfile::tempdir().unwrap();
        let named = |name: &str| Options { student: name.parse().ok(), ..Options::default() };
        let ada = resolve_in(dir.path(), &named("Ada")).unwrap();
        assert_eq!(Some(&ada.token), named("Ada").student.as_ref().map(Student::token));
        LabDir::acquire(dir.path(), true).unwrap().unwrap().save_settings(&ada).unwrap();
        assert_eq!(resolve_in(dir.path(), &Options::default()), Ok(ada));
        assert!(resolve_in(dir.path(), &named("Bob")).unwrap_err().starts_with("the token"));
    }

    #[test]
    fn machines_keep_the_token_that_an_earlier_version_gave_their_student() {
        let dir = tempfile::tempdir().unwrap();
        let zoe = Options { student: "Zoë O'Neil".parse().ok(), ..Options::default() };
        let token = "zo-o-neil-92e4c41e".parse().unwrap();
        let earlier = Settings { token, ..resolve_in(dir.path(), &zoe).unwrap() };
        LabDir::acquire(dir.path(), true).unwrap().unwrap().save_settings(&earlier).unwrap();
        assert_eq!(resolve_in(dir.path(), &zoe), Ok(earlier));
    }

    #[test]
    fn a_course_names_new_machines_and_existing_ones_keep_their_names() {
        let dir = tempfile::tempdir().unwrap();
        let for_course = |names: [&str; 3]| {
            let names = names.map(|name| name.parse().unwrap()).into();
            let course =
                crate::runtime::practice::CourseOptions { folder: "/course".into(), names };
            Options { course: Some(course), ..Options::default() }
        };
        let first = resolve_in(dir.path(), &for_course(["a", "b", "c"])).unwrap();
        assert_eq!((first.machines, first.names[2].as_str()), (3, "c"));
        LabDir::acquire(dir.path(), true).unwrap().unwrap().save_settings(&first).unwrap();
        assert_eq!(resolve_in(dir.path(), &for_course(["x", "y", "z"])), Ok(first));
        let five = Options { machines: Some(5), ..for_course(["a", "b", "c"]) };
        assert!(matches!(validate(&five), Err(Error::TooFewNames(3))));
    }

    #[test]
    fn only_new_machines_of_no_lab_become_the_sample_and_only_the_sample_is_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let lab_dir = LabDir::acquire(dir.path(), true).unwrap().unwrap();
        let resolve = |sample, student: Option<&str>| {
            let student = student.map(|name| name.parse().unwrap());
            resolve_settings(&lab_dir, &Options { student, sample, ..Options::default() })
        };
        let (create, replace) = (Some(SampleAction::Create), Some(SampleAction::Replace));
        assert!(!resolve(create, Some("Ada")).unwrap().is_sample);

        lab_dir.save_settings(&Settings { machines: 3, ..resolve(create, None).unwrap() }).unwrap();
        assert!(resolve(None, None).unwrap().is_sample);
        assert!(resolve(None, Some("Ada")).is_err());

        let adas = resolve(replace, Some("Ada")).unwrap();
        assert_eq!((adas.is_sample, adas.machines), (false, 3));
        lab_dir.save_settings(&adas).unwrap();
        assert_eq!(resolve(create, None).unwrap(), adas);
        assert!(resolve(replace, Some("Bob")).is_err());

        lab_dir.write("cluster.toml", b"", 0o644).unwrap();
        crate::runtime::practice::sample::discard(&lab_dir).unwrap();
        assert!(lab_dir.file("cluster.toml").exists());
    }

    #[test]
    fn invalid_counts_and_subnets_are_rejected() {
        let error_for = |options: &Options| validate(options).unwrap_err().to_string();
        for machines in [0, 1, 4, 9] {
            let options = Options { machines: Some(machines), ..Options::default() };
            assert!(error_for(&options).ends_with("choose 3, 5 or 7"));
        }
        for subnet in ["198.18.30.1", "127.0.0.0", "224.0.0.0"] {
            let options = Options { subnet: subnet.parse().ok(), ..Options::default() };
            assert!(error_for(&options).contains("is not a /24 network"));
        }
        assert!(validate(&Options::default()).is_ok());
    }
}
