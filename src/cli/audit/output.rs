//! Writes hands to a stream, a file or a folder. Files get their final names only once they are complete, and
//! incomplete files are removed.

use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::Context;
use uuid::Uuid;

use crate::os;
use crate::os::files::{AtomicFile, PRIVATE_MODE};

pub(super) enum Output {
    /// Standard output, a pipe or a device. Writes to a stream cannot be undone.
    Stream(Box<dyn Write + Send>),
    File(AtomicFile, File),
    Folder(HandFolder),
}

impl Output {
    /// Opens a stream or a single file for writing.
    pub fn open(path: &Path, mode: u32) -> anyhow::Result<Output> {
        let name = || path.display().to_string();
        if matches!(path.to_str(), Some("-" | "/dev/stdout")) {
            return Ok(Output::Stream(Box::new(std::io::stdout())));
        }
        if os::is_stream(path) {
            return Ok(Output::Stream(Box::new(OpenOptions::new().write(true).open(path).with_context(name)?)));
        }
        let (pending, file) = AtomicFile::create(path, mode).with_context(name)?;
        Ok(Output::File(pending, file))
    }

    /// Appends `text` to the output. Returns `false` if the reader has closed the pipe.
    pub fn append(&mut self, text: &str) -> anyhow::Result<bool> {
        match self {
            Output::Stream(stream) => match stream.write_all(text.as_bytes()).and_then(|()| stream.flush()) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(false),
                written => written.context("the output cannot be written")?,
            },
            Output::File(pending, file) => {
                file.write_all(text.as_bytes()).with_context(|| pending.path().display().to_string())?;
            }
            Output::Folder(folder) => folder.append(text)?,
        }
        Ok(true)
    }

    /// Syncs the temporary files, and gives them their final names. Some file systems do not report a full disk before.
    pub fn publish(self) -> anyhow::Result<()> {
        match self {
            Output::Stream(_) => Ok(()),
            Output::File(pending, file) => {
                let name = pending.path().display().to_string();
                os::sync_file(&file).and_then(|()| pending.publish()).context(name)
            }
            Output::Folder(folder) => AtomicFile::publish_all(folder.drafts),
        }
    }
}

/// A folder that gets one `.phh` file for each hand of a `.phhs` export.
pub(super) struct HandFolder {
    path: PathBuf,
    drafts: Vec<AtomicFile>,
    /// The beginning of a hand that is split across responses.
    unfinished: String,
}

impl HandFolder {
    pub fn new(path: &Path) -> HandFolder {
        HandFolder { path: path.to_owned(), drafts: Vec::new(), unfinished: String::new() }
    }

    /// Writes the hands that `text` completes. Each begins with the line `[ID]`, and ends with its only empty line.
    fn append(&mut self, text: &str) -> anyhow::Result<()> {
        self.unfinished.push_str(text);
        let Some(last_end) = self.unfinished.rfind("\n\n") else { return Ok(()) };

        for hand in self.unfinished[..last_end].split("\n\n") {
            // The name comes from the service, so it must not become a path unchecked.
            let parts = hand.strip_prefix('[').and_then(|rest| rest.split_once("]\n"));
            let parts = parts.and_then(|(id, fields)| Some((Uuid::try_parse(id).ok()?, fields)));
            let (id, fields) = parts.context("the service has sent a hand without its ID")?;

            let path = self.path.join(format!("{id}.phh"));
            let name = || path.display().to_string();
            let (pending, mut file) = AtomicFile::create(&path, PRIVATE_MODE).with_context(name)?;
            file.write_all(format!("{fields}\n").as_bytes()).with_context(name)?;
            self.drafts.push(pending);
        }
        self.unfinished.drain(..last_end + 2);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{HandFolder, Output};

    const IDS: [&str; 2] = ["0198c0de-0000-7000-8000-000000000001", "0198c0de-0000-7000-8000-000000000002"];

    #[test]
    fn folder_gets_the_same_files_wherever_the_responses_are_split() {
        let fields = "variant = 'FR'\nactions = [\n  'p1 f',\n]\n";
        let text = IDS.map(|id| format!("[{id}]\n{fields}\n")).concat();

        for at in (0..text.len()).step_by(7).chain([text.len() / 2 - 1, text.len() / 2]) {
            let folder = tempfile::tempdir().expect("a folder");
            let mut output = Output::Folder(HandFolder::new(folder.path()));
            for part in [&text[..at], &text[at..]] {
                output.append(part).expect("written");
            }
            output.publish().expect("published");

            let files = IDS.map(|id| std::fs::read_to_string(folder.path().join(format!("{id}.phh"))).expect("a file"));
            assert_eq!(files, [fields; 2], "split at {at}");
        }
    }

    #[test]
    fn service_cannot_choose_a_path() {
        let folder = tempfile::tempdir().expect("a folder");

        let refused = HandFolder::new(&folder.path().join("out")).append("[../hand]\nvariant = 'FR'\n\n");

        assert!(refused.is_err_and(|error| error.to_string().contains("without its ID")));
    }
}
