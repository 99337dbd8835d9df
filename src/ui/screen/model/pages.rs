//! Calls the current page with the state of its folder.

use crate::ui::screen::{cluster, frame::PageId, lab, run, wizard};

/// The pages of each folder. `Context::page` selects the current one.
#[derive(Debug, Default)]
pub struct Pages {
    pub run: run::pages::Pages,
    pub wizard: wizard::pages::Pages,
    pub cluster: cluster::pages::Pages,
    pub lab: lab::pages::Pages,
}

impl Pages {
    pub fn ids() -> impl Iterator<Item = PageId> {
        [
            run::pages::Pages::IDS,
            wizard::pages::Pages::IDS,
            cluster::pages::Pages::IDS,
            lab::pages::Pages::IDS,
        ]
        .concat()
        .into_iter()
    }
}

/// Calls a method of the current page, after putting the context and the state of the page's folder
/// in front of its arguments: `page!(model, sidebar_title())`, or `page!(mut model, on_open())`.
/// A `mut` call that returns no effects ends with the function that converts its result.
macro_rules! page {
    (mut $model:expr, $method:ident($($argument:expr),*)) => {
        page!(mut $model, $method($($argument),*), $crate::ui::screen::model::widen)
    };
    (mut $model:expr, $($call:tt)+) => { page!(@get_mut &mut *$model, $($call)+) };
    (@$get:ident $model:expr, $method:ident($($argument:expr),*), $convert:expr) => {{
        let Model { cx, pages, pacing, answers, live, lab, .. } = $model;
        if let Some(page) = pages.run.$get(cx.page) {
            $convert(page.$method(cx, pacing, $($argument),*))
        } else if let Some(page) = pages.wizard.$get(cx.page) {
            $convert(page.$method(cx, answers, $($argument),*))
        } else if let Some(page) = pages.cluster.$get(cx.page) {
            $convert(page.$method(cx, live, $($argument),*))
        } else if let Some(page) = pages.lab.$get(cx.page) {
            $convert(page.$method(cx, lab, $($argument),*))
        } else {
            unreachable!("no folder lists the page {:?}", cx.page)
        }
    }};
    ($model:expr, $($call:tt)+) => { page!(@get &*$model, $($call)+, std::convert::identity) };
}
pub(crate) use page;

#[cfg(test)]
mod tests {
    use itertools::Itertools;
    use strum::IntoEnumIterator;

    use super::*;

    #[test]
    fn every_page_is_in_exactly_one_folder() {
        assert!(Pages::ids().map(|id| id.to_string()).all_unique());
        for id in PageId::iter().filter(|id| !matches!(id, PageId::Question(_))) {
            assert!(Pages::ids().contains(&id), "{id}");
        }
    }
}
