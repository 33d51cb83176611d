/** A worker process: `prefix-worker.ts URL PREFIX`. The job "poison" kills it while any job that started with it is still running. */
import { setTimeout as sleep } from 'node:timers/promises';
import { codec, connect } from '@fleetmq/client/node';

const [url, queuePrefix] = process.argv.slice(2);
const client = await connect({ url });
client.work(
  { queuePrefix, value: codec.string },
  async ({ value }) => {
    await sleep(value === 'poison' ? 200 : 400);
    if (value === 'poison') process.kill(process.pid, 'SIGKILL');
  },
  { concurrency: 16 },
);
