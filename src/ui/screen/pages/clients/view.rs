//! Draws the question, and the rules that its answer leads to.

use ratatui::text::Line;

use crate::{
    cluster::{CLIENT_PORT, PEER_PORT},
    ui::screen::{
        Context,
        answers::clients::{self, ADDRESSES_FIELD, THIS_COMPUTER_FIELD},
        input::{addresses, mouse::Target, old_form::Form},
        widgets::{
            buttons::{append_values, buttons, inline_choice},
            field,
            panel::Panel,
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
};

const LABEL_WIDTH: usize = 16;

pub(super) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let form = &cx.answers.clients.form;
    let question = format!("Which machines run {}?", clients::application(cx));
    let rows = Panel::measure(&mut writer, |writer| draw_question(cx, theme, writer));
    let panel = Panel::new(question).active(!form.on_button());
    draw_question(cx, theme, &mut panel.around(theme, &mut writer, rows));
    draw_rules(cx, theme, &mut Panel::new("Firewalls").fill(theme, &mut writer, 1));
    buttons(cx, &mut writer, theme, form.on_button(), "Continue");
}

fn draw_question(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let form = &cx.answers.clients.form;
    let mut line = field_label(form, ADDRESSES_FIELD, theme);
    let cells = writer.width().saturating_sub(line.width());
    line.extend(field::spans(form, ADDRESSES_FIELD, cells, theme));
    cx.add_target(writer.next_row(), Target::Entry(ADDRESSES_FIELD));
    writer.line(line);

    draw_this_computer(cx, theme, writer);

    if !form.editing()
        && let Err(error) = clients::policy(cx)
    {
        writer.message(theme.error(), &error);
    }
}

fn field_label(form: &Form, index: usize, theme: &Theme) -> Line<'static> {
    let label = form.fields.get(index).map(|field| field.label).unwrap_or_default();
    let (pointer, _) = theme.pointer(form.focus == index);
    Line::from(vec![pointer, text::pad_to_width(label, LABEL_WIDTH).into()])
}

/// Draws the row that asks whether the firewalls admit this computer.
fn draw_this_computer(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let form = &cx.answers.clients.form;
    cx.add_target(writer.next_row(), Target::Entry(THIS_COMPUTER_FIELD));
    let mut line = field_label(form, THIS_COMPUTER_FIELD, theme);

    let own_addresses = clients::own_addresses(cx);
    if own_addresses.is_empty() {
        line.push_span(theme.muted("its address is not known; type it above"));
    } else {
        let admits = cx.answers.clients.admits_this_computer;
        let is_selected = form.focus == THIS_COMPUTER_FIELD;
        let values = [("No", !admits), ("Yes", admits)].map(|(title, is_current)| {
            inline_choice(title.to_owned(), is_current, is_selected, theme)
        });
        append_values(cx, writer, &mut line, THIS_COMPUTER_FIELD, (values.into(), admits.into()));
        line.push_span(
            theme.muted(format!("the nodes see it as {}", addresses::join(&own_addresses))),
        );
    }
    writer.line(line);
}

fn draw_rules(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let members = format!("The members may connect to ports {CLIENT_PORT} and {PEER_PORT}.");
    writer.message(theme.ok(), &members);
    if let Ok(policy) = clients::policy(cx) {
        if let Some(policy) = policy {
            let clients = addresses::join(&policy.clients);
            writer.message(theme.ok(), &format!("{clients} may connect to port {CLIENT_PORT}."));
        }
        if cx.answers.clients.form.text(ADDRESSES_FIELD).is_empty() {
            let application = clients::application(cx);
            let warning = format!("On any other machine, {application} needs a rule of your own.");
            writer.message(theme.warning(), &warning);
        }
    }
    writer.blank();

    let nodes = clients::firewalled_nodes(cx);
    let width = nodes.iter().map(|node| text::width(node.name.as_str())).max().unwrap_or_default();
    for node in nodes {
        writer.line(theme.labeled(node.name.as_str(), width + 2, node.firewall.tool.clone()));
    }
}
