//! Draws the question, and the rules that its answer leads to.

use super::{Clients, Item};
use crate::{
    cluster::{CLIENT_PORT, PEER_PORT},
    ui::screen::{
        frame::{Context, FormView, addresses},
        kit::{Panel, RowWriter, Theme, text},
        wizard::{Answers, answers::clients},
    },
};

const LABEL_WIDTH: usize = 16;
/// Where the remark beside No and Yes begins, in cells.
const REMARK_COLUMN: u16 = 30;

pub(super) fn draw(
    page: &Clients,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let form = FormView::new(page, cx, answers, theme).label_width(LABEL_WIDTH);
    let rows = Panel::measure(&mut writer, |writer| draw_form(&form, answers, theme, writer));
    let panel = Panel::new("Clients").active(form.is_active());
    draw_form(&form, answers, theme, &mut panel.around(theme, &mut writer, rows));

    let rows = Panel::measure(&mut writer, |writer| draw_rules(answers, theme, writer));
    draw_rules(answers, theme, &mut Panel::new("Firewalls").around(theme, &mut writer, rows));
}

fn draw_form(
    form: &FormView<'_, Item>,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    const LABEL: &str = "This computer";
    form.field(writer, &Item::Addresses, "Addresses", &answers.clients.addresses);

    let own = clients::own_addresses(answers);
    if own.is_empty() {
        writer.line(
            theme.muted(format!("  {LABEL:LABEL_WIDTH$}its address is not known; type it above")),
        );
    } else {
        writer.put(
            REMARK_COLUMN,
            theme.muted(format!("the nodes see it as {}", addresses::join(&own))),
        );
        form.options(writer, &Item::ThisComputer, LABEL);
    }
}

fn draw_rules(answers: &Answers, theme: &Theme, writer: &mut RowWriter<'_>) {
    let members = format!("The members may connect to ports {CLIENT_PORT} and {PEER_PORT}.");
    writer.message(theme.ok(), &members);
    if let Ok(policy) = clients::policy(answers) {
        if let Some(policy) = policy {
            let clients = addresses::join(&policy.clients);
            writer.message(theme.ok(), &format!("{clients} may connect to port {CLIENT_PORT}."));
        }
        if answers.clients.addresses.text().is_empty() {
            let application = clients::application(answers);
            let note = format!("On any other machine, {application} needs a rule of your own.");
            writer.message(theme.muted("·"), &note);
        }
    }
    writer.blank();

    let nodes = clients::firewalled_nodes(answers);
    let width = nodes.iter().map(|node| text::width(node.name.as_str())).max().unwrap_or_default();
    for node in nodes {
        writer.line(theme.labeled(node.name.as_str(), width + 2, node.firewall.tool.clone()));
    }
}
