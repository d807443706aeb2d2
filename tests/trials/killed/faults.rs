//! Faults of a cluster of five servers behind proxies. None of them may lose an acknowledged message.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use support::{
    Cluster, FaultSwitches, Hang, Implementation, MountedImage, Passage, Random, Result, damage_file, retry,
};

use crate::killed::load::{STREAMS, stream_config};

pub(crate) const SERVERS: usize = 5;
/// How long a request of the operator waits. Other faults may keep it from arriving.
const REQUEST_PATIENCE: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fault {
    /// One to all servers are killed.
    Kill,
    /// The same, and they lose what they have not synced. In a set with this fault, every kill is a power failure.
    PowerCut,
    /// One to all servers are paused.
    Pause,
    /// One or two servers are cut off: in both directions or one, from all others or all but one, silently or by resets.
    Partition,
    /// All connections between servers are slow.
    Delay,
    /// Two servers miss writes. A third is killed, and forms the majority with them while the others are paused.
    PauseAndKill,
    /// One or both of the first two servers are killed, and some of their files are damaged.
    Damage,
    /// The disks of one to all servers hang. The servers must still respond to clients and to monitoring.
    HangingDisk,
    /// The clocks of one or two servers jump back or ahead.
    WrongClock,
    StepDown,
    /// A stream changes between three and five replicas.
    Scale,
    /// A stream has three replicas, one of which moves.
    Move,
    /// A server of a healthy cluster returns with an empty disk.
    Replace,
    /// A server is removed, and joins again with an empty disk.
    Remove,
    /// The same, while one server is cut off, and it and two others are killed.
    RemoveAmidKills,
}

/// Injects faults and ends them.
pub(crate) struct Faults<'a> {
    pub(crate) cluster: &'a mut Cluster,
    /// Needed for wrong clocks.
    pub(crate) switches: Option<&'a FaultSwitches>,
    switched_on: Vec<(usize, &'static str)>,
    hangs: BTreeMap<usize, Hang>,
    /// The disks of the servers; empty without power failures and hanging disks.
    disks: &'a mut [MountedImage],
    random: Random,
    /// How long a fault lasts at most, and the time between two.
    period: Duration,
    killed: BTreeSet<usize>,
    paused: BTreeSet<usize>,
    injected: BTreeMap<Fault, u64>,
}

impl<'a> Faults<'a> {
    pub(crate) fn new(
        cluster: &'a mut Cluster,
        disks: &'a mut [MountedImage],
        random: Random,
        period: Duration,
    ) -> Self {
        Self {
            cluster,
            switches: None,
            switched_on: Vec::new(),
            hangs: BTreeMap::new(),
            disks,
            random,
            period,
            killed: BTreeSet::new(),
            paused: BTreeSet::new(),
            injected: BTreeMap::new(),
        }
    }

    /// Injects up to three different faults of a set, one after the other, and ends them together.
    pub(crate) fn play_round(&mut self, set: &[Fault]) -> Result<()> {
        self.let_time_pass();
        let mut faults = self.shuffled(set.to_vec());
        faults.truncate(1 + self.random.below(3) as usize);
        // A fault that discards a disk needs a healthy cluster.
        faults.sort_by_key(|fault| !matches!(fault, Fault::Replace | Fault::Remove));
        for fault in faults {
            *self.injected.entry(fault).or_default() += 1;
            self.inject(fault)?;
            self.let_time_pass();
        }
        self.end_faults()
    }

    /// Waits until all streams have five current replicas again. Returns how often each fault was injected.
    pub(crate) fn finish(mut self) -> Result<BTreeMap<Fault, u64>> {
        self.await_health(Some(SERVERS))?;
        Ok(self.injected)
    }

    fn inject(&mut self, fault: Fault) -> Result<()> {
        let servers = self.shuffled((0..SERVERS).collect());
        let some = &servers[..=self.random.below(SERVERS as u64) as usize];
        let stream = STREAMS[self.random.below(STREAMS.len() as u64) as usize];
        let peer = json!({"peer": Cluster::name(servers[3])});
        match fault {
            Fault::Kill | Fault::PowerCut => self.kill(some)?,
            Fault::Pause => self.pause(some)?,
            Fault::Partition => self.partition(&servers),
            Fault::Delay => {
                let delay = Passage::Delayed(Duration::from_millis(50 + self.random.below(100)));
                servers
                    .iter()
                    .for_each(|from| servers.iter().for_each(|to| self.cluster.set_passage(*from, *to, delay)));
            }
            Fault::PauseAndKill => {
                self.pause(&servers[..2])?;
                self.let_time_pass();
                self.kill(&servers[2..3])?;
                self.end_pauses()?;
                self.pause(&servers[3..])?;
                self.restart_killed()?;
            }
            Fault::Damage => {
                let victims: Vec<usize> = servers.iter().copied().filter(|server| *server < 2).collect();
                let victims = &victims[..=self.random.below(2) as usize];
                self.kill(victims)?;
                for victim in victims {
                    let files = self.shuffled(files_below(&self.cluster.server(*victim).folder().join("store")));
                    for path in files.iter().take(1 + self.random.below(4) as usize) {
                        damage_file(path, &mut self.random)?;
                    }
                }
            }
            Fault::HangingDisk => self.hang(some)?,
            Fault::WrongClock => {
                for server in some.iter().take(2) {
                    let jump = if self.random.chance(1, 2) { "clock" } else { "ahead" };
                    self.switches.expect("the set has switches").set(*server, jump, true);
                    self.switched_on.push((*server, jump));
                }
            }
            Fault::StepDown => self.request("", &format!("STREAM.LEADER.STEPDOWN.{stream}"), &Value::Null),
            Fault::Scale => {
                let replicas = if self.random.chance(1, 2) { 3 } else { SERVERS };
                self.request("", &format!("STREAM.UPDATE.{stream}"), &stream_config(stream, replicas));
            }
            Fault::Move => {
                self.request("", &format!("STREAM.UPDATE.{stream}"), &stream_config(stream, 3));
                self.let_time_pass();
                let verb = if self.random.chance(1, 2) { "REMOVE" } else { "EVACUATE" };
                self.request("", &format!("STREAM.PEER.{verb}.{stream}"), &peer);
            }
            Fault::Replace => {
                self.await_health(None)?;
                self.cluster.replace(servers[0])?;
            }
            Fault::Remove => {
                self.await_health(None)?;
                self.request("sys", "SERVER.REMOVE", &peer);
            }
            Fault::RemoveAmidKills => {
                self.await_health(None)?;
                self.separate(&servers[..1], &servers[1..], [Passage::Held; 2]);
                self.request("sys", "SERVER.REMOVE", &peer);
                self.kill(&servers[..3])?;
            }
        }
        Ok(())
    }

    fn kill(&mut self, servers: &[usize]) -> Result<()> {
        let victims: Vec<usize> = servers.iter().copied().filter(|server| self.killed.insert(*server)).collect();
        for server in &victims {
            self.paused.remove(server);
            if let Some(_hang) = self.hangs.remove(server) {
                // It ends only when its disk responds, and must not run in between.
                self.cluster.begin_pause(*server)?;
            }
            self.cluster.kill(*server)?;
        }
        victims.iter().try_for_each(|server| self.disks.get_mut(*server).map_or(Ok(()), MountedImage::cut_power))
    }

    fn hang(&mut self, servers: &[usize]) -> Result<()> {
        for server in servers {
            self.hangs.insert(*server, self.disks[*server].hang()?);
        }
        self.let_time_pass();
        for server in self.cluster.running() {
            self.cluster.client(server)?;
            for path in ["/livez", "/varz", "/metrics"] {
                assert_eq!(self.cluster.server(server).monitor(path)?.status, 200, "{path}");
            }
        }
        Ok(())
    }

    fn pause(&mut self, servers: &[usize]) -> Result<()> {
        for server in servers.iter().filter(|server| !self.killed.contains(server)) {
            self.paused.insert(*server);
            self.cluster.begin_pause(*server)?;
        }
        self.prolong_silence();
        Ok(())
    }

    fn partition(&mut self, servers: &[usize]) {
        let (minority, others) = servers.split_at(1 + self.random.below(2) as usize);
        let bridges = usize::from(self.random.chance(1, 3));
        let passages = match self.random.below(5) {
            0 => [Passage::Held, Passage::Open],
            1 => [Passage::Open, Passage::Held],
            2 => [Passage::Reset; 2],
            _ => [Passage::Held; 2],
        };
        self.separate(minority, &others[bridges..], passages);
        self.prolong_silence();
    }

    /// Lets half of the silences last so long that leaders may be replaced, unless the run is too short for that.
    fn prolong_silence(&mut self) {
        if self.period > Duration::from_secs(1) && self.random.chance(1, 2) {
            thread::sleep(Duration::from_millis(3500));
        }
    }

    fn separate(&self, some: &[usize], others: &[usize], [outward, inward]: [Passage; 2]) {
        for (one, other) in some.iter().flat_map(|one| others.iter().map(move |other| (*one, *other))) {
            self.cluster.set_passage(one, other, outward);
            self.cluster.set_passage(other, one, inward);
        }
    }

    /// Sends a request through any running server. It may be rejected, lost, or arrive much later.
    fn request(&mut self, user: &str, request: &str, body: &Value) {
        let Some(server) = self.random.pick(&self.cluster.running()).copied() else { return };
        if let Ok(mut client) = self.cluster.client_as(server, user) {
            client.set_patience(REQUEST_PATIENCE);
            drop(client.api(request, body));
        }
    }

    fn end_pauses(&mut self) -> Result<()> {
        std::mem::take(&mut self.paused).into_iter().try_for_each(|server| self.cluster.resume(server))
    }

    fn restart_killed(&mut self) -> Result<()> {
        std::mem::take(&mut self.killed).into_iter().try_for_each(|server| self.cluster.restart(server))
    }

    fn end_faults(&mut self) -> Result<()> {
        self.cluster.heal();
        self.hangs.clear();
        for (server, fault) in self.switched_on.drain(..) {
            self.switches.iter().for_each(|switches| switches.set(server, fault, false));
        }
        self.end_pauses()?;
        self.restart_killed()
    }

    /// Waits until all servers are ready and all streams have their replicas, or so many. Removed servers get an empty disk.
    fn await_health(&mut self, replicas: Option<usize>) -> Result<()> {
        let cluster = &mut *self.cluster;
        retry("a healthy cluster", || {
            for server in 0..SERVERS {
                if cluster.server(server).log().contains("our server was removed from the cluster") {
                    cluster.replace(server)?;
                }
            }
            let path = if cluster.implementation() == Implementation::NatsRs { "/readyz" } else { "/healthz" };
            for server in 0..SERVERS {
                let probe = cluster.server(server).monitor(path)?;
                if probe.status != 200 {
                    return Err(format!("{}: {}", Cluster::name(server), probe.text()).into());
                }
            }
            for stream in STREAMS {
                let info = cluster.api(&format!("STREAM.INFO.{stream}"), &Value::Null)?;
                if let Some(replicas) = replicas.filter(|replicas| info["config"]["num_replicas"] != *replicas) {
                    cluster.api(&format!("STREAM.UPDATE.{stream}"), &stream_config(stream, replicas))?;
                    return Err(format!("{stream} is being scaled").into());
                }
                // Under load, a replica that votes may lag at any moment.
                if info["config"]["num_replicas"] != Cluster::members(&info).len()
                    || !info["cluster"]["desired"].is_null()
                    || info["cluster"]["replicas"].as_array().into_iter().flatten().any(|it| it["pending"] == true)
                {
                    return Err(format!("{stream}: {}", info["cluster"]).into());
                }
            }
            Ok(())
        })
    }

    /// Lets the clients work in the present condition. No later step depends on how far they get.
    fn let_time_pass(&mut self) {
        thread::sleep(self.period / 100 * (10 + self.random.below(90) as u32));
    }

    fn shuffled<T>(&mut self, mut items: Vec<T>) -> Vec<T> {
        for last in (1..items.len()).rev() {
            items.swap(last, self.random.below(last as u64 + 1) as usize);
        }
        items
    }
}

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let paths: BTreeSet<_> = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|it| it.path()).collect();
    paths.into_iter().flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}
