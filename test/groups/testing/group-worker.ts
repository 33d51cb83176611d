/**
 * A group consumer for tests that kill it: `node group-worker.ts URL GROUP TOPIC`. It prints `PARTITION OFFSET VALUE` for each
 * record, and shuts down gracefully on SIGTERM.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { codec } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';

const [url, group, topic] = process.argv.slice(2) as [string, string, string];
const print = promisify<string, void>(process.stdout.write.bind(process.stdout));
const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());

await using client = await connect({ url });
const consumer = client.consumer({
  group,
  topic,
  from: 'earliest',
  value: codec.string,
  commitIntervalMs: 50,
  signal: stop.signal,
});
try {
  for await (const { partition, offset, value } of consumer) {
    if (offset % 10 === 0) await turn();
    // Node queues writes to a full pipe, and SIGKILL discards that queue. Requesting the next record allows this one to be
    // committed, so its line must have left the process by then.
    await print(`${partition} ${offset} ${value}\n`);
  }
} catch (error) {
  if (!stop.signal.aborted) throw error;
}
