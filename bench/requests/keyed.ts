/** The cases in which callers await keyed records of 100 B. */
import type { AppCase, Comparison } from '../apps/app-case.ts';
import { redisWith } from '../peers/redis.ts';
import { kafkaPeer, sideBySide } from '../peers/side-by-side.ts';
import { keyedSends } from '../peers/works.ts';
import type { Measurement } from '../results.ts';
import { startBareLoop } from '../targets/bare.ts';
import type { Target } from '../targets/target.ts';
import { warmUp } from '../warm-up.ts';
import { compareRates, type MeasureKeyed, openKeyed, prepareKeyed } from './keyed-load.ts';

export const keyed: AppCase<Target> = {
  name: 'keyed',
  method:
    '64 callers share one producer, and each awaits one keyed record at a time. The 500 topics have one partition each.',
  async prepare(context) {
    const load = { target: context.target, entrance: 'gateway', callers: 64 };
    const onOnePartition = await prepareKeyed(context, { ...load, title: '1 partition' });
    const rows: { title: string; atLeast: number; measure: MeasureKeyed }[] = [];
    for (const { atLeast, ...shape } of [
      { title: '12 partitions', partitions: 12, atLeast: 0.55 },
      { title: '100 partitions', partitions: 100, atLeast: 0.35 },
      { title: '500 topics', topics: 500, atLeast: 0.25 },
    ]) {
      const title = `64 callers on ${shape.title} against 1 partition`;
      rows.push({ title, atLeast, measure: await prepareKeyed(context, { ...load, ...shape }) });
    }
    return async () => {
      const baseline = await onOnePartition();
      const comparisons: Comparison[] = [];
      for (const { title, atLeast, measure } of rows)
        comparisons.push(compareRates(title, await measure(), baseline, atLeast));
      return comparisons;
    };
  },
};

const replicatedWarmUpSeconds = 15;

export const keyedReplicated: AppCase<Target> = {
  name: 'keyed-replicated',
  isWarm: true,
  method: 'The same load goes through a gateway to three replicas, after 15 s of warm-up.',
  async prepare(context) {
    const load = { target: context.target, entrance: 'gateway', callers: 64, replication: 3 };
    const [few, many] = (await warmUp(context, context.target, replicatedWarmUpSeconds, [
      await openKeyed(context, { ...load, title: '3 partitions', partitions: 3 }),
      await openKeyed(context, { ...load, title: '100 partitions', partitions: 100 }),
    ])) as [MeasureKeyed, MeasureKeyed];
    const title = '64 callers with three replicas on 100 partitions against 3';
    return async () => [compareRates(title, await many(), await few(), 0.6)];
  },
};

/** The `peers` suite publishes these rows with its others, so that three JVMs have to warm up only once. */
export const keyedKafka: AppCase<Target, Measurement> = {
  name: 'keyed-kafka',
  isWarm: true,
  method: 'The replicated load also goes to three Kafka nodes, with `acks=all` and `min.insync.replicas=2`.',
  prepare: (context) => sideBySide(context, { replication: 3, works: [3, 100].map(keyedSends), peers: [kafkaPeer(3)] }),
};

export const manyClients: AppCase<Target> = {
  name: 'many-clients',
  method:
    'One process has 100 separate clients, each of which awaits its sends to one partition. The baseline is a `node:http2` ' +
    'server with one connection and stream per client, which writes and syncs all waiting records together in one file.',
  async prepare(context) {
    const bare = context.stack.use(await startBareLoop(context.folder));
    const load = { title: '100 clients', callers: 100, clients: 100, warmUpSeconds: 12 };
    const ours = await prepareKeyed(context, { ...load, target: context.target, entrance: 'gateway' });
    const theirs = await prepareKeyed(context, { ...load, target: bare, entrance: 'direct' });
    return async () => {
      const [value, baseline] = [await ours(), await theirs()];
      return [
        {
          title: 'Server CPU per record for 100 clients against a bare HTTP/2 server',
          unit: 'µs',
          value: value.serverUs,
          baseline: baseline.serverUs,
          target: { atMost: 2.5 },
          details: { value, baseline },
        },
      ];
    };
  },
};

export const oneCaller: AppCase<Target> = {
  name: 'one-caller',
  method:
    'One caller awaits each send. Redis has `appendfsync always`, and uses whichever client was faster in the warm-up.',
  async prepare(context) {
    const redis = context.stack.use(await redisWith('always')(context.folder));
    const load = { title: '1 caller', callers: 1 };
    const ours = await prepareKeyed(context, {
      ...load,
      target: context.target,
      entrance: 'gateway',
      warmUpSeconds: 8,
    });
    const theirs = await prepareKeyed(context, { ...load, target: redis, entrance: 'direct', warmUpSeconds: 3 });
    return async () => [compareRates('One caller against Redis', await ours(), await theirs(), 0.6)];
  },
};
