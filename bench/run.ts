/**
 * Runs one case once, with a new client and an uncounted warm-up. Each phase records the CPU cost to the servers and
 * the client, and how much of the machine other processes used.
 */
import { unreachable } from '@fleetmq/shared';
import type { BenchCase, PhaseName } from './bench-case.ts';
import type { DriverSpec } from './client/driver.ts';
import { type KeyedJob, recordsToCover } from './client/keyed.ts';
import type { LatencyJob } from './client/latency.ts';
import type { CallsJob } from './client/main.ts';
import type { ThroughputJob } from './client/throughput.ts';
import { ClientProcess } from './client-process.ts';
import { type Disturbance, disturbance, type MachineTime, machineTime } from './machine.ts';
import { evict, settleDisk } from './page-cache.ts';
import { cpuSeconds, forgetPeak, peakMb, totalCpuSeconds } from './processes.ts';
import type { Target } from './targets/target.ts';

export interface PhaseFigures extends Disturbance {
  readonly perSecond: number;
  /** CPU microseconds per record or call, for all servers together and for the client. */
  readonly serverUs: number;
  readonly clientUs: number;
}

export interface RunFigures {
  readonly phases: Partial<Readonly<Record<PhaseName, PhaseFigures>>>;
  /** Each record's latency, if the case measures it. */
  readonly latenciesUs: readonly number[];
  /** The highest peak resident memory (VmHWM) of any broker. */
  readonly peakMb: number;
}

export interface RunSize {
  /** The number of records in a throughput run. */
  readonly count: number;
  /** The number of uncounted warm-up records, which may be 0. */
  readonly warmUp: number;
  /** Length of a run for latency, calls or keyed records. */
  readonly seconds: number;
}

/** The result of a phase. Its CPU time is divided by `records`. */
interface PhaseOutcome {
  readonly perSecond: number;
  readonly records: number;
}

/** The clients of a run. Only a throughput run can read with another client than it writes with. */
export interface RunDrivers {
  readonly writer: DriverSpec;
  /** Default: the writer, in the same process. */
  readonly reader?: DriverSpec;
}

interface Clients {
  readonly writer: ClientProcess;
  readonly reader: ClientProcess;
}

const keyedWarmUpSeconds = 1;

let topics = 0;

export async function runCase(
  bench: BenchCase,
  target: Target,
  drivers: RunDrivers,
  size: RunSize,
): Promise<RunFigures> {
  await using stack = new AsyncDisposableStack();
  const specs = [...new Set([drivers.writer, drivers.reader ?? drivers.writer])];
  const clients = await Promise.all(specs.map(async (spec) => stack.use(await ClientProcess.open(spec))));
  const [writer, reader = writer] = clients as [ClientProcess, ClientProcess?];
  // The other kinds warm up with their own load.
  if (['throughput', 'latency'].includes(bench.measure.kind) && size.warmUp > 0) {
    await withTopic(writer, bench, async (topic) => {
      const job = { topic, workload: bench.workload, count: size.warmUp };
      await writer.produce(job);
      await reader.consume(job);
    });
  }
  const run = new Run(bench, target, { writer, reader });
  await withTopic(writer, bench, (topic) => run.measure(topic, size));
  for (const client of clients) await client.close();
  await settleDisk(target.dataFolder);
  return run.figures();
}

async function withTopic(
  client: ClientProcess,
  bench: BenchCase,
  work: (topic: string) => Promise<void>,
): Promise<void> {
  const topic = `${bench.name}-${++topics}`;
  await client.createTopic(topic, bench.workload);
  await work(topic);
  await client.deleteTopic(topic, bench.workload);
}

class Run {
  readonly #bench: BenchCase;
  readonly #target: Target;
  readonly #writer: ClientProcess;
  readonly #reader: ClientProcess;
  readonly #phases: Partial<Record<PhaseName, PhaseFigures>> = {};
  #latenciesUs: readonly number[] = [];

  constructor(bench: BenchCase, target: Target, { writer, reader }: Clients) {
    this.#bench = bench;
    this.#target = target;
    this.#writer = writer;
    this.#reader = reader;
    for (const server of target.processes) forgetPeak(server);
  }

  figures(): RunFigures {
    const peaks = this.#target.processes.filter(({ isBroker }) => isBroker).map(peakMb);
    return { phases: this.#phases, latenciesUs: this.#latenciesUs, peakMb: Math.max(...peaks) };
  }

  async measure(topic: string, size: RunSize): Promise<void> {
    const { measure, workload } = this.#bench;
    switch (measure.kind) {
      case 'throughput':
        return await this.#throughput({ topic, workload, count: size.count }, measure.cold);
      case 'latency':
        return await this.#latency({ ...measure, topic, workload, seconds: size.seconds });
      case 'calls':
        return await this.#calls({ topic, workload, callers: measure.callers, seconds: size.seconds });
      case 'keyed':
        return await this.#keyed({ topics: [topic], workload, callers: measure.callers, clients: 1 }, size.seconds);
      default:
        return unreachable(measure);
    }
  }

  async #throughput(job: ThroughputJob, isCold: boolean): Promise<void> {
    const records = job.count;
    const rated = (seconds: number): PhaseOutcome => ({ perSecond: records / seconds, records });
    await this.#phase('produce', async () => rated(await this.#writer.produce(job)));
    await this.#phase('consume', async () => rated(await this.#reader.consume(job)));
    if (isCold && (await evict(this.#target.dataFolder))) {
      await this.#phase('cold', async () => rated(await this.#reader.consume(job)));
    }
  }

  async #latency(job: LatencyJob): Promise<void> {
    await this.#phase('latency', async () => {
      this.#latenciesUs = await this.#writer.latency(job);
      return { perSecond: job.perSecond, records: this.#latenciesUs.length };
    });
  }

  async #calls(job: CallsJob): Promise<void> {
    await this.#phase('calls', async () => {
      const { perSecond } = await this.#writer.calls(job);
      return { perSecond, records: perSecond * job.seconds };
    });
  }

  async #keyed(job: KeyedJob, seconds: number): Promise<void> {
    await this.#writer.openKeyed(job);
    await this.#writer.keyed({ seconds: keyedWarmUpSeconds, records: recordsToCover(job) });
    await this.#phase('calls', async () => {
      const burst = await this.#writer.keyed({ seconds, records: 1 });
      return { perSecond: burst.records / burst.seconds, records: burst.records };
    });
  }

  async #phase(name: PhaseName, work: () => Promise<PhaseOutcome>): Promise<void> {
    const before = this.#times();
    const { perSecond, records } = await work();
    const after = this.#times();
    const serverSeconds = after.server - before.server;
    const clientSeconds = after.client - before.client;
    this.#phases[name] = {
      perSecond,
      serverUs: (serverSeconds * 1e6) / records,
      clientUs: (clientSeconds * 1e6) / records,
      ...disturbance(before.machine, after.machine, serverSeconds + clientSeconds + after.harness - before.harness),
    };
  }

  #times(): { machine: MachineTime; server: number; client: number; harness: number } {
    return {
      machine: machineTime(),
      server: totalCpuSeconds(this.#target.processes),
      client: totalCpuSeconds([...new Set([this.#writer, this.#reader])]),
      harness: cpuSeconds(process),
    };
  }
}
