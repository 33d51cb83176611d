/** The `availability` suite measures the delays that one fault causes an application. Every run has a new cluster. */
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Measurement } from '../results.ts';
import { quantile } from '../statistics.ts';
import type { Case, Suite } from '../suite.ts';
import { Application, type Sample } from './application.ts';
import { type Cluster, type ClusterOptions, victim } from './cluster.ts';
import { startFleetmq } from './fleetmq-cluster.ts';
import { startKafkaCluster } from './kafka-cluster.ts';
import { SlowIo } from './slow-io.ts';

type Figures = Record<string, number>;
type Start = (options: ClusterOptions) => Promise<Cluster>;

interface Scene {
  readonly cluster: Cluster;
  readonly app: Application;
  readonly io: SlowIo;
  /** The controller leader. */
  readonly leader: number;
  /** Figures that only this case has. */
  readonly extra: Figures;
}

interface Fault {
  readonly title: string;
  readonly method: string;
  /** How long records are sent after the fault. Their delivery is awaited for longer. */
  readonly seconds: number;
  readonly isQueue?: boolean;
  readonly isRelayed?: boolean;
  readonly strike: (scene: Scene) => void;
}

const delayedMs = 300;

const faults = {
  'slow-disk': {
    title: "One broker's disk takes 400 ms per write",
    method: 'A preloaded library delays each durable write.',
    seconds: 20,
    strike: ({ io }) => io.slowDisk('broker', victim),
  },
  'slow-link': {
    title: "One broker's link takes 400 ms per round trip",
    method: 'A relay delays all connections to and from the broker.',
    seconds: 30,
    isRelayed: true,
    strike: ({ io }) => io.slowLink(),
  },
  'slow-controller': {
    title: "The controller leader's disk takes 400 ms per write",
    method: 'A preloaded library delays each durable write.',
    seconds: 15,
    strike: ({ io, leader }) => io.slowDisk('controller', leader),
  },
  'broker-killed': signalCase('A broker is killed', 'SIGKILL'),
  'broker-frozen': signalCase('A broker freezes', 'SIGSTOP'),
  shutdown: signalCase('A controlled shutdown', 'SIGTERM'),
  'machine-lost': {
    title: 'A machine with a broker and the controller leader is lost',
    method: 'Both get SIGSTOP, because a lost machine closes no connections.',
    seconds: 12,
    strike({ cluster, leader }) {
      cluster.signal('controller', leader, 'SIGSTOP');
      cluster.signal('broker', victim, 'SIGSTOP');
    },
  },
  'member-killed': {
    title: 'A group member is killed',
    method: 'One of the two readers gets SIGKILL.',
    seconds: 12,
    strike: ({ app }) => app.killReader(),
  },
  'worker-killed': {
    title: 'A queue worker is killed',
    method: 'One of two workers gets SIGKILL. The delay of a job includes the 100 ms that it runs.',
    seconds: 5,
    isQueue: true,
    strike: ({ app }) => app.killReader(),
  },
} satisfies Record<string, Fault>;

function signalCase(title: string, signal: NodeJS.Signals): Fault {
  return {
    title,
    method: `The broker gets ${signal}.`,
    seconds: 8,
    strike: ({ cluster }) => cluster.signal('broker', victim, signal),
  };
}

function saturated(seconds: number): Fault {
  return {
    title: 'A healthy cluster under full load, with a busy loop for each core',
    method: 'Another client writes and reads at full speed.',
    seconds,
    strike({ app, extra }) {
      let mebibytes = 0;
      app.startClient('flood', () => (extra['Load, MiB/s'] = ++mebibytes / seconds));
      for (let core = 0; core < availableParallelism(); core++) app.startProcess([process.execPath, '-e', 'for (;;);']);
    },
  };
}

const publishedFaults = ['slow-disk', 'broker-killed', 'machine-lost'];
const ours = Object.entries(faults).map(([name, fault]) => caseOf(name, fault, startFleetmq));

export const availabilitySuite: Suite = {
  name: 'availability',
  title: 'Availability',
  about:
    'The `availability` suite measures the delay from send to first delivery during one fault. The cluster has three ' +
    'controllers, three brokers and a gateway, with default settings.',
  cases: ours.filter(({ name }) => publishedFaults.includes(name)),
  extraCases: [
    ...ours.filter(({ name }) => !publishedFaults.includes(name)),
    caseOf('saturated', saturated(120), startFleetmq),
    ...Object.entries(faults).map(([name, fault]) => caseOf(`kafka-${name}`, fault, startKafkaCluster)),
    caseOf('kafka-syncing-slow-disk', faults['slow-disk'], (options) => startKafkaCluster(options, true)),
  ],
};

function caseOf(name: string, fault: Fault, start: Start): Case {
  return {
    name,
    method: `${fault.method} Records are sent for another ${fault.seconds} s.`,
    async measure({ folder, runs }) {
      const rounds: Measurement[][] = [];
      while (rounds.length < runs) rounds.push([await runOnce(fault, start, folder)]);
      return { rounds };
    },
  };
}

async function runOnce(fault: Fault, start: Start, folder: string): Promise<Measurement> {
  const { seconds, isQueue = false, isRelayed = false } = fault;
  rmSync(folder, { recursive: true, force: true });
  const io = new SlowIo(folder);
  await using cluster = await start({ folder, io, isRelayed });
  using app = new Application(cluster, isQueue);
  const usual = await app.start();
  const counts = async (): Promise<Figures> => ({ ...(await cluster.counts?.()), 'Rebalance events': app.rebalances });
  const scene = { cluster, app, io, leader: await cluster.controllerLeader(), extra: {} };
  const before = await counts();
  const faultMs = performance.now();
  fault.strike(scene);
  await sleep(seconds * 1000);
  const extra = { ...scene.extra };
  // The fault also strikes the records that are in flight.
  const samples = await app.finish(faultMs - 1000);
  const reactions = Object.entries(await counts()).map(([name, count]) => [name, count - (before[name] ?? 0)]);
  await app.audit();
  const lastDelayedMs = samples.findLast(({ delayMs }) => delayMs > delayedMs)?.dueMs ?? faultMs;
  const last = samples.filter(({ dueMs }) => dueMs > faultMs + (seconds - 3) * 1000);
  return {
    title: fault.title,
    unit: 'ms',
    values: {
      'Median delay before': delayAt(usual, 0.5),
      'Longest delay': delayAt(samples, 1),
      [`Time until delays stay under ${delayedMs} ms`]: Math.max(0, lastDelayedMs - faultMs),
    },
    details: { 'p95 of the last 3 s, ms': delayAt(last, 0.95), ...Object.fromEntries(reactions), ...extra },
  };
}

function delayAt(samples: readonly Sample[], share: number): number {
  return quantile(
    samples.map(({ delayMs }) => delayMs),
    share,
  );
}
