/** A page that uses `@fleetmq/client/web`: the same producer and consumer as in Node, over Connect or gRPC-Web. */
import { codec, connect, JobError } from '@fleetmq/client/web';

const query = new URLSearchParams(location.search);
const protocol = query.get('protocol') === 'grpc-web' ? 'grpc-web' : 'connect';

/** Makes a topic, produces `count` records, reads all of them back; what came, in order per partition. */
async function roundTrip(topic: string, count: number): Promise<{ produced: number; values: string[] }> {
  await using mq = await connect({ url: query.get('gateway') ?? '', protocol });
  await mq.admin.topics.create(topic, { partitions: 2, replicationFactor: 1 });
  await using producer = mq.producer();
  const receipts = await producer.send(
    Array.from({ length: count }, (_, i) => ({ topic, key: `key-${i}`, value: `value ${i}` })),
  );
  const values: string[] = [];
  for await (const record of mq.consumer({ topic, from: 'earliest', until: 'end' })) {
    values.push(new TextDecoder().decode(record.valueBytes));
  }
  return { produced: receipts.length, values };
}

/** Makes a topic and reads it as a member of a group until the page ends. Resolves when the member has its partitions. */
async function join(topic: string, group: string): Promise<void> {
  const mq = await connect({ url: query.get('gateway') ?? '', protocol });
  await mq.admin.topics.create(topic, { partitions: 2, replicationFactor: 1 });
  const consumer = mq.consumer({ group, topic });
  const joined = new Promise<void>((resolve) => {
    consumer.on('rebalance', () => resolve());
  });
  void consumer.run({ eachRecord: () => undefined });
  await joined;
}

/** Loads a CSV file twice, and returns how many records each run stored. */
async function loadTwice(topic: string, text: string): Promise<number[]> {
  await using mq = await connect({ url: query.get('gateway') ?? '', protocol });
  const file = new File([text], 'file.csv');
  const load = () => mq.load(topic, file, { format: 'csv', loadId: file.name });
  return [await load(), await load()].map(({ records, earlierRecords }) => records - earlierRecords);
}

/** Adds jobs with one key, of which the first fails once, and returns the attempts in the order in which they ran. */
async function runJobs(name: string): Promise<string[]> {
  await using mq = await connect({ url: query.get('gateway') ?? '', protocol });
  await mq.admin.queues.create(name, { backoffMs: 10 });
  const queue = mq.queue(name, { value: codec.string });
  const attempts: string[] = [];
  const worker = queue.work(
    ({ value, attempt }) => {
      if (attempts.push(`${value} ${attempt}`) === 1) throw new Error('not yet');
      if (value === 'b') void worker.close();
    },
    { concurrency: 4 },
  );
  await queue.addMany(['a', 'b'].map((value) => ({ value, key: 'k' })));
  await worker.done;
  return attempts;
}

/** Each job has a waiter before the next is added, so a request per waiter would use up the browser's six connections. */
async function awaitResults(name: string, count: number): Promise<unknown[]> {
  await using mq = await connect({ url: query.get('gateway') ?? '', protocol });
  await mq.admin.queues.create(name, { attempts: 1, keepResultsMs: 600_000 });
  const queue = mq.queue(name, { value: codec.json<number>() });
  const results: Promise<unknown>[] = [];
  for (let value = 0; value < count; value++) {
    const result = queue.result(await queue.add(value), { timeoutMs: 60_000 });
    results.push(result.catch((error) => (error instanceof JobError ? error.state : String(error))));
  }
  queue.work(({ value }) => (value === 0 ? Promise.reject(new Error('zero')) : value * value), { concurrency: 8 });
  return await Promise.all(results);
}

/** Increments one counter from two tables at once, and returns its value and the changes that the first table saw. */
async function raceCounter(topic: string, rounds: number): Promise<{ count: unknown; seen: unknown[] }> {
  await using mq = await connect({ url: query.get('gateway') ?? '', protocol });
  await mq.admin.topics.create(topic, { config: { 'cleanup.policy': 'compact' } });
  const open = () => mq.table(topic, { value: codec.json<number>() });
  const [first, second] = [await open(), await open()];
  const seen: unknown[] = [];
  first.on('change', ({ value }) => seen.push(value));
  for (let round = 0; round < rounds; round++) {
    await Promise.all([first, second].map((table) => table.update('n', (count = 0) => count + 1)));
  }
  await first.sync();
  return { count: first.get('n'), seen };
}

Object.assign(window, { awaitResults, raceCounter, runJobs, roundTrip, join, loadTwice });
