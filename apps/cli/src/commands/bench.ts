/**
 * `fleetmq bench`. It writes to a temporary topic, and deletes that topic however the run ends. It writes to an existing
 * topic only if `--topic` names it and the user confirms, and it never deletes one.
 */
import { randomBytes } from 'node:crypto';
import type { Client, CompressionName } from '@fleetmq/client';
import { isDomainError } from '@fleetmq/shared';
import type { Acks, Pair } from '../arguments/parse.ts';
import { type Latencies, type Measurement, Meter } from '../bench/meter.ts';
import { measureConsume, measureLatency, measureProduce } from '../bench/phases.ts';
import { loadValues, type ValueOptions } from '../bench/values.ts';
import type { Workload } from '../bench/writer.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { Cancelled, CommandError, describeFailure, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, printOne, table } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf, formatBytes } from '../output/words.ts';
import { withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

type Phase = 'produce' | 'consume' | 'latency';

interface BenchOptions extends DestructiveOptions, ValueOptions {
  readonly only?: readonly Phase[];
  readonly duration: number;
  readonly records?: number;
  readonly rate?: number;
  readonly callers?: number;
  readonly keys?: number;
  readonly acks?: Acks;
  readonly compression?: CompressionName;
  readonly linger?: number;
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config?: readonly Pair[];
  readonly topic?: string;
  readonly json?: boolean;
}

/** The options that only some phases use. */
const phaseOptions: readonly (readonly [names: readonly (keyof BenchOptions)[], phases: readonly Phase[]])[] = [
  [['rate'], ['latency']],
  [['callers'], ['produce']],
  [
    ['size', 'file', 'keys', 'acks', 'compression', 'linger'],
    ['produce', 'latency'],
  ],
];

/** By default a phase writes no more than this, so that a fast cluster's disks do not fill up. */
const phaseBytesMax = 1024 ** 3;
/** Frees the disks if the command is killed before it can delete its topic. */
const temporaryConfig = { 'retention.ms': '3600000' };

const whole = new Intl.NumberFormat('en-US');

const columns: Column<Measurement>[] = [
  { title: 'MEASURE', value: ({ name }) => name },
  { title: 'RECORDS', value: ({ records }) => whole.format(records), align: 'right' },
  { title: 'RECORDS/S', value: ({ recordsPerSecond }) => whole.format(recordsPerSecond), align: 'right' },
  { title: 'BYTES/S', value: ({ bytesPerSecond }) => formatBytes(bytesPerSecond), align: 'right' },
  latencyColumn('P50 MS', 'p50'),
  latencyColumn('P90', 'p90'),
  latencyColumn('P99', 'p99'),
  latencyColumn('P99.9', 'p999'),
  latencyColumn('MAX', 'max'),
];

export async function bench(terminal: Terminal, options: BenchOptions): Promise<void> {
  const { only = ['produce', 'consume', 'latency'], acks = 'all', compression = 'none', linger, keys } = options;
  checkOptions(only, options);
  const writes = only.some((phase) => phase !== 'consume');
  const action = `write benchmark records to topic ${options.topic}, where they will stay and reach its consumers`;
  if (writes && options.topic !== undefined) requireConfirmable(terminal, options, action);
  const values = await loadValues(terminal, options);
  const valueBytes = Math.round(values.reduce((sum, { length }) => sum + length, 0) / values.length);

  await withClient(terminal, options, (client) =>
    withTopic(terminal, options, client, async (topic) => {
      const { partitions } = (await client.admin.topics.describe(topic)).topic;
      const replicas = partitions[0]?.replicas.length ?? 0;
      const needsConsent = writes && options.topic !== undefined;
      if (needsConsent && !(await confirm(terminal, options, { action, plain: { topic } }))) return;
      const workload: Workload = {
        client,
        topic,
        values,
        keys,
        producer: { acks, compression, ...(linger !== undefined && { lingerMs: linger }) },
        durationMs: options.duration,
        recordsMax: options.records ?? (writes ? Math.floor(phaseBytesMax / Math.max(1, valueBytes)) : Infinity),
        timeoutMs: options.timeout,
        signal: terminal.interrupted,
      };
      const results: Measurement[] = [];
      try {
        for await (const measured of runPhases(terminal, options, only, workload)) results.push(...measured);
      } catch (error) {
        throw terminal.interrupted.aborted ? new Cancelled('interrupted before the end of the benchmark') : error;
      } finally {
        // The phases that were completed are still worth printing after a failure.
        const records = { valueBytes, keys: keys ?? null, acks, compression, lingerMs: linger ?? null };
        const plain = { topic, partitions: partitions.length, replicas, ...(writes && records), results };
        const setup = [countOf(partitions.length, 'partition'), countOf(replicas, 'replica')];
        if (writes) setup.push(`${formatBytes(valueBytes)} values`, `acks ${acks}`, `compression ${compression}`);
        const text = [setup.join(', '), '', table(results, columns)];
        if (results.length > 0) await printOne(terminal, options.output, plain, () => text);
      }
    }),
  );
}

function checkOptions(phases: readonly Phase[], options: BenchOptions): void {
  for (const [names, users] of phaseOptions) {
    const given = names.find((name) => options[name] !== undefined);
    if (given === undefined || users.some((phase) => phases.includes(phase))) continue;
    throw new UsageError(`--${given} has no effect without the ${users.join(' or ')} phase`);
  }
  if (options.json === true && options.output !== 'json') {
    throw new UsageError(`--json contradicts --output ${options.output}`);
  }
  if (options.dryRun === true && phases.every((phase) => phase === 'consume')) {
    throw new UsageError('--dry-run has no effect, because the consume phase writes nothing');
  }
  if (phases.includes('consume') && !phases.includes('produce') && options.topic === undefined) {
    throw new UsageError('the consume phase has nothing to read', 'add the produce phase, or name a --topic');
  }
  if (options.file === '-' && [options.passwordFile, options.tokenFile].includes('-')) {
    throw new UsageError('stdin cannot hold both the values and the credentials', 'give --file a path');
  }
}

/** Runs `use` with the topic that `--topic` names, or else with a temporary one. */
async function withTopic(
  terminal: Terminal,
  options: BenchOptions,
  { admin }: Client,
  use: (topic: string) => Promise<void>,
): Promise<void> {
  if (options.topic !== undefined) return await use(options.topic);
  const { partitions = 1, replicationFactor, config = [] } = options;
  const topic = `fleetmq-bench-${randomBytes(6).toString('hex')}`;
  let mayExist = false;
  let failure: unknown;
  try {
    const settings = { ...temporaryConfig, ...Object.fromEntries(config) };
    await admin.topics.create(topic, { partitions, config: settings, ...(replicationFactor && { replicationFactor }) });
    mayExist = true;
    await say(terminal, options, `created temporary topic ${topic}`);
    await use(topic);
  } catch (error) {
    mayExist ||= isDomainError(error) && error.outcomeUnknown;
    failure = error;
  }
  try {
    if (mayExist) await admin.topics.delete(topic);
    if (mayExist) await say(terminal, options, `deleted topic ${topic}`);
  } catch (error) {
    const { code, message } = describeFailure(error);
    if (code !== 'TOPIC_NOT_FOUND') {
      const details = [`  the temporary topic ${topic} was not deleted${failure === undefined ? '' : `: ${message}`}`];
      throw new CommandError({
        ...describeFailure(failure ?? error),
        details,
        advice: `fleetmq topic delete ${topic}`,
      });
    }
  }
  if (failure !== undefined) throw failure;
}

async function* runPhases(
  terminal: Terminal,
  options: BenchOptions,
  phases: readonly Phase[],
  workload: Workload,
): AsyncGenerator<readonly Measurement[]> {
  const { client, topic, durationMs, recordsMax, signal } = workload;
  const { rate = 500, callers } = options;
  async function shown<Result>(name: string, text: string, run: (meter: Meter) => Promise<Result>): Promise<Result> {
    await say(terminal, options, text);
    const progress = await startProgress(terminal, options, 1);
    const meter = new Meter(name);
    using _ = setInterval(() => {
      const { records, recordsPerSecond } = meter.result();
      const share = Math.min(1, Math.max(records === 0 ? 0 : meter.elapsedMs / durationMs, records / recordsMax));
      progress.update(share, `${whole.format(recordsPerSecond)} records/s`);
    }, 200);
    return await run(meter).finally(progress.stop);
  }

  // After the produce phase, only its records are read.
  const ends = phases.includes('produce') ? await client.admin.listOffsets(topic, 'latest', { signal }) : undefined;
  if (ends !== undefined) {
    const how = callers === undefined ? 'in bulk' : `with ${countOf(callers, 'caller')}`;
    yield [await shown('produce', `producing ${how}`, (meter) => measureProduce(workload, meter, callers))];
  }
  if (phases.includes('consume')) {
    const assignment = ends?.map(({ partition, offset }) => ({ topic, partition, from: offset }));
    const start = assignment === undefined ? ({ topic, from: 'earliest' } as const) : { assignment };
    yield [await shown('consume', 'consuming', (meter) => measureConsume(workload, meter, start))];
  }
  if (phases.includes('latency')) {
    const text = `measuring latency at ${whole.format(rate)} records/s`;
    const measured = await shown('acknowledgment', text, (meter) => measureLatency(workload, meter, rate));
    const [{ records, recordsPerSecond }] = measured as [Measurement];
    if (records < recordsMax && records < 0.9 * Math.floor((rate * durationMs) / 1000)) {
      const reached = `only ${whole.format(recordsPerSecond)} records/s were written`;
      await say(terminal, options, `warning: ${reached}, so the latencies include a growing backlog`);
    }
    yield measured;
  }
}

function latencyColumn(title: string, percentile: keyof Latencies): Column<Measurement> {
  const format = (ms: number): string => ms.toFixed(ms < 10 ? 2 : ms < 100 ? 1 : 0);
  return {
    title,
    value: ({ latencyMs }) => (latencyMs === null ? '-' : format(latencyMs[percentile])),
    align: 'right',
  };
}
