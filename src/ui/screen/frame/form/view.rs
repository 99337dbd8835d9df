//! Draws a page's fields, options and list, with their mouse targets. `buttons` draws the buttons.

use ratatui::{
    layout::Rect,
    style::Style,
    text::{Line, Span},
};

use crate::ui::screen::{
    frame::{Context, Controls, Form, mouse::Target, page::Folder},
    kit::{
        Field, Panel, RowWriter, Theme, field,
        outline::Control,
        text::{self, cells},
    },
};

/// The cells of the pointer in front of a row.
const POINTER_WIDTH: usize = 2;

pub(crate) struct FormView<'a, Id> {
    controls: Controls<Id>,
    cx: &'a Context,
    theme: &'a Theme,
    label_width: usize,
}

impl<'a, Id: Clone + PartialEq> FormView<'a, Id> {
    pub(crate) fn new<S: Folder>(
        form: &impl Form<S, Id = Id>,
        cx: &'a Context,
        state: &S,
        theme: &'a Theme,
    ) -> Self {
        Self { controls: form.located(cx, state), cx, theme, label_width: 11 }
    }

    /// Sets the cells from the start of a label to the start of its field.
    pub(crate) fn label_width(self, label_width: usize) -> Self {
        Self { label_width, ..self }
    }

    pub(crate) fn has_focus(&self, id: &Id) -> bool {
        self.controls.index_of(id).is_some_and(|index| self.controls.outline.focus == Some(index))
    }

    /// Whether the focus is above the buttons, which makes the panel around the form active.
    pub(crate) fn is_active(&self) -> bool {
        self.controls.outline.focused().is_some_and(|control| !control.is_button())
    }

    /// Lets a click in `area` select the control, for pages that draw it themselves.
    pub(crate) fn target(&self, area: Rect, id: &Id) {
        if let Some(index) = self.controls.index_of(id) {
            self.cx.add_target(area, Target::Entry(index));
        }
    }

    /// Writes a row with the label and the field, and the field's error below it.
    pub(crate) fn field(&self, writer: &mut RowWriter<'_>, id: &Id, label: &str, field: &Field) {
        let mut line = self.label(id, label);
        line.extend(self.cell(id, field, writer.width().saturating_sub(line.width())));
        self.target(writer.next_row(), id);
        writer.line(line);
        self.error(writer, POINTER_WIDTH + self.label_width, field);
    }

    /// The field alone, exactly `width` cells wide, for a table.
    pub(crate) fn cell(&self, id: &Id, field: &Field, width: usize) -> Vec<Span<'static>> {
        field::view::render(field, self.has_focus(id), width, self.theme)
    }

    /// Writes the field's error from `column` on, if it has one.
    pub(crate) fn error(&self, writer: &mut RowWriter<'_>, column: usize, field: &Field) {
        let Some(error) = &field.error else { return };
        let indent = " ".repeat(column + 2);
        writer.put(cells(column), self.theme.error());
        writer.wrapped(&indent, &indent, error, self.theme.bad.not_bold());
    }

    /// Writes a row of options, with the current one in brackets.
    pub(crate) fn options(&self, writer: &mut RowWriter<'_>, id: &Id, label: &str) {
        let Some(entry) = self.controls.index_of(id) else { return };
        let control = self.controls.outline.controls.get(entry);
        let Some(Control::Options { labels, current }) = control else { return };
        let style = if self.has_focus(id) { self.theme.selected } else { self.theme.strong };

        self.target(writer.next_row(), id);
        let mut line = self.label(id, label);
        for (index, label) in labels.iter().enumerate() {
            let area = writer.next_cells(line.width(), text::width(label) + 2);
            self.cx.add_target(area, Target::Value { entry, index });
            if index == *current {
                line.extend(["[".into(), Span::styled(label.clone(), style), "] ".into()]);
            } else {
                line.push_span(self.theme.muted(format!(" {label}  ")));
            }
        }
        writer.line(line);
    }

    /// Draws the list in a panel of its own.
    pub(crate) fn list_panel(&self, writer: &mut RowWriter<'_>, title: &str) {
        let rows = self.controls.outline.entries().count();
        let panel = Panel::new(title).active(self.is_active());
        self.list(&mut panel.around(self.theme, writer, rows));
    }

    /// Writes the list, scrolled to its selection.
    pub(crate) fn list(&self, writer: &mut RowWriter<'_>) {
        let outline = &self.controls.outline;
        let entries: Vec<_> = outline.entries().collect();
        let width = entries.iter().map(|(_, title)| text::width(title)).max().unwrap_or_default();
        let selected = entries.iter().position(|(index, _)| Some(*index) == outline.entry);
        let visible = writer.visible(entries.len(), selected.unwrap_or_default(), 0);
        for (index, _) in entries.into_iter().take(visible.end).skip(visible.start) {
            self.entry_at(writer, index, width);
        }
    }

    /// Writes one entry, for a list with sections. Its title takes `title_width` cells.
    pub(crate) fn entry(&self, writer: &mut RowWriter<'_>, id: &Id, title_width: usize) {
        if let Some(index) = self.controls.index_of(id) {
            self.entry_at(writer, index, title_width);
        }
    }

    /// Writes one entry whose title the page has laid out, with a description in colors of its own.
    pub(crate) fn styled_entry(
        &self,
        writer: &mut RowWriter<'_>,
        id: &Id,
        title: &str,
        description: Vec<Span<'_>>,
    ) {
        let Some(index) = self.controls.index_of(id) else { return };
        let (pointer, style) = self.marker(index);
        let mut line =
            Line::from(vec![Span::styled(format!("{pointer}{title}"), style), "  ".into()]);
        line.extend(description);
        self.cx.add_target(writer.next_row(), Target::Entry(index));
        writer.line(line);
    }

    /// The pointer in front of an entry, and the style of its title.
    fn marker(&self, index: usize) -> (&'static str, Style) {
        match Some(index) {
            index if index == self.controls.outline.focus => ("▸ ", self.theme.selected),
            index if index == self.controls.outline.entry => ("▸ ", self.theme.accent),
            _ => ("  ", self.theme.plain),
        }
    }

    /// A description that does not fit moves closer to its title, or is left out.
    fn entry_at(&self, writer: &mut RowWriter<'_>, index: usize, title_width: usize) {
        let Self { controls: Controls { outline, .. }, theme, .. } = self;
        let Some(Control::Entry { title, description }) = outline.controls.get(index) else {
            return;
        };
        let (pointer, title_style) = self.marker(index);
        let description_style = if outline.entry == Some(index) { theme.plain } else { theme.dim };

        let room = writer.width().saturating_sub(POINTER_WIDTH + 2 + text::width(description));
        let padded = text::pad_to_width(title, title_width.min(room).max(text::width(title)));
        let mut line = Line::from(Span::styled(format!("{pointer}{padded}"), title_style));
        if room >= text::width(title) {
            line.push_span(Span::styled(format!("  {description}"), description_style));
        }
        self.cx.add_target(writer.next_row(), Target::Entry(index));
        writer.line(line);
    }

    fn label(&self, id: &Id, label: &str) -> Line<'static> {
        let (pointer, style) = self.theme.pointer(self.has_focus(id));
        Line::from(vec![pointer, Span::styled(text::pad_to_width(label, self.label_width), style)])
    }
}
