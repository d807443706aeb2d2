//! mqtt: MQTT 3.1.1 publishers and subscribers, idle sessions, and retained messages.

mod device;
mod mosquitto;

use std::net::SocketAddr;
use std::path::Path;
use std::thread;

use support::{Implementation, Launch, Process, ReservedPort, Server};

use self::device::{Device, PUBACK, PUBLISH, Session, publish};
use self::mosquitto::{CPU_MICROS, CPU_RATIO, Mosquitto};
use crate::error::BenchError;
use crate::measure::{Figures, Memory, Span};
use crate::memory::{SETTLE_AFTER, SETTLE_BEFORE};
use crate::round::{TMPFS, scaled};
use crate::scenario::{Goal, Scenario, Work};

/// Both servers sync their files every two minutes, and allow more than 1,000 consumers.
const JETSTREAM: &str =
    "jetstream { store_dir: \"@DIR@/js\", sync_interval: \"2m\", limits { default_max_consumers: -1 } }";

/// Messages that a publisher writes at once.
const BURST: u16 = 100;
const PAYLOAD_BYTES: usize = 128;
/// All retained messages together must fit into `max_pending`, because nats-server queues them at once.
const RETAINED_PAYLOAD_BYTES: usize = 256;
const BUFFER_BYTES: usize = 64 * 1024;

/// What the clients do.
#[derive(Clone, Copy, Debug)]
pub enum MqttTask {
    /// Publishers and subscribers.
    Deliver(Traffic),
    /// The same, and then with Mosquitto.
    BesideMosquitto(Traffic),
    /// Memory of connected, persistent sessions with one subscription each.
    Idle {
        sessions: u64,
        /// The QoS of the subscription; with 1, it has a consumer.
        qos: u8,
    },
    /// Time from a subscription to `#` until the first retained message.
    FirstRetained {
        /// Retained messages.
        count: u64,
    },
    /// All retained messages for a subscriber that pauses after the first one; the memory is that during the pause.
    AllRetained {
        /// Retained messages.
        count: u64,
    },
}

/// Each publisher has its own topic, and each subscriber receives all of them.
#[derive(Clone, Copy, Debug)]
pub struct Traffic {
    publishers: u64,
    subscribers: u64,
    /// 0 or 1, for both of them.
    qos: u8,
    /// Bursts of each publisher.
    bursts: u64,
    /// Messages of a burst. The next one starts when they are received and acknowledged.
    burst_messages: u16,
}

/// Returns the rows with their goals.
pub fn scenarios() -> Vec<Scenario> {
    use MqttTask::{AllRetained, BesideMosquitto, Deliver, FirstRetained, Idle};
    let cpu = Goal { cpu_ratio: Some(0.4), ..Goal::default() };
    let bytes = |most: f64| Goal { item_bytes: Some(most), ..Goal::default() };
    let mosquitto = Goal { limits: &[(CPU_RATIO, 1.0)], ..Goal::default() };
    let qos0 = Traffic { publishers: 1, subscribers: 1, qos: 0, bursts: 3000, burst_messages: BURST };
    let qos1 = Traffic { qos: 1, bursts: 600, ..qos0 };
    [
        ("mqtt.fanin100.128", Deliver(Traffic { publishers: 100, bursts: 150, ..qos0 }), cpu),
        ("mqtt.fanout100.128", Deliver(Traffic { subscribers: 100, bursts: 300, ..qos0 }), cpu),
        ("mqtt.qos1.128", Deliver(qos1), cpu),
        ("mqtt.qos1.fanin10.128", Deliver(Traffic { publishers: 10, bursts: 60, ..qos1 }), cpu),
        ("mqtt.qos1.fanout10.128", Deliver(Traffic { subscribers: 10, bursts: 150, ..qos1 }), cpu),
        ("mqtt.mosquitto.qos0", BesideMosquitto(qos0), mosquitto),
        ("mqtt.mosquitto.qos1", BesideMosquitto(qos1), mosquitto),
        (
            "mqtt.mosquitto.qos0.single",
            BesideMosquitto(Traffic { bursts: 20_000, burst_messages: 1, ..qos0 }),
            mosquitto,
        ),
        (
            "mqtt.mosquitto.qos1.single",
            BesideMosquitto(Traffic { bursts: 20_000, burst_messages: 1, ..qos1 }),
            Goal { limits: &[(CPU_RATIO, 1.3)], ..Goal::default() },
        ),
        ("mqtt.idle10000", Idle { sessions: 10_000, qos: 0 }, bytes(12.0 * 1024.0)),
        ("mqtt.idle10000.qos1", Idle { sessions: 10_000, qos: 1 }, bytes(12.0 * 1024.0)),
        ("mqtt.retained100k.first", FirstRetained { count: 100_000 }, Goal { seconds: Some(0.1), ..Goal::default() }),
        // A quarter of the payload: the server does not hold the messages in memory.
        ("mqtt.retained100k.all", AllRetained { count: 100_000 }, bytes(64.0)),
    ]
    .map(|(name, task, goal)| Scenario { name, work: Work::Mqtt(task), is_tls: false, goal })
    .into()
}

/// Starts a server and runs the task.
pub fn run(implementation: Implementation, task: MqttTask, scale: f64) -> Result<Figures, BenchError> {
    let port = ReservedPort::new()?;
    let config = format!("{JETSTREAM}\nmqtt {{ listen: \"{}\" }}", port.address());
    let mut launch = Launch::new(implementation).config(config);
    if matches!(task, MqttTask::Idle { .. }) && Path::new(TMPFS).is_dir() {
        launch = launch.parent(TMPFS);
    }
    let broker = Broker { server: launch.start()?, address: port.address() };
    match task {
        MqttTask::Deliver(traffic) => traffic.run(broker.address, broker.server.process(), scale),
        MqttTask::BesideMosquitto(traffic) => {
            let figures = traffic.run(broker.address, broker.server.process(), scale)?;
            let other = Mosquitto::start(broker.server.folder())?;
            let micros = traffic.run(other.address(), other.process(), scale)?.cpu_micros();
            Ok(Figures { named: vec![(CPU_RATIO, figures.cpu_micros() / micros), (CPU_MICROS, micros)], ..figures })
        }
        MqttTask::Idle { sessions, qos } => broker.idle(scaled(sessions, scale), qos),
        MqttTask::FirstRetained { count } => broker.first_retained(scaled(count, scale)),
        MqttTask::AllRetained { count } => broker.all_retained(scaled(count, scale)),
    }
}

impl Traffic {
    fn run(self, address: SocketAddr, broker: Process, scale: f64) -> Result<Figures, BenchError> {
        let Self { publishers, subscribers, qos, burst_messages, .. } = self;
        let bursts = scaled(self.bursts, scale);
        let connect = |id: &str| Device::open(address, id, Session::Clean, BUFFER_BYTES);
        let mut receivers = Vec::new();
        for index in 0..subscribers {
            let mut device = connect(&format!("sub{index}"))?;
            device.subscribe("bench/+", qos)?;
            receivers.push(device);
        }
        let mut senders = Vec::new();
        for index in 0..publishers {
            let message = |id| publish(&format!("bench/{index}"), (qos > 0).then_some(id), false, PAYLOAD_BYTES);
            senders
                .push((connect(&format!("pub{index}"))?, (1..=burst_messages).flat_map(message).collect::<Vec<u8>>()));
        }
        let per_burst = publishers * u64::from(burst_messages);
        let span = Span::of_processes(vec![broker])?;
        for _ in 0..bursts {
            for (device, burst) in &mut senders {
                device.send(burst)?;
            }
            for device in &mut receivers {
                device.receive(PUBLISH, per_burst)?;
            }
            for (device, _) in &mut senders {
                device.receive(PUBACK, u64::from(burst_messages) * u64::from(qos))?;
            }
        }
        span.end(bursts * per_burst * subscribers)
    }
}

/// A server with its MQTT port.
struct Broker {
    server: Server,
    address: SocketAddr,
}

impl Broker {
    fn connect(&self, id: &str) -> Result<Device, BenchError> {
        Device::open(self.address, id, Session::Clean, BUFFER_BYTES)
    }

    fn idle(&self, sessions: u64, qos: u8) -> Result<Figures, BenchError> {
        // The first connection creates the streams, which are not part of a session's memory.
        let mut devices = vec![self.connect("first")?];
        thread::sleep(SETTLE_BEFORE);
        let before_bytes = self.server.process().resident_bytes()?;
        let span = Span::begin(&self.server)?;
        for index in 0..sessions {
            let mut device = Device::open(self.address, &format!("idle{index}"), Session::Persistent, 16)?;
            device.subscribe(&format!("idle/{index}"), qos)?;
            devices.push(device);
        }
        let figures = span.end(sessions)?;
        thread::sleep(SETTLE_AFTER);
        let memory = Memory { before_bytes, after_bytes: self.server.process().resident_bytes()?, items: sessions };
        Ok(Figures { memory: Some(memory), ..figures })
    }

    /// Stores retained messages, and returns a connection without subscriptions.
    fn retain(&self, count: u64) -> Result<Device, BenchError> {
        let mut device = self.connect("pub")?;
        for first in (0..count).step_by(BURST.into()) {
            let numbers = first..count.min(first + u64::from(BURST));
            let message = |(number, id): (u64, u16)| {
                publish(&format!("state/{}/{number}", number % 100), Some(id), true, RETAINED_PAYLOAD_BYTES)
            };
            device.send(&numbers.clone().zip(1..).flat_map(message).collect::<Vec<u8>>())?;
            device.receive(PUBACK, numbers.end - first)?;
        }
        thread::sleep(SETTLE_AFTER);
        self.connect("sub")
    }

    fn first_retained(&self, count: u64) -> Result<Figures, BenchError> {
        let mut device = self.retain(count)?;
        let span = Span::begin(&self.server)?;
        device.subscribe("#", 0)?;
        device.receive(PUBLISH, 1)?;
        span.end(1)
    }

    fn all_retained(&self, count: u64) -> Result<Figures, BenchError> {
        let mut device = self.retain(count)?;
        let before_bytes = self.server.process().resident_bytes()?;
        let span = Span::begin(&self.server)?;
        device.subscribe("#", 0)?;
        device.receive(PUBLISH, 1)?;
        thread::sleep(SETTLE_AFTER);
        let memory = Memory { before_bytes, after_bytes: self.server.process().resident_bytes()?, items: count };
        device.receive(PUBLISH, count - 1)?;
        let figures = span.end(count)?;
        Ok(Figures { memory: Some(memory), wall_seconds: figures.wall_seconds - SETTLE_AFTER.as_secs_f64(), ..figures })
    }
}
