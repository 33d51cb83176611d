/**
 * A program for `table-counters.test.ts`: `node counter.ts CONNECT_OPTIONS` increments shared counters until it gets a
 * message. It sends its parent the key and new value of every increment, and exits with an error if one fails.
 */
import { codec, connect } from '@fleetmq/client/node';

await using client = await connect({ ...JSON.parse(process.argv[2] as string), timeoutMs: 60_000 });
const table = await client.table('counters', { value: codec.json<number>() });
let isStopping = false;
process.once('message', () => {
  isStopping = true;
});
await Promise.all(
  ['a', 'b', 'c', 'd'].map(async (key) => {
    while (!isStopping) process.send?.([key, await table.update(key, (count = 0) => count + 1)]);
  }),
);
