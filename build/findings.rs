//! Turns the IDs, variants and placeholders in `assets/findings` into the types that
//! `src/logic/findings/key.rs` describes. Unlike a struct for each finding, a constant lets code
//! choose a key and fill it in one place, and lets the log keep values that only decisions read.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    fs,
    path::PathBuf,
};

use toml::{Table, Value};

use crate::Result;

const FOLDER: &str = "assets/findings";
/// The messages that a reported finding shows.
const MESSAGES: [&str; 4] = ["says", "cause", "remedy", "short"];
/// `Diagnosis` fills these placeholders itself.
const AUTOMATIC: [&str; 5] = ["again", "cluster_name", "consenting", "fix", "node"];

/// Values that only decisions read, so that no message has them.
const NOT_IN_MESSAGES: [&str; 1] = ["done"];

type Names = BTreeSet<String>;

#[derive(Default)]
struct Catalog {
    ids: Names,
    placeholders: Names,
    /// The definitions of the constants, by their type and the values that they need.
    constants: BTreeMap<(&'static str, Names), String>,
}

/// The catalog's files, sorted by name.
fn paths() -> Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for file in fs::read_dir(FOLDER)? {
        paths.push(file?.path());
    }
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "toml"));
    paths.sort();
    Ok(paths)
}

/// Returns an expression with the text of each file, so that a new one needs no entry in a list.
pub(crate) fn embed_files() -> Result<String> {
    let mut code = String::new();
    for path in paths()? {
        writeln!(code, "{:?},", fs::read_to_string(path)?)?;
    }
    Ok(format!("&[{code}]"))
}

pub(crate) fn generate() -> Result<String> {
    println!("cargo::rerun-if-changed={FOLDER}");
    let mut entries = Vec::new();
    for path in paths()? {
        let parsed = parse_file(&fs::read_to_string(&path)?);
        entries.extend(parsed.map_err(|error| format!("{}: {error}", path.display()))?);
    }

    let mut catalog = Catalog::default();
    catalog.placeholders.extend(AUTOMATIC.into_iter().chain(NOT_IN_MESSAGES).map(str::to_owned));
    for mut entry in entries.clone() {
        borrow_remedies(&mut entry, &entries)?;
        catalog.add_entry(&entry)?;
    }
    catalog.code()
}

fn parse_file(text: &str) -> Result<Vec<Value>> {
    let file: Table = text.parse()?;
    Ok(file.get("finding").and_then(Value::as_array).ok_or("no [[finding]]")?.clone())
}

/// Gives each table in `value` that has `remedy_of` a copy of that remedy.
fn borrow_remedies(value: &mut Value, entries: &[Value]) -> Result<()> {
    let Some(table) = value.as_table_mut() else { return Ok(()) };
    if let Some(key) = table.get("remedy_of").and_then(Value::as_str) {
        let remedy = own_remedy(key, entries).ok_or_else(|| format!("{key} has no remedy"))?;
        table.insert("remedy".to_owned(), remedy.clone());
    }
    table.iter_mut().try_for_each(|(_, inner)| borrow_remedies(inner, entries))
}

fn own_remedy<'a>(key: &str, entries: &'a [Value]) -> Option<&'a Value> {
    let entry =
        |id| entries.iter().find(|entry| entry.get("id").and_then(Value::as_str) == Some(id));
    if let Some((id, variant)) = key.split_once('/') {
        return entry(id)?.get("variants")?.get(variant)?.get("remedy");
    }
    let entry = entry(key)?;
    [entry.get("report"), Some(entry)].into_iter().flatten().find_map(|layer| layer.get("remedy"))
}

impl Catalog {
    fn add_entry(&mut self, entry: &Value) -> Result<()> {
        let id = entry.get("id").and_then(Value::as_str).ok_or("a finding has no id")?;
        self.ids.insert(id.to_owned());
        // The general messages also have what the patterns capture.
        self.placeholders.extend(needed_values(&[Some(entry)]));

        let report = entry.get("report");
        self.add_constant("Key", id, id, needed_values(&[report, Some(entry)]))?;
        for (name, variant) in entry.get("variants").and_then(Value::as_table).into_iter().flatten()
        {
            let key = format!("{id}/{name}");
            self.add_constant(
                "Key",
                &key,
                &key,
                needed_values(&[Some(variant), report, Some(entry)]),
            )?;
            if variant.get("combines") == Some(&true.into()) {
                self.add_constant("Variant", &key, name, needed_values(&[Some(variant)]))?;
            }
        }
        Ok(())
    }

    fn add_constant(
        &mut self,
        kind: &'static str,
        key: &str,
        text: &str,
        needed: Names,
    ) -> Result<()> {
        self.placeholders.extend(needed.iter().cloned());
        let name = key.replace(['-', '/'], "_").to_uppercase();
        let code = self.constants.entry((kind, needed)).or_default();
        Ok(writeln!(code, "    pub const {name}: Self = Self({text:?}, PhantomData);")?)
    }

    fn code(&self) -> Result<String> {
        Ok([self.id_code(), self.placeholder_code()?, self.constant_code()?].concat())
    }

    fn id_code(&self) -> String {
        let ids = |line: fn(&str, &str) -> String| -> String {
            self.ids.iter().map(|id| line(id, &camel_case(id))).collect()
        };
        let variants = ids(|_, name| format!("{name},\n"));
        let all = ids(|_, name| format!("Self::{name},\n"));
        let texts = ids(|id, _| format!("{id:?},\n"));

        format!(
            "/// The ID of an entry, whatever its variant.
            #[derive(Clone, Copy, Debug, PartialEq, Eq)]
            pub enum FindingId {{ {variants} }}
            const ID_TEXTS: &[&str] = &[{texts}];
            impl FindingId {{
                const ALL: &[Self] = &[{all}];
                /// The ID as the log stores it, and as `quorate explain` takes it.
                pub const fn as_str(self) -> &'static str {{ ID_TEXTS[self as usize] }}
            }}\n"
        )
    }

    fn placeholder_code(&self) -> Result<String> {
        let mut code = String::from(
            "/// A type for each placeholder in the catalog.
            #[expect(non_camel_case_types, reason = \"spelled as in the catalog\")]
            pub mod placeholder {\n",
        );
        for name in &self.placeholders {
            writeln!(code, "pub struct {name};")?;
            writeln!(
                code,
                "impl super::Placeholder for {name} {{ const NAME: &str = {name:?}; }}"
            )?;
        }
        code.push_str("}\n");
        Ok(code)
    }

    fn constant_code(&self) -> Result<String> {
        let mut code = String::new();
        for ((kind, needed), constants) in &self.constants {
            let bounds = needed.iter().map(|name| format!("V: Has<placeholder::{name}>, "));
            writeln!(
                code,
                "impl<V> {kind}<V> where {}{{\n{constants}}}",
                bounds.collect::<String>()
            )?;
        }
        Ok(code)
    }
}

/// The placeholders that the caller has to fill. Each message comes from the first layer that has it.
fn needed_values(layers: &[Option<&Value>]) -> Names {
    let message =
        |field: &str| layers.iter().flatten().find_map(|layer| layer.get(field)?.as_str());
    let pieces = MESSAGES.into_iter().filter_map(message).flat_map(|text| text.split('{').skip(1));
    let names = pieces.filter_map(|piece| Some(piece.split_once('}')?.0));
    names.filter(|name| !AUTOMATIC.contains(name)).map(str::to_owned).collect()
}

fn camel_case(id: &str) -> String {
    let capitalize = |word: &str| {
        let mut letters = word.chars();
        letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
    };
    id.split('-').map(capitalize).collect::<Vec<String>>().concat()
}
