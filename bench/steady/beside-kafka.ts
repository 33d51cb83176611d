/** Starts and warms up FleetMQ, Kafka and the references, each with its own client process, and measures them on a ladder of rates. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { DriverSpec } from '../client/driver.ts';
import { formatCount, formatNumber } from '../page.ts';
import { settleDisk } from '../page-cache.ts';
import { kafkaOf } from '../peers/kafka.ts';
import { totalCpuSeconds, withNodeOptions } from '../processes.ts';
import type { Rounds } from '../results.ts';
import { say } from '../say.ts';
import type { SuiteOptions } from '../suite.ts';
import type { StartTarget, Target } from '../targets/target.ts';
import { type Pass, warmUp } from '../warm-up.ts';
import { climb, type Sample, type System } from './ladder.ts';
import { roundsOf } from './rows.ts';
import { openSteadyClient } from './steady-client.ts';

export interface Setup {
  readonly startFleetmq: StartTarget;
  readonly nodes: number;
  /** By their names in `references`. */
  readonly references?: Readonly<Record<string, StartTarget>>;
  /** Records per second, in rising order. */
  readonly rates: readonly number[];
  /** Those of the rates that have long rounds, and at which every system is measured. */
  readonly requiredRates: readonly number[];
  readonly warmUpRate: number;
  readonly jvmSecondsMax: number;
}

const roundSeconds = { required: 5, other: 3 };
const warmUpSeconds = { pass: 5, fleetmq: 20, reference: 4 };

export async function besideKafka(setup: Setup, options: SuiteOptions): Promise<Rounds> {
  const { nodes, rates, requiredRates, warmUpRate, jvmSecondsMax, references = {} } = setup;
  const { folder, runs, scale, serverNodeOptions } = options;
  await using stack = new AsyncDisposableStack();
  const jvmWarmUp: Pass[] = [];
  const context = { scale, jvmSecondsMax, onJvmWarmUp: (passes: readonly Pass[]) => jvmWarmUp.push(...passes) };

  const start = async (name: string, startTarget: StartTarget): Promise<Target> => {
    say(`starting ${name}`);
    await mkdir(join(folder, name));
    return stack.use(await startTarget(join(folder, name)));
  };

  /** `entrances` has the endpoint for each system's name. */
  const prepare = async (
    target: Target,
    entrances: Readonly<Record<string, string>>,
    warmSeconds = warmUpSeconds.fleetmq,
  ): Promise<System[]> => {
    const systems: System[] = [];
    const warmUps: (() => Promise<{ perSecond: number }>)[][] = [];
    for (const [name, entrance] of Object.entries(entrances)) {
      const spec = target.entrances[entrance]?.drivers[0] as DriverSpec;
      const client = await openSteadyClient(stack, spec, `steady-${entrance}`, nodes);
      const offer = async (perSecond: number, seconds: number): Promise<Sample & { perSecond: number }> => {
        await settleDisk(folder);
        const [periodSeconds, cpuBefore] = [seconds * scale, totalCpuSeconds(target.processes)];
        await client.offer({ perSecond, periods: 1, periodSeconds });
        const { p50, p99, seconds: elapsed } = await client.nextPeriod(periodSeconds);
        const cores = (totalCpuSeconds(target.processes) - cpuBefore) / elapsed;
        return { p50, p99, cores, perSecond: (perSecond * periodSeconds) / elapsed };
      };
      warmUps.push([() => offer(warmUpRate, warmUpSeconds.pass)]);
      systems.push({
        name,
        async measure({ perSecond, isRequired }) {
          const sample = await offer(perSecond, isRequired ? roundSeconds.required : roundSeconds.other);
          const [p50, p99, cores] = [sample.p50, sample.p99, sample.cores].map(formatNumber);
          say(`  ${formatCount(perSecond)}/s, ${name}: p50 ${p50} ms, p99 ${p99} ms, ${cores} cores`);
          return sample;
        },
      });
    }
    await warmUp(context, target, warmSeconds, warmUps);
    return systems;
  };

  const kafka = await start('Kafka', kafkaOf(nodes, { onlyPlatformatic: true }));
  const theirs = await prepare(kafka, { 'Kafka, default': 'default', 'Kafka, syncing': 'fsync' });
  const versions: Record<string, string> = { Kafka: kafka.version };
  for (const [name, startTarget] of Object.entries(references)) {
    const target = await start(name, startTarget);
    theirs.push(...(await prepare(target, { [name]: 'direct' }, warmUpSeconds.reference)));
    if (target.version !== process.version) versions[name.split(',')[0] as string] = target.version;
  }
  const fleetmq = await withNodeOptions(serverNodeOptions, () => start('FleetMQ', setup.startFleetmq));
  const ours = await prepare(fleetmq, { FleetMQ: 'gateway' });
  const rungs = rates.map((perSecond) => ({ perSecond, isRequired: requiredRates.includes(perSecond) }));
  const points = await climb([...ours, ...theirs], rungs, runs);
  return { versions, jvmWarmUp, rounds: roundsOf(points) };
}
