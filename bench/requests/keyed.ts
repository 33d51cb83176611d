/** The cases in which callers await keyed records of 100 B. */
import { connect } from '@fleetmq/client/node';
import type { AppCase } from '../apps/app-case.ts';
import { redisWith } from '../peers/redis.ts';
import { kafkaPeer, sideBySide } from '../peers/side-by-side.ts';
import { keyedSends } from '../peers/works.ts';
import type { Measurement } from '../results.ts';
import { alternate, type Side } from '../slices.ts';
import { startBareLoop } from '../targets/bare.ts';
import type { SingleNode } from '../targets/single-node.ts';
import type { Target } from '../targets/target.ts';
import { compareKeyed, compareKeyedRates, type KeyedFigures, prepareKeyed } from './keyed-load.ts';
import { startAnother, startNode, startThreeBrokers } from './own-journal.ts';

export const keyed: AppCase<SingleNode> = {
  name: 'keyed',
  isWarm: true,
  method:
    '64 callers share one producer, and each awaits one keyed record at a time. The 500 topics have one partition each. ' +
    "Each load has its own server, whose journal checkpoints by size only, so that no load pays for another's checkpoints.",
  async prepare(context) {
    const topics = await createTopics(context.target, 500);
    const rows = [
      { title: '12 partitions', partitions: 12, target: await startAnother(startNode, context), atLeast: 0.55 },
      { title: '100 partitions', partitions: 100, target: await startAnother(startNode, context), atLeast: 0.35 },
      { title: '500 topics', topics, target: context.target, atLeast: 0.25 },
    ];
    const sides: Side<KeyedFigures>[] = [];
    for (const shape of [{ title: '1 partition', target: await startAnother(startNode, context) }, ...rows])
      sides.push(await prepareKeyed(context, { ...shape, entrance: 'gateway', callers: 64 }, 7));
    return async () => {
      const [baseline = [], ...values] = await alternate(context.scale, sides);
      return rows.flatMap(({ title, atLeast }, index) => {
        const row = { title: `64 callers on ${title} against 1 partition`, target: { atLeast } };
        return compareKeyedRates(row, values[index] ?? [], baseline);
      });
    };
  },
};

/** Creates the topics concurrently, because one at a time would take longer than the measurement. */
async function createTopics({ url }: SingleNode, length: number): Promise<string[]> {
  await using client = await connect({ url });
  const topics = Array.from({ length }, (_, index) => `topic-${index}`);
  const pending = topics.values();
  const create = async (): Promise<void> => {
    for (const topic of pending) await client.admin.topics.create(topic, { partitions: 1 });
  };
  await Promise.all(Array.from({ length: 25 }, create));
  return topics;
}

export const keyedReplicated: AppCase<Target> = {
  name: 'keyed-replicated',
  isWarm: true,
  method:
    'The same load goes through a gateway to three replicas, after 15 s of warm-up. Each side has its own cluster, ' +
    'with the same journal setting.',
  async prepare(context) {
    const prepare = (target: Target, partitions: number): Promise<Side<KeyedFigures>> => {
      const title = `${partitions} partitions`;
      return prepareKeyed(context, { title, target, entrance: 'gateway', callers: 64, replication: 3, partitions }, 15);
    };
    const second = await startAnother(startThreeBrokers, context);
    const sides = [await prepare(context.target, 100), await prepare(second, 3)] as const;
    const row = { title: '64 callers with three replicas on 100 partitions against 3', target: { atLeast: 0.6 } };
    return async () => compareKeyedRates(row, ...(await alternate(context.scale, sides)));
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
  isWarm: true,
  method:
    'One process has 100 separate clients, each of which awaits its sends to one partition. The baseline is a `node:http2` ' +
    'server with one connection and stream per client, which writes and syncs all waiting records together in one file.',
  async prepare(context) {
    const bare = context.stack.use(await startBareLoop(context.folder));
    const load = { title: '100 clients', callers: 100, clients: 100 };
    const ours = await prepareKeyed(context, { ...load, target: context.target, entrance: 'gateway' }, 12);
    const theirs = await prepareKeyed(context, { ...load, target: bare, entrance: 'direct' }, 12);
    return async () => [
      {
        title: 'Server CPU per record for 100 clients against a bare HTTP/2 server',
        ...compareKeyed('serverUs', ...(await alternate(context.scale, [ours, theirs]))),
        target: { atMost: 2.5 },
      },
    ];
  },
};

export const oneCaller: AppCase<Target> = {
  name: 'one-caller',
  method:
    'One caller awaits each send. Redis has `appendfsync always`, and uses whichever client was faster in the warm-up.',
  async prepare(context) {
    const redis = context.stack.use(await redisWith('always')(context.folder));
    const load = { title: '1 caller', callers: 1 };
    const ours = await prepareKeyed(context, { ...load, target: context.target, entrance: 'gateway' }, 8);
    const theirs = await prepareKeyed(context, { ...load, target: redis, entrance: 'direct' }, 3);
    return async () => [
      {
        title: 'One caller against Redis',
        ...compareKeyed('perSecond', ...(await alternate(context.scale, [ours, theirs]))),
        target: { atLeast: 0.6 },
      },
    ];
  },
};
