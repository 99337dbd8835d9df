//! Calls the current page with the state of its folder.

use crate::ui::screen::{cluster, lab, run, wizard};

/// The pages of each folder. [`Context::page`](super::Context) selects the current one.
#[derive(Debug, Default)]
pub struct Pages {
    pub run: run::pages::Pages,
    pub wizard: wizard::pages::Pages,
    pub cluster: cluster::pages::Pages,
    pub lab: lab::pages::Pages,
}

/// Calls a method of the current page, after putting the context and the state of the page's folder
/// in front of its arguments: `page!(model, sidebar_title())`, or `page!(mut model, on_open())`.
/// A `mut` call that returns no effects ends with the function that converts its result.
macro_rules! page {
    (mut $model:expr, $method:ident($($argument:expr),*)) => { page!(mut $model, $method($($argument),*), $crate::ui::screen::model::widen) };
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
    use strum::VariantArray;

    use super::*;
    use crate::ui::screen::PageId;

    #[test]
    fn every_page_is_in_exactly_one_folder() {
        let Pages { run, wizard, cluster, lab } = Pages::default();
        for id in PageId::VARIANTS.iter().copied() {
            let is_listed = [
                run.get(id).is_some(),
                wizard.get(id).is_some(),
                cluster.get(id).is_some(),
                lab.get(id).is_some(),
            ];
            assert_eq!(is_listed.into_iter().filter(|is_listed| *is_listed).count(), 1, "{id:?}");
        }
    }
}
