/** A worker process: `worker.ts URL QUEUE`. It kills itself for the job "poison", and hangs in the first two attempts of others. */
import { codec, connect } from '@fleetmq/client/node';

const [url, name] = process.argv.slice(2);
const client = await connect({ url });
client.queue(name, { value: codec.string }).work(
  ({ value, attempt }) => {
    if (value === 'poison') process.kill(process.pid, 'SIGKILL');
    return attempt < 3 ? new Promise(() => undefined) : undefined;
  },
  { concurrency: 10 },
);
