/**
 * The `tables` suite measures on `fleetmq server` how fast a table loads, and how fast it updates alone and with
 * rivals.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { type Client, codec, connect } from '@fleetmq/client/node';
import type { AppCase } from './apps/app-case.ts';
import type { AppSuite } from './apps/run-cases.ts';
import type { UpdaterResult, UpdaterRun } from './client/table-updater.ts';
import { startSingleNode } from './targets/single-node.ts';

type Node = Awaited<ReturnType<typeof startSingleNode>>;

const config = { 'cleanup.policy': 'compact' };
const codecs = { key: codec.string, value: codec.json<object>() };
const racerCount = 3;

const load: AppCase<Node> = {
  name: 'load',
  method:
    'A topic has 500,000 distinct string keys with JSON values of about 100 bytes, in three partitions. ' +
    'The baseline reads it with `batches()` and the same codecs into a `Map`. Both are timed from their creation.',
  async prepare({ target, stack, scale }) {
    const client = stack.use(await connect({ url: target.url }));
    const count = Math.ceil(500_000 * scale);
    await fill(client, count);
    const rateOf = async (read: (client: Client) => Promise<number>): Promise<number> => {
      const startMs = performance.now();
      const size = await read(client);
      if (size !== count) throw new Error(`read ${size} of ${count} keys`);
      return (1_000 * count) / (performance.now() - startMs);
    };
    return async () => {
      const [baseline, value] = [await rateOf(fillMap), await rateOf(loadTable)];
      const title = 'Loading a table against a consumer that fills a Map';
      return [{ title, unit: 'records/s', value, baseline, target: { atLeast: 0.5 } }];
    };
  },
};

const update: AppCase<Node> = {
  name: 'update',
  method:
    'Each caller increments the same counter and awaits every `update()`. The first baseline awaits `producer.send()`. ' +
    'The JSON results also have the slowest update, and the share of the process that won least often.',
  async prepare({ target, stack, scale }) {
    const client = stack.use(await connect({ url: target.url }));
    await client.admin.createTopic('counters', { partitions: 1, config });
    const program = new URL('./client/table-updater.ts', import.meta.url);
    const racers = Array.from({ length: racerCount }, () => fork(program, [target.url], { execArgv: [] }));
    for (const racer of racers) stack.defer(() => void racer.kill());
    await Promise.all(racers.map(replyOf));
    const durationMs = 3_000 * scale;
    const run = (processes: number, callers: number, call: UpdaterRun['call']) =>
      race(racers.slice(0, processes), { callers, call, durationMs });
    return async () => {
      const [send, alone] = [await run(1, 1, 'send'), await run(1, 1, 'update')];
      const [racing, batched] = [await run(racerCount, 1, 'update'), await run(1, 64, 'update')];
      const cases = [
        ['One caller of update() against send()', alone, send],
        [`${racerCount} racing processes against one`, racing, alone],
        ['64 callers in one process against one', batched, alone],
      ] as const;
      return cases.map(([title, value, baseline]) => {
        const rates = { value: value.rate, baseline: baseline.rate };
        return { title, unit: 'calls/s', ...rates, details: { value, baseline } };
      });
    };
  },
};

export const tablesSuite: AppSuite<Node> = {
  name: 'tables',
  title: 'Tables',
  clusterOf: () => startSingleNode,
  cases: [load, update],
};

async function fill(client: Client, count: number): Promise<void> {
  await client.admin.createTopic('users', { partitions: 3, config });
  await using producer = client.producer(codecs);
  function* users() {
    for (let id = 0; id < count; id++) {
      const value = { id, name: `User ${id}`, email: `user-${id}@example.com`, plan: 'standard', active: true };
      yield { topic: 'users', key: `user-${id}`, value };
    }
  }
  await producer.sendBatch(users());
}

async function fillMap(client: Client): Promise<number> {
  const map = new Map<string | null, object>();
  for await (const { records } of client
    .consumer({ topic: 'users', from: 'earliest', until: 'end', ...codecs })
    .batches()) {
    for (const { key, value } of records) {
      if (value === null) map.delete(key);
      else map.set(key, value);
    }
  }
  return map.size;
}

async function loadTable(client: Client): Promise<number> {
  await using table = await client.table('users', codecs);
  return table.size;
}

async function race(racers: readonly ChildProcess[], run: UpdaterRun) {
  for (const racer of racers) racer.send(run);
  const results = (await Promise.all(racers.map(replyOf))) as UpdaterResult[];
  const calls = results.reduce((sum, each) => sum + each.calls, 0);
  return {
    rate: (1_000 * calls) / Math.max(...results.map(({ elapsedMs }) => elapsedMs)),
    slowestMs: Math.max(...results.map(({ slowestMs }) => slowestMs)),
    smallestShare: Math.min(...results.map((each) => each.calls / calls)),
  };
}

async function replyOf(racer: ChildProcess): Promise<unknown> {
  const [reply] = await once(racer, 'message', { signal: AbortSignal.timeout(120_000) });
  return reply;
}
