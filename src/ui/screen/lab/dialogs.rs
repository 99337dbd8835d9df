//! The lab's dialogs.

use std::path::PathBuf;

use super::{
    Effect, LabJob, LabState,
    disposable::{self, Breakage},
    exercise::exam::ExamChoice,
    menu,
    pages::{Pages, drill},
    predictions, required_work,
};
use crate::{
    app::confirmation::{Confirmation, instruction},
    base::words::list,
    cluster::MemberName,
    logic::{record::prediction::AskedQuestion, script::Step, training::exercise::Exercise},
    runtime::{
        engine::{DrillStep, RunCommand},
        fetch::offer::Offer,
    },
    ui::screen::{
        cluster::{Live, dialogs::describe_reset, pages::cluster::Cluster},
        frame::{
            Choice, Context, DialogView, Exit, HandOver,
            dialog::{Answer, ChoiceKind, Input},
        },
        run::hand_over,
        wizard::{dialogs::student_name, widgets::offer},
    },
};

#[derive(Clone, Debug)]
pub enum LabDialog {
    /// Confirms that a course may break the machines of the cluster with this name.
    Disposable(String),
    /// Asks which work of a setup by hand quorate should do. Each has its label.
    HandOver(Vec<(HandOver, String)>),
    /// Asks for a prediction on a page whose digits belong to a shell.
    Predict(Box<AskedQuestion>),
    /// Confirms leaving work to quorate that the student's report needs.
    SkipWork(HandOver),
    /// Confirms using the certificates that the user has copied by hand.
    OtherCa(Box<Offer>),
    /// Asks whether a lab's own machines are disposable, before a drill does this to them.
    MayBreak(Breakage),
    /// Confirms stopping a member that the quorum needs.
    LoseQuorum(MemberName),
    /// Asks which fault to inject.
    InjectFault(Vec<FaultChoice>),
    /// Confirms starting an exam on these nodes, or asks what to do about the one in progress.
    Exam { nodes: Vec<MemberName>, choices: Vec<ExamChoice> },
    /// Asks for the name to put into this report.
    SignReport(PathBuf),
    /// Confirms resetting the machines of the cluster with this name.
    StartOver(String),
}

#[derive(Clone, Copy, Debug)]
pub enum FaultChoice {
    /// Stop members one by one, until there is no quorum.
    StopOneByOne,
    Fault(&'static Exercise),
    /// Inject a fault without saying which.
    Surprise,
}

impl LabDialog {
    /// With `has_drill`, the first choice stops members one by one.
    pub fn faults(faults: impl Iterator<Item = &'static Exercise>, has_drill: bool) -> Self {
        let drill = has_drill.then_some(FaultChoice::StopOneByOne);
        let faults = faults.map(FaultChoice::Fault);
        Self::InjectFault(drill.into_iter().chain(faults).chain([FaultChoice::Surprise]).collect())
    }

    pub(crate) fn view(&self, cx: &Context, live: &Live, lab: &LabState) -> DialogView {
        match self {
            Self::Disposable(name) => DialogView::confirmation(cx, Confirmation::Disposable, name),
            Self::HandOver(offers) => choose_work(cx, offers),
            Self::Predict(question) => predict(question),
            Self::SkipWork(work) => skip_work(cx, work),
            Self::OtherCa(offer) => other_ca(offer),
            Self::MayBreak(breakage) => disposable::dialog(cx, breakage),
            Self::LoseQuorum(node) => lose_quorum(node.as_str()),
            Self::InjectFault(choices) => inject_fault(choices),
            Self::Exam { nodes, choices } => exam(lab, nodes, choices),
            Self::SignReport(_) => {
                let text = "Type your name, so that your teacher knows whose report this is.";
                DialogView::new("Your name", [text], student_name())
                    .with_status_line("The report is saved. Enter adds your name to it.")
            }
            Self::StartOver(name) => {
                let effect = "This removes etcd from all machines, deletes its TLS keys, and renames \
                              its data. A new report begins, so save this one first.";
                let input = Input::Name { name: name.clone(), action: "start over" };
                DialogView::new("Start the lab over?", describe_reset(live, effect, name), input)
            }
        }
    }

    /// A sentence for the user, if the question's premise has changed since it was asked.
    pub(crate) fn why_outdated(&self, cx: &Context) -> Option<&'static str> {
        match self {
            Self::LoseQuorum(node) | Self::MayBreak(Breakage::LoseQuorum(node))
                if !drill::would_lose_quorum(cx, node) =>
            {
                Some("A member is back, so that stop would no longer cost the quorum.")
            }
            Self::Predict(asked) if predictions::open_about(cx, asked.step) != Some(asked) => {
                Some(predictions::TOO_LATE)
            }
            Self::HandOver(_) | Self::SkipWork(_) if !cx.running() => {
                Some("The run has ended, so no work is left for quorate.")
            }
            _ => None,
        }
    }

    pub(crate) fn on_answer(
        self,
        cx: &mut Context,
        lab: &mut LabState,
        pages: &mut Pages,
        dashboard: &Cluster,
        answer: Answer,
    ) -> Vec<Effect> {
        match (self, answer) {
            (Self::Disposable(_), Answer::Chosen(_)) => vec![Effect::Exit(Exit::Rerun)],
            (Self::HandOver(mut offers), Answer::Chosen(index)) => {
                pages.by_hand.hand_over(cx, offers.swap_remove(index).0)
            }
            (Self::Predict(mut question), Answer::Chosen(index)) => {
                vec![predictions::predict(question.answers.swap_remove(index))]
            }
            (Self::SkipWork(work), Answer::Chosen(_)) => hand_over::start(cx, work),
            (Self::OtherCa(offer), Answer::Chosen(_)) => {
                vec![Effect::Job(LabJob::AdoptCertificates(offer))]
            }
            (Self::MayBreak(breakage), Answer::Chosen(_)) => {
                disposable::on_confirmed(cx, lab, breakage)
            }
            (Self::LoseQuorum(node), Answer::Chosen(_)) => {
                let typed = Some(node.to_string());
                vec![Effect::Send(RunCommand::Drill(DrillStep::Stop { node, typed }))]
            }
            (Self::InjectFault(choices), Answer::Chosen(index)) => {
                menu::inject(cx, lab, dashboard, choices[index])
            }
            (Self::Exam { choices, .. }, Answer::Chosen(index)) => {
                pages.exercises.on_exam_choice(cx, lab, choices[index])
            }
            (Self::SignReport(path), Answer::Typed(name)) => {
                let sign = |student| Effect::Job(LabJob::SignReport { path, student });
                Vec::from_iter(name.parse().ok().map(sign))
            }
            (Self::StartOver(_), Answer::Chosen(_)) => vec![Effect::Exit(Exit::StartOver)],
            _ => Vec::new(),
        }
    }
}

fn choose_work(cx: &Context, offers: &[(HandOver, String)]) -> DialogView {
    let skips = |work| !required_work::skipped_steps(cx, work).is_empty();
    let choices = offers.iter().map(|(work, label)| {
        let remark = if skips(work) { " (skips required work)" } else { "" };
        Choice { label: format!("{label}{remark}"), ..Choice::change("Hand over") }
    });
    let input = Input::Choices(choices.chain([Choice::cancel()]).collect());
    DialogView::new(
        "What should quorate do?",
        ["The steps that you have finished stay yours."],
        input,
    )
}

fn predict(question: &AskedQuestion) -> DialogView {
    let choices = (1..).zip(&question.answers).map(|(number, answer)| Choice {
        label: format!("{number} {answer}"),
        ..Choice::new(ChoiceKind::Numbered, "Predict")
    });
    let input = Input::Choices(choices.chain([Choice::cancel()]).collect());
    DialogView::new("Predict", [&question.text], input)
        .with_status_line("Press the number of your answer. A wrong prediction costs nothing.")
}

fn skip_work(cx: &Context, work: &HandOver) -> DialogView {
    let steps: Vec<_> =
        required_work::skipped_steps(cx, work).into_iter().map(Step::title).collect();
    let paragraphs = vec![
        format!("The lab requires {} by hand.", list(&steps)),
        "If quorate does that work, your report lists it as missing. quorate asks this only once."
            .to_owned(),
    ];
    DialogView::new("Skip required work?", paragraphs, Input::confirm("Skip it"))
        .with_status_line("The steps that you have finished stay yours.")
}

fn other_ca(found: &Offer) -> DialogView {
    let paragraphs = vec![
        format!("Your files in {} would work, but this cluster has a CA of its own.", found.folder),
        format!("{} You then continue from the review.", offer::consent(found)),
        "If you cancel, let quorate do this step, or open it again to be asked again.".to_owned(),
    ];
    DialogView::new("These are from another CA. Use them?", paragraphs, Input::confirm("Use them"))
}

fn lose_quorum(name: &str) -> DialogView {
    let cost = "No write will succeed until one is back. Local reads, which ask only one member, \
                still work. No data is lost, and all members return when the drill ends.";
    let input = Input::Name { name: name.to_owned(), action: "stop it" };
    DialogView::new("Stop another member and lose the quorum?", [cost, &instruction(name)], input)
        .with_status_line("Type the name and press Enter. Esc leaves it running.")
}

fn inject_fault(choices: &[FaultChoice]) -> DialogView {
    let choices = choices.iter().map(|choice| match choice {
        FaultChoice::StopOneByOne => Choice::new(ChoiceKind::Harmless, "Stop members one by one"),
        FaultChoice::Fault(fault) => Choice::change(&fault.title),
        FaultChoice::Surprise => Choice::change("Surprise me"),
    });
    let input = Input::Choices(choices.chain([Choice::cancel()]).collect());
    DialogView::new("Break something", ["Then find out what is wrong, and repair it."], input)
}

fn exam(lab: &LabState, nodes: &[MemberName], choices: &[ExamChoice]) -> DialogView {
    let cancel = (choices == [ExamChoice::Start]).then(Choice::cancel);
    let choices = choices.iter().map(|choice| {
        let mut shown = Choice::change(choice.title());
        if let ExamChoice::Shell(index) = choice
            && let Some(node) = nodes.get(*index)
        {
            shown.label = format!("{} on {node}", choice.title());
        }
        shown
    });
    let input = Input::Choices(cancel.into_iter().chain(choices).collect());

    if lab.exam().is_some() {
        let text = "Handing it in checks your cluster. If something is wrong, you can fix it and \
                    hand it in again; the report notes that. Passing or giving up moves your work \
                    into /root, and brings your lab's cluster back.";
        return DialogView::new("Your exam", [text], input);
    }
    let paragraphs = [
        &format!(
            "This stops your lab's cluster, and takes etcd and its files off {}.",
            list(nodes)
        ),
        "Nothing is lost: the cluster comes back with all its data when you pass or give up.",
        "There are no hints. You can quit, and continue another day.",
    ];
    DialogView::new("Start the exam?", paragraphs, input)
}
