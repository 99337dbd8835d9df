//! The dialogs of the Review page.

use super::{Effect, Pacing, pages::Pages};
use crate::{
    app::confirmation::Confirmation,
    ui::screen::frame::{
        Context, DialogView, PageId, command_line,
        dialog::{Answer, Input},
    },
};

#[derive(Clone, Debug)]
pub enum RunDialog {
    /// Confirms changing the user's own machines.
    Start,
    /// Confirms a plan that discards data or locks clients out.
    Dangerous { asked: Confirmation, cluster: String },
}

impl RunDialog {
    pub(crate) fn view(&self, cx: &Context) -> DialogView {
        match self {
            Self::Start => start_run(cx),
            Self::Dangerous { asked, cluster } => DialogView::confirmation(cx, *asked, cluster),
        }
    }

    pub(crate) fn on_answer(
        self,
        cx: &Context,
        pacing: &Pacing,
        pages: &Pages,
        answer: &Answer,
    ) -> Vec<Effect> {
        match (self, answer) {
            (Self::Start | Self::Dangerous { .. }, Answer::Chosen(_))
                if cx.page == PageId::Review =>
            {
                return pages.review.on_confirmed(cx, pacing);
            }
            (Self::Start, _) => pages.review.on_declined(),
            (Self::Dangerous { .. }, _) => {}
        }
        Vec::new()
    }
}

fn start_run(cx: &Context) -> DialogView {
    let command = command_line::to_continue(cx);
    let paragraphs = vec![
        "These are your own machines. quorate makes only the changes in this plan.".to_owned(),
        format!("q stops safely at any time. `{command}` continues."),
    ];
    DialogView::new("Change these machines now?", paragraphs, Input::confirm("Change them"))
        .with_status_line("This plan has not begun. Choose, or type y or n, and then press Enter.")
}
