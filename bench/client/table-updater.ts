/**
 * A process of the `tables` suite. For each message from its parent, it writes to one counter for a while and reports
 * back.
 */
import { codec, connect } from '@fleetmq/client/node';

export interface UpdaterRun {
  readonly call: 'update' | 'send';
  readonly callers: number;
  readonly durationMs: number;
}

export interface UpdaterResult {
  readonly calls: number;
  readonly elapsedMs: number;
  readonly slowestMs: number;
}

const client = await connect({ url: process.argv[2] as string });
const options = { value: codec.json<number>() };

/** The table is open only during the run, so that an idle process does not follow the others' writes. */
async function measure({ call, callers, durationMs }: UpdaterRun): Promise<UpdaterResult> {
  await using producer = client.producer(options);
  await using table = call === 'update' ? await client.table('counters', options) : undefined;
  const startMs = performance.now();
  let [calls, slowestMs] = [0, 0];
  const caller = async (): Promise<void> => {
    for (let atMs = performance.now(); atMs < startMs + durationMs; atMs = performance.now()) {
      await (table?.update('n', (count = 0) => count + 1) ?? producer.send('counters', calls, { key: 'n' }));
      calls++;
      slowestMs = Math.max(slowestMs, performance.now() - atMs);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return { calls, elapsedMs: performance.now() - startMs, slowestMs };
}

process.on('message', (run: UpdaterRun) => void measure(run).then((result) => process.send?.(result)));
process.once('disconnect', () => void client.close());
process.send?.('ready');
