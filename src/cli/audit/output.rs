//! Writes hands to a stream, a file or a folder. Files get their final names only once they are complete, and
//! incomplete files are removed.

use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::Context;

use crate::cli::files::AtomicFile;
use crate::ledger::HandId;
use crate::os;

pub(super) enum Output {
    /// Standard output, a pipe or a device. Writes to a stream cannot be undone.
    Stream(Box<dyn Write + Send>),
    File(AtomicFile, File),
    /// A folder with one `.phh` file for each hand.
    Folder {
        path: PathBuf,
        mode: u32,
        drafts: Vec<AtomicFile>,
    },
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

    /// Writes the text of a hand. Returns `false` if the reader has closed the pipe, as with `| head`.
    pub fn add_hand(&mut self, hand: HandId, text: &str) -> anyhow::Result<bool> {
        let Output::Folder { path, mode, drafts } = self else { return self.append(text) };
        let path = path.join(format!("{hand}.phh"));
        let name = || path.display().to_string();
        let (pending, mut file) = AtomicFile::create(&path, *mode).with_context(name)?;
        file.write_all(text.as_bytes()).with_context(name)?;
        drafts.push(pending);
        Ok(true)
    }

    /// Appends `text` to the stream or single file. Returns `false` if the reader has closed the pipe.
    pub fn append(&mut self, text: &str) -> anyhow::Result<bool> {
        match self {
            Output::Stream(stream) => match stream.write_all(text.as_bytes()).and_then(|()| stream.flush()) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(false),
                written => written.context("the output cannot be written")?,
            },
            Output::File(pending, file) => {
                file.write_all(text.as_bytes()).with_context(|| pending.path().display().to_string())?;
            }
            Output::Folder { .. } => {}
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
            Output::Folder { drafts, .. } => AtomicFile::publish_all(drafts),
        }
    }
}
