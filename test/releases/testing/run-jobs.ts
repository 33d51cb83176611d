import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';

/** Returns the values of the next jobs, in the order of their starts. */
export async function runJobs(client, name, count, concurrency = 1) {
  const values = [];
  await using _ = client
    .queue(name, { value: codec.string })
    .work(({ value }) => void values.push(value), { concurrency });
  await waitFor(`${count} jobs of ${name}`, () => values.length >= count);
  return values;
}
