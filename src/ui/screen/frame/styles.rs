//! The styles and symbols of a cluster's health, a check's verdict and a step's status.

use ratatui::{style::Style, text::Span};

use super::StepStatus;
use crate::{logic::run_view::cluster::ClusterHealth, pki::Verdict, ui::screen::kit::Theme};

impl Theme {
    pub(crate) fn health(&self, health: ClusterHealth) -> Style {
        match health {
            ClusterHealth::NotStarted | ClusterHealth::Unknown => self.plain,
            ClusterHealth::Forming => self.busy,
            ClusterHealth::Healthy => self.good,
            ClusterHealth::Degraded => self.warn,
            ClusterHealth::NoQuorum | ClusterHealth::NoWrites => self.bad,
        }
    }

    pub(crate) fn verdict(&self, verdict: Verdict) -> Span<'static> {
        match verdict {
            Verdict::Ok => self.ok(),
            Verdict::Warning => self.warning(),
            Verdict::Wrong => self.error(),
        }
    }

    /// The symbol for the status of a step.
    pub(crate) fn status(&self, status: StepStatus) -> Span<'static> {
        match status {
            StepStatus::Done => self.ok(),
            StepStatus::Current => Span::styled("▸", self.accent),
            StepStatus::Pending => self.muted("·"),
            StepStatus::Failed => self.error(),
        }
    }
}
