//! The wizard's answers, which its pages share.

pub mod access;
pub mod certificates;
pub mod clients;
pub mod draft;
pub mod etcd;
pub mod nodes;
