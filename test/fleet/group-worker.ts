/**
 * A program with a group consumer, for tests that kill it: `node group-worker.ts URL GROUP TOPIC`. Writes a line for each record that it has
 * finished with; SIGTERM ends it as a program should end.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { codec } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';

const [url, group, topic] = process.argv.slice(2) as [string, string, string];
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
    process.stdout.write(`${partition} ${offset} ${value}\n`);
  }
} catch (error) {
  if (!stop.signal.aborted) throw error;
}
