//! Runs the `razz-dealer` binary as a child process on 127.0.0.1. Each test stops the processes that it started.

use std::io::{BufRead, BufReader, Read};
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, LazyLock, Mutex, mpsc};
use std::thread;
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::keyfile;
use razz_dealer::internal::world::World;

pub use crate::program::program;
use crate::timeouts;
use crate::wait::{TIMEOUT, eventually_blocking};

/// How long `serve` may take to exit. This is shorter than the tests' webhook timeout, so a shutdown that waits for a
/// webhook fails the test.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_mins(1);
/// How long an external tool may run. Some tools check thousands of hands or install a server.
const TOOL_TIMEOUT: Duration = Duration::from_mins(10);

/// The exit code and output of a finished command.
pub struct RunOutput {
    pub code: Option<i32>,
    pub out: String,
    pub err: String,
}

/// Builds a `razz-dealer` command with `args`, and removes the environment variables that would configure it.
pub fn command(args: &[&str]) -> Command {
    command_for(&program(), args)
}

/// Builds a command like `command` does, but for the binary at the path `program`.
pub fn command_for(program: &str, args: &[&str]) -> Command {
    // A test that runs under qemu cannot start another ARM program directly.
    let emulator = std::env::var("RAZZ_TEST_EMULATOR").ok();
    let mut command = Command::new(emulator.as_deref().unwrap_or(program));
    if emulator.is_some() {
        command.arg(program);
    }

    for name in std::env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
        if name.starts_with("RAZZ_") || name.starts_with("OTEL_") || name.to_lowercase().ends_with("_proxy") {
            command.env_remove(name);
        }
    }
    command.env(timeouts::VARIABLE, timeouts::child_setting());
    command.args(args).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Runs `razz-dealer` with `args` and waits for it to exit.
pub fn run(args: &[&str]) -> RunOutput {
    Process::start(args).finish(TIMEOUT)
}

/// Runs `command` at a terminal, using `script` from util-linux. Returns all that it printed, which must be a success.
pub fn run_at_terminal(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    let quoted: Vec<_> = words.map(|word| format!("'{}'", word.to_string_lossy().replace('\'', r"'\''"))).collect();
    let mut script = Command::new("script");
    script.args(["--quiet", "--return", "--command", &quoted.join(" "), "/dev/null"]);
    script.env("SHELL", "/bin/sh").stdin(Stdio::null());
    for (name, value) in command.get_envs() {
        if let Some(value) = value {
            script.env(name, value);
        } else {
            script.env_remove(name);
        }
    }

    let ended = script.output_with_timeout().expect("`script` starts");
    let text = String::from_utf8(ended.stdout).expect("text");
    assert!(ended.status.success(), "{quoted:?}: {text}");
    text
}

/// A child process that is expected to exit. It is killed if it is still running when dropped.
pub struct Process(Child);

impl Process {
    pub fn start(args: &[&str]) -> Process {
        Process::spawn(command(args))
    }

    pub fn spawn(mut command: Command) -> Process {
        Process(command.spawn().expect("the command starts"))
    }

    /// Sends a signal to the process. `name` has no `SIG` prefix, as in `TERM`.
    pub fn signal(&self, name: &str) {
        signal(&self.0, name);
    }

    pub fn is_running(&mut self) -> bool {
        self.0.try_wait().expect("a process to wait for").is_none()
    }

    /// Returns the user CPU time of the process so far, in hundredths of a second.
    pub fn cpu_ticks(&self) -> u64 {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.0.id())).expect("a process");
        stat.rsplit_once(") ").and_then(|(_, fields)| fields.split(' ').nth(11)?.parse().ok()).expect("its user time")
    }

    /// Waits for the process to exit, and returns its exit code and output. Panics after `within`.
    #[track_caller]
    pub fn finish(self, within: Duration) -> RunOutput {
        let Output { status, stdout, stderr } = self.wait_with_output(within);
        let [out, err] = [stdout, stderr].map(|bytes| String::from_utf8(bytes).expect("text"));
        RunOutput { code: status.code(), out, err }
    }

    #[track_caller]
    fn wait_with_output(mut self, within: Duration) -> Output {
        // Read the pipes while waiting, because a full pipe would block the process. Output that is redirected to a
        // file has no pipe.
        let pipes = [self.0.stdout.take().map(read_all), self.0.stderr.take().map(read_all)];
        let status = wait(&mut self.0, within);
        let read = |pipe: mpsc::Receiver<_>| pipe.recv_timeout(TIMEOUT).expect("the end of the output");
        let [stdout, stderr] = pipes.map(|pipe| pipe.map_or_default(read));
        Output { status, stdout, stderr }
    }
}

impl From<Child> for Process {
    fn from(child: Child) -> Process {
        Process(child)
    }
}

pub trait OutputWithTimeout {
    /// Runs the command like [`Command::output`], but with a timeout. Always captures stdout and stderr.
    fn output_with_timeout(&mut self) -> std::io::Result<Output>;
}

impl OutputWithTimeout for Command {
    #[track_caller]
    fn output_with_timeout(&mut self) -> std::io::Result<Output> {
        Ok(Process(self.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?).wait_with_output(TOOL_TIMEOUT))
    }
}

/// Reads `pipe` to its end on another thread, and sends the bytes to the returned receiver.
fn read_all(mut pipe: impl Read + Send + 'static) -> mpsc::Receiver<Vec<u8>> {
    let (sender, all) = mpsc::channel();
    thread::spawn(move || {
        let mut bytes = Vec::new();
        pipe.read_to_end(&mut bytes).expect("output");
        sender.send(bytes)
    });
    all
}

/// Iterates over the lines of `pipe`, with a timeout for each line. After the iterator is dropped, the pipe is closed
/// when the next line arrives.
pub fn lines_with_timeout(pipe: impl Read + Send + 'static) -> impl Iterator<Item = String> {
    let (sender, lines) = mpsc::channel();
    thread::spawn(move || BufReader::new(pipe).lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
    std::iter::from_fn(move || {
        let line = lines.recv_timeout(TIMEOUT);
        assert!(line != Err(mpsc::RecvTimeoutError::Timeout), "waited {TIMEOUT:?} for a line of a process");
        line.ok()
    })
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both calls do nothing if the process has already exited and been waited for.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Waits for `child` to exit, and panics if that takes longer than `within`.
#[track_caller]
pub fn wait(child: &mut Child, within: Duration) -> ExitStatus {
    eventually_blocking(within, "the end of a process", || child.try_wait().expect("a process to wait for"))
}

/// Gives an existing SQLite file a deck key if it has none, so that `serve` starts. Many tests write their hands with a
/// key that is only in memory.
pub fn provide_deck_key(database: &Path) {
    let key = database.with_added_extension("key");
    if database.exists() && !key.exists() {
        keyfile::load_or_create(&key, &World::system()).expect("a deck key");
    }
}

/// A running `razz-dealer serve` process. Dropping this value kills the process with SIGKILL.
pub struct ServeProcess {
    child: Child,
    addr: SocketAddr,
    log: Arc<Mutex<String>>,
}

impl ServeProcess {
    /// Starts a dealer on a free port, with the SQLite file `database`.
    pub fn start(database: &Path) -> ServeProcess {
        provide_deck_key(database);
        let url = format!("sqlite:{}", database.display());
        ServeProcess::spawn(command(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"]))
    }

    /// Spawns `command`, which must log JSON, and waits until the process serves or is held.
    pub fn spawn(command: Command) -> ServeProcess {
        ServeProcess::spawn_until(command, &["serving", "held"])
    }

    /// Like [`ServeProcess::spawn`], but waits until the process logs its address with one of these messages.
    pub fn spawn_until(mut command: Command, messages: &[&str]) -> ServeProcess {
        let mut child = command.spawn().expect("serve starts");
        let log = BufReader::new(child.stderr.take().expect("piped"));
        let output = Arc::new(Mutex::new(String::new()));
        let lines = Arc::clone(&output);
        // Read the log to its end, so that the process never blocks on a full pipe.
        let reader = thread::spawn(move || {
            for line in log.lines().map_while(Result::ok) {
                lines.lock().expect("nobody panics here").extend([&line, "\n"]);
            }
        });
        // Construct the value before waiting, so that the process is killed if the wait panics.
        let mut serve = ServeProcess { child, addr: ([127, 0, 0, 1], 0).into(), log: output };
        serve.addr = eventually_blocking(TIMEOUT, "the address of serve", || {
            let has_ended = reader.is_finished();
            let log = serve.log();
            address_in_log(&log, messages).ok_or(log).inspect_err(|log| assert!(!has_ended, "serve ended: {log}"))
        });
        serve
    }

    pub const fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Returns the user and system CPU time of the process so far, in hundredths of a second. Linux only.
    pub fn cpu_ticks(&self) -> u32 {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.pid())).expect("a process");
        let user_and_system = stat.rsplit_once(") ").expect("its name").1.split(' ').skip(11).take(2);
        user_and_system.map(|ticks| ticks.parse::<u32>().expect("a number")).sum()
    }

    /// Returns a memory figure of the process in bytes, such as `VmRSS`. Linux only.
    pub fn memory_bytes(&self, name: &str) -> usize {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.pid())).expect("the process runs");
        let line = status.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':')).expect("its memory");
        line.trim().trim_end_matches(" kB").parse::<usize>().expect("a number") * 1024
    }

    /// Returns how far the resident memory rises while `work` runs, in bytes. Linux only.
    pub async fn measure_peak_growth(&self, work: impl Future<Output = ()>) -> usize {
        // This resets the peak to the present value.
        std::fs::write(format!("/proc/{}/clear_refs", self.pid()), "5").expect("the process runs");
        let before = self.memory_bytes("VmRSS");
        work.await;
        self.memory_bytes("VmHWM").saturating_sub(before)
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Returns everything that the process has logged so far.
    pub fn log(&self) -> String {
        self.log.lock().expect("nobody panics here").clone()
    }

    /// Waits until the log of the process contains `text`.
    #[track_caller]
    pub fn wait_for_log(&self, text: &str) {
        eventually_blocking(TIMEOUT, text, || self.log().contains(text).ok_or_else(|| self.log()));
    }

    pub async fn client(&self) -> Client {
        Client::connect(self.addr).await.expect("serve listens")
    }

    /// Kills the process with SIGKILL and waits for it to exit, so that another process can use the database.
    pub fn kill(mut self) {
        self.child.kill().expect("killed");
        self.child.wait().expect("gone");
    }

    /// Sends SIGTERM, waits for the process to exit, and returns its exit code.
    pub fn terminate(self) -> Option<i32> {
        self.signal("TERM");
        self.wait_for_exit()
    }

    /// Waits for the process to exit, and returns its exit code. The caller must already have triggered the shutdown.
    pub fn wait_for_exit(mut self) -> Option<i32> {
        wait(&mut self.child, SHUTDOWN_TIMEOUT).code()
    }

    /// Sends a signal to the process. `name` has no `SIG` prefix, as in `TERM`.
    pub fn signal(&self, name: &str) {
        signal(&self.child, name);
    }
}

fn signal(child: &Child, name: &str) {
    let kill_command = format!("kill -{name} {}", child.id());
    assert!(Command::new("sh").args(["-c", &kill_command]).status().expect("a shell").success(), "{kill_command}");
}

impl Drop for ServeProcess {
    fn drop(&mut self) {
        // Both calls do nothing if `kill` or `terminate` has already stopped the process.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Finds the listening address in a dealer's JSON log.
fn address_in_log(log: &str, messages: &[&str]) -> Option<SocketAddr> {
    let mut lines = log.lines().filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok());
    let line = lines.find(|line| messages.iter().any(|message| line["fields"]["message"] == *message))?;
    // The line `starting` has only the port.
    let address = line["fields"]["address"].as_str().map(str::to_owned);
    Some(address.unwrap_or_else(|| format!("127.0.0.1:{}", line["fields"]["port"])).parse().expect("an address"))
}

/// Returns a free address for a process that cannot use port 0. No other test in this run gets the same port, and the
/// port is below the ephemeral range, so it stays free until the process starts and during a restart.
pub fn free_address() -> SocketAddr {
    const PORTS: u16 = 12_000;
    // Start at a random port, so that concurrent test runs on one machine are unlikely to collide.
    static NEXT: LazyLock<AtomicU16> =
        LazyLock::new(|| (u16::from_be_bytes(World::system().random().expect("randomness")) % PORTS).into());
    let ports = (0..PORTS).map(|_| 20_000 + NEXT.fetch_add(1, Ordering::Relaxed) % PORTS);
    let mut addresses = ports.map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
    addresses.find(|address| TcpListener::bind(address).is_ok()).expect("a free port")
}
