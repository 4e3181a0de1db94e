//! Load tests that play many tables concurrently against running services, and measure their performance.

mod connections;
mod cpu;
mod driver;
mod echo;
mod journal;
mod report;
mod watchers;

use std::mem;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use connections::Connections;
use cpu::CpuTime;
pub(crate) use driver::is_load_player;
use driver::{Driver, SharedState, StopCondition};
use echo::EchoService;
pub use report::Report;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::task::JoinSet;
pub use watchers::{WatchPlan, WatchReport, Watchers};

use crate::client::Address;
use crate::store::Store;
use crate::world::World;

/// How many callers share each connection to a service. Extra connections mean more work for client and server: with 64
/// callers, the load test and the echo test are both fastest over a single connection.
const CALLERS_PER_CONNECTION: u32 = 64;

/// The configuration of a load test.
#[derive(Clone)]
pub struct Plan {
    /// The addresses of the services. Each call goes to one of them, chosen at random.
    pub addresses: Vec<Address>,
    /// The number of tables. Each table has six players, and one caller who plays for all six.
    pub tables: u32,
    /// Whether the tables have a time limit for acting. The simulated players always act in time.
    pub timed: bool,
    /// The target number of actions per second, over all tables. `None` means that each caller acts as fast as it can.
    pub rate: Option<u32>,
    /// How long to play.
    pub length: Length,
    /// The seed for the random choices: the players' actions and pauses, and the service for each call.
    pub seed: u64,
    /// How many seconds to play before the measurement begins. The default is 1 if `length` is given in seconds, and 0
    /// if `length` is given in hands.
    pub warm_up: Option<u32>,
    /// The file to which each acknowledged command is appended.
    pub journal: Option<PathBuf>,
    /// Whether to also measure a no-op service, with the same number of callers and responses of the same size.
    pub echo: bool,
    /// If set, the test also measures a service that does nothing but commit one record per call to this store.
    pub scratch: Option<Arc<dyn Store>>,
}

/// How long to play.
#[derive(Clone, Copy, Debug)]
pub enum Length {
    /// For this many seconds. The last hands may stay unfinished.
    Seconds(u32),
    /// Until each table has finished this many hands.
    Hands(u64),
}

impl Length {
    const fn default_warm_up_seconds(self) -> u32 {
        match self {
            Length::Seconds(_) => 1,
            Length::Hands(_) => 0,
        }
    }

    /// Returns the duration of one measurement of an echo service.
    fn echo_micros(self) -> i64 {
        match self {
            Length::Seconds(seconds) => i64::from(seconds) * SECOND / 4,
            Length::Hands(_) => SECOND / 4,
        }
    }
}

const SECOND: i64 = 1_000_000;
/// How long to wait for a service's threads to shut down.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of hands that are played to collect typical responses, which the echo services then imitate.
const SAMPLE_HANDS: u64 = 3;

/// The runtime threads of a service that runs in this process. The report shows their CPU time.
pub struct ServiceThreads {
    handle: Handle,
    runtime: Option<Runtime>,
}

impl ServiceThreads {
    /// Starts the threads.
    ///
    /// # Errors
    /// If the operating system cannot create the runtime.
    pub fn start() -> std::io::Result<ServiceThreads> {
        let runtime = Builder::new_multi_thread().thread_name(cpu::SERVICE_THREADS).enable_all().build()?;
        Ok(ServiceThreads { handle: runtime.handle().clone(), runtime: Some(runtime) })
    }

    /// Runs `work` on the service's threads, and waits for its result.
    ///
    /// # Errors
    /// If `work` fails or panics.
    pub async fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = anyhow::Result<T>> + Send + 'static,
    ) -> anyhow::Result<T> {
        self.handle.spawn(work).await?
    }
}

impl Drop for ServiceThreads {
    /// Waits up to `SHUTDOWN_TIMEOUT` for the runtime's tasks to be dropped, so that a service that is still starting
    /// removes its temporary files. Tokio does not let async code wait for a runtime's shutdown directly, so this waits
    /// for a thread that shuts it down.
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            // The join fails only after a panic, which has already been reported.
            let _ = std::thread::spawn(move || runtime.shutdown_timeout(SHUTDOWN_TIMEOUT)).join();
        }
    }
}

/// The simulated players of all tables. They play only during a measurement and its warm-up.
pub struct Players {
    plan: Plan,
    run: Arc<SharedState>,
    tables: Vec<Driver>,
}

impl Players {
    /// Creates the tables and seats the players.
    ///
    /// # Errors
    /// If the services do not respond for a minute.
    pub async fn seat(plan: Plan, clock: World) -> anyhow::Result<Players> {
        let run = Arc::new(SharedState::new(clock, &plan)?);
        let connections = (0..).zip(Connections::for_callers(plan.tables, &plan.addresses, plan.seed, &run.clock));
        let tables = connections.map(|(number, connections)| Driver::new(&run, number, plan.seed, connections));
        let tables = run_drivers(tables.collect(), StopCondition::Seated).await?;
        Ok(Players { plan, run, tables })
    }

    /// Plays and measures one run. Each table continues where the previous run stopped.
    ///
    /// # Errors
    /// If the services do not respond for a minute.
    pub async fn measure(&mut self) -> anyhow::Result<Report> {
        let plan = &self.plan;
        let run = &self.run;
        let mut tables = mem::take(&mut self.tables);
        let clock = &run.clock;

        let mut echoes = start_echo_services(plan, &mut tables, clock).await?;
        let warm_up_seconds = i64::from(plan.warm_up.unwrap_or(plan.length.default_warm_up_seconds()));
        if warm_up_seconds > 0 {
            tables = run_drivers(tables, StopCondition::Time(clock.now() + warm_up_seconds * SECOND)).await?;
        }

        // Each echo service is measured both before and after the run, and adds up the two measurements.
        for echo in &mut echoes {
            echo.measure(plan.tables, plan.length.echo_micros()).await?;
        }

        run.metrics.start_measurement();
        let start = clock.now();
        let cpu_before = CpuTime::now();
        let goal = match plan.length {
            Length::Seconds(seconds) => StopCondition::Time(start + i64::from(seconds) * SECOND),
            Length::Hands(hands) => StopCondition::Hands(hands),
        };
        self.tables = run_drivers(tables, goal).await?;
        let measured = clock.now() - start;
        let cpu = CpuTime::now().zip(cpu_before).map(|(after, before)| after.since(before));
        let metrics = run.metrics.snapshot();

        let mut echo_results = Vec::new();
        for mut echo in echoes {
            echo.measure(plan.tables, plan.length.echo_micros()).await?;
            echo_results.push(echo.stop().await?);
        }

        Ok(Report { tables: plan.tables, start, micros: measured, metrics, cpu, echoes: echo_results })
    }
}

/// Runs all drivers concurrently until they reach `goal`.
async fn run_drivers(drivers: Vec<Driver>, goal: StopCondition) -> anyhow::Result<Vec<Driver>> {
    let mut tasks = JoinSet::new();
    for driver in drivers {
        tasks.spawn(driver.play_until(goal));
    }
    let mut drivers = Vec::new();
    // Return at the first error. That drops the other tasks, and so ends the run.
    while let Some(ended) = tasks.join_next().await {
        drivers.push(ended??);
    }
    drivers.sort_by_key(|driver| driver.number);
    Ok(drivers)
}

/// Starts the echo services that the plan asks for, after playing a few hands to sample responses for them.
async fn start_echo_services(plan: &Plan, tables: &mut Vec<Driver>, clock: &World) -> anyhow::Result<Vec<EchoService>> {
    let mut echoes = Vec::new();
    if plan.echo || plan.scratch.is_some() {
        let responses = sample_responses(tables).await?;
        if plan.echo {
            echoes.push(EchoService::start(responses.clone(), None, clock.clone()).await?);
        }
        if let Some(scratch) = &plan.scratch {
            echoes.push(EchoService::start(responses, Some(Arc::clone(scratch)), clock.clone()).await?);
        }
    }
    Ok(echoes)
}

/// Plays a few hands at one table, and returns the responses to its `Act` calls.
async fn sample_responses(tables: &mut Vec<Driver>) -> anyhow::Result<Vec<crate::pb::Hand>> {
    let mut driver = tables.remove(0);
    driver.responses = Some(Vec::new());
    let mut driver = driver.play_until(StopCondition::Hands(SAMPLE_HANDS)).await?;
    let responses = driver.responses.take().unwrap_or_default();
    tables.insert(0, driver);
    anyhow::ensure!(!responses.is_empty(), "cannot sample responses for the echo service: no Act call succeeded");
    Ok(responses)
}
