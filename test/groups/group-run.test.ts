/** Members of groups at work on a whole fleet: work that fails, topics that come and go, brokers and processes that die. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { after, describe, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { codec, NonRetriableError } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { seededRandom } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { partitions, startGroupFleet } from './testing/group-fleet.ts';

const { fleet, make, fill, member } = await startGroupFleet('3s');
after(() => fleet[Symbol.asyncDispose]());
const workerFile = fileURLToPath(new URL('./testing/group-worker.ts', import.meta.url));

const readAll = (topic, options = {}) =>
  Array.fromAsync(fleet.client.consumer({ topic, from: 'earliest', until: 'end', ...options }));
const headersOf = ({ headers }) =>
  Object.fromEntries(headers.map(({ key, value }) => [key, codec.string.decode(value)]));

describe('dead letters', () => {
  /** Sends the records to a new topic, fails each of them, and returns the dead letters. */
  async function deadLettersOf(topic, records, config = {}, eachRecord = () => assert.fail('x'.repeat(2000))) {
    const deadLetterTopic = `${topic}-dead`;
    await fleet.client.admin.topics.create(topic, { partitions: 1 });
    await fleet.client.admin.topics.create(deadLetterTopic, { partitions: 1, config });
    await using producer = fleet.client.producer();
    await producer.send(records.map((record) => ({ topic, ...record })));
    await member(topic, { until: 'end', value: codec.json() }).run({ eachRecord, deadLetterTopic, byKey: false });
    return await readAll(deadLetterTopic);
  }

  test('an old record with an emoji and stale headers gets a current timestamp and one set of headers', async () => {
    const startedAtMs = Date.now();
    const headers = { own: '1', 'dead-letter.topic': 'stale', 'dead-letter.part': '1/2' };
    const config = { 'message.timestamp.before.max.ms': '60000' };
    const records = [{ value: '👍 thanks', timestamp: startedAtMs - 3_600_000, headers }];
    const [letter] = await deadLettersOf('emoji', records, config, ({ value }) => value);
    assert.equal(codec.string.decode(letter.value), '👍 thanks');
    assert.ok(letter.timestampMs >= startedAtMs);
    const { 'dead-letter.error': error, ...rest } = headersOf(letter);
    assert.match(error, /^SyntaxError/);
    assert.equal(letter.headers.length, 6);
    assert.deepEqual(rest, {
      own: '1',
      'dead-letter.topic': 'emoji',
      'dead-letter.partition': '0',
      'dead-letter.offset': '0',
      'dead-letter.timestamp': String(startedAtMs - 3_600_000),
    });
  });

  for (const limit of [1024, 16_384]) {
    test(`a value of any size is kept in full by a topic with a limit of ${limit} bytes`, async () => {
      const random = seededRandom(3);
      const records = [
        { value: new Uint8Array(40_000) },
        { value: random.bytes(limit - 400) },
        { value: random.bytes(40_000), key: 'k' },
        { value: random.bytes(10), key: random.bytes(20_000), headers: { large: random.bytes(20_000) } },
        { value: random.bytes(10), headers: Array.from({ length: 1000 }, () => ['h', '']) },
      ];
      const letters = await deadLettersOf(`sizes-${limit}`, records, { 'max.message.bytes': limit });
      const byOffset = Map.groupBy(letters, (letter) => Number(headersOf(letter)['dead-letter.offset']));
      for (const [offset, { value }] of records.entries()) {
        assert.deepEqual(Buffer.concat(byOffset.get(offset).map((part) => part.value)), Buffer.from(value));
      }
      const firsts = records.map((_, offset) => headersOf(byOffset.get(offset)[0]));
      assert.deepEqual(
        firsts.map((headers) => headers['dead-letter.part']),
        [undefined, undefined, `1/${byOffset.get(2).length}`, undefined, undefined],
      );
      assert.deepEqual(
        firsts.map((headers) => headers['dead-letter.omitted']),
        [undefined, undefined, undefined, 'key,headers', 'headers'],
      );
    });
  }

  test('a missing topic causes a warning, a retry sees the original, and NonRetriableError ends retries', async (t) => {
    await fleet.client.admin.topics.create('judged', { partitions: 1 });
    await using producer = fleet.client.producer();
    await producer.send('judged', '{"n":0}');
    const warn = t.mock.method(console, 'warn', () => undefined);
    const failures = [];
    const run = () =>
      member('judged', { until: 'end', value: codec.json() }).run({
        eachRecord: ({ value }, { attempt }) => {
          throw new (attempt === 1 ? Error : NonRetriableError)(`n is ${++value.n}`);
        },
        retry: { attempts: 5, baseMs: 1 },
        deadLetterTopic: 'judged-dead',
        onFailure: ({ record, error, attempt, outcome }) =>
          failures.push([record.offset, String(error), attempt, outcome]),
      });
    await assert.rejects(run(), { code: 'TOPIC_NOT_FOUND', message: /dead-letter topic judged-dead/ });
    assert.equal(failures.splice(0).at(-1).at(-1), 'fail');
    await fleet.client.admin.topics.create('judged-dead');
    await run();
    assert.equal(warn.mock.callCount(), 1);
    assert.match(warn.mock.calls[0].arguments[0], /cannot use the dead-letter topic judged-dead/);
    assert.deepEqual(failures, [
      [0, 'Error: n is 1', 1, 'retry'],
      [0, 'NonRetriableError: n is 1', 2, 'dead-letter'],
    ]);
  });
});

describe("a group consumer's run()", () => {
  test('a failed record is retried and then dead-lettered, and blocks only its own key', async () => {
    await make('failing');
    await fleet.client.admin.topics.create('dead', { partitions: 1 });
    await fill('failing', 0, 50);
    const attempts = new Map<string, number>();
    await member('failing', { until: 'end' }).run({
      eachRecord: ({ value }) => {
        attempts.set(value as string, (attempts.get(value as string) ?? 0) + 1);
        if (value === '13') throw new Error('unlucky');
      },
      concurrency: 4,
      retry: { attempts: 3, baseMs: 1 },
      deadLetterTopic: 'dead',
    });
    assert.equal(attempts.size, 50);
    assert.equal(attempts.get('13'), 3);
    for await (const record of fleet.client.consumer({ topic: 'dead', from: 'earliest', until: 'end' })) {
      const headers = Object.fromEntries(
        record.headers.map(({ key, value }) => [key, new TextDecoder().decode(value)]),
      );
      assert.equal(new TextDecoder().decode(record.valueBytes), '13');
      assert.equal(headers['dead-letter.error'], 'Error: unlucky');
      assert.equal(headers['dead-letter.topic'], 'failing');
    }
    for await (const _ of member('failing', { until: 'end' })) assert.fail('everything is committed');

    await fill('failing', 50, 54);
    const failing = member('failing', { until: 'end' }).run({
      eachRecord: () => Promise.reject(new Error('always')),
    });
    await assert.rejects(failing, /always/);
  });

  test('a failure ends run(), even if no record follows', async () => {
    await make('last');
    await fill('last', 0, 1);
    const failing = member('last').run({ eachRecord: () => Promise.reject(new Error('always')) });
    await assert.rejects(failing, /always/);
    for await (const { value } of member('last', { until: 'end' })) assert.equal(value, '0', 'it comes again');
  });

  test('closing the consumer from a handler ends run() with that record, which counts as processed', async () => {
    await make('closed');
    await fill('closed', 0, 20);
    const seen: string[] = [];
    for (let runs = 0; runs < 2; runs++) {
      const consumer = member('closed', { closeTimeoutMs: 600_000 });
      await consumer.run({
        eachRecord: async ({ value }) => {
          void consumer.close();
          await setImmediate();
          seen.push(value as string);
        },
      });
    }
    assert.deepEqual([seen.length, new Set(seen).size], [2, 2]);
  });

  test('a handler that outlasts the rebalance timeout loses its partition, and no member is evicted', async () => {
    await make('slow');
    await fill('slow', 0, 2 * partitions);
    await using first = member('slow', { rebalanceTimeoutMs: 1000 });
    await using second = member('slow', { rebalanceTimeoutMs: 1000 });
    const work = Promise.withResolvers<void>();
    const signals: AbortSignal[] = [];
    const finished = new Set<string | null>();
    const stale: unknown[] = [];
    first.on('stale', ({ lost, error }) => void stale.push([lost.length, error.code]));
    const eachRecord = async ({ value }, { signal }) => {
      signals.push(signal);
      await work.promise;
      finished.add(value);
    };
    const runs = [first.run({ eachRecord, concurrency: partitions, byKey: false })];
    await waitFor('every partition is busy', () => signals.length === partitions);
    const memberId = first.member?.memberId;
    runs.push(second.run({ eachRecord }));
    await waitFor('the second member has its share', () => second.assignment.length === 2);
    assert.deepEqual([first.member?.memberId, first.assignment.length], [memberId, 2]);
    assert.deepEqual([stale, signals.filter(({ aborted }) => aborted).length], [[[2, 'TIMEOUT']], 2]);
    work.resolve();
    await waitFor('every record is processed', () => finished.size === 2 * partitions);
    await Promise.all([first.close(), second.close(), ...runs]);
    for await (const _ of member('slow', { until: 'end' })) assert.fail('everything is committed');
  });

  test('with `each`, run() commits a record before it delivers the next one', async () => {
    await make('one-by-one');
    await fill('one-by-one', 0, 12);
    const finished: number[] = [];
    const committed = async (): Promise<number> => {
      const { lags } = await fleet.client.admin.groups.describe('of-one-by-one');
      return lags.reduce((sum, { committedOffset }) => sum + Number(committedOffset), 0);
    };
    const consumer = member('one-by-one', { until: 'end', commit: 'each', commitIntervalMs: 60_000 });
    await consumer.run({ eachRecord: async () => void finished.push(await committed()) });
    assert.deepEqual(finished, [...finished.keys()]);
  });

  test('a pattern covers all matching topics, and one that is created later is read from the beginning', async () => {
    await make('matched-a');
    await fill('matched-a', 0, 8);
    const consumer = fleet.client.consumer({
      group: 'matching',
      topics: /^MATCHED-/i,
      from: 'latest',
      value: codec.string,
    });
    await consumer.start();
    await make('matched-b');
    await make('not-matched-c');
    await fill('matched-b', 0, 8);
    const seen: string[] = [];
    for await (const { topic, value } of consumer) {
      seen.push(`${topic} ${value}`);
      if (seen.length === 8) break;
    }
    const wanted = Array.from({ length: 8 }, (_, value) => `matched-b ${value}`);
    assert.deepEqual(seen.toSorted(), wanted, 'what the first had before is not wanted: from is latest');
    const backwards = fleet.client.consumer({ group: 'matching', topics: /(a)\1/ });
    await assert.rejects(backwards.start(), { code: 'INVALID_REQUEST', message: /topic_pattern/ });
    await backwards.close();
  });

  for (const way of ['a gateway', 'the brokers'] as const) {
    test(`through ${way}: the consumer survives a topic's deletion, and reads the re-created topic from the beginning`, async () => {
      const [passing, staying] = [`passing-by-${way.slice(-7)}`, `staying-by-${way.slice(-7)}`];
      await Promise.all([make(passing), make(staying)]);
      await Promise.all([fill(passing, 0, 400), fill(staying, 0, 8)]);
      await using client = await connect(way === 'a gateway' ? { url: fleet.url } : { brokers: fleet.brokers });
      const options = { group: `of-${passing}`, topics: [passing, staying], value: codec.string };
      await using consumer = client.consumer({ ...options, from: 'earliest', commitIntervalMs: 50 });
      const seen = new Set<string>();
      const reading = consumer.run({ eachRecord: ({ topic, value }) => seen.add(`${topic} ${value}`) });
      reading.catch(() => undefined); // What it says comes below.
      await waitFor('both are read', () => seen.size === 408);

      const { admin } = fleet.client;
      await admin.topics.delete(passing);
      await make(passing);
      await fill(passing, 1000, 2000);
      await waitFor('the new one is read', () => seen.size === 1408);

      await admin.topics.delete(passing);
      await waitFor('it is not assigned any more', () => consumer.assignment.length === partitions);
      await fill(staying, 8, 16);
      await waitFor('the other is read on', () => seen.size === 1416);
      await consumer.close();
      await reading;
    });
  }

  test('a consumer that connects directly to brokers survives a crash of the group coordinator', async () => {
    await make('direct');
    await using client = await connect({ brokers: fleet.brokers });
    await fill('direct', 0, 100);
    const consumer = client.consumer({
      group: 'of-direct',
      topic: 'direct',
      from: 'earliest',
      commit: 'each',
      value: codec.string,
    });
    const seen = new Set<string | null>();
    for await (const { records } of consumer.batches()) {
      const hasBegun = seen.size > 0;
      for (const { value } of records) seen.add(value);
      if (!hasBegun) {
        const coordinator = await fleet.waitForLeader('__groups', 0);
        await fleet.broker(coordinator).kill();
        await fill('direct', 100, 200);
        await fleet.broker(coordinator).start();
      }
      if (seen.size === 200) break;
    }
    assert.equal(seen.size, 200);
  });

  test('every record is processed while processes start, stop and are killed', async () => {
    await make('shared');
    const seen = new Set<number>();
    const workers: ChildProcess[] = [];
    const startWorker = (): ChildProcess => {
      const worker = spawn(process.execPath, [workerFile, fleet.url, 'workers', 'shared'], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      workers.push(worker);
      createInterface({ input: worker.stdout as NodeJS.ReadableStream }).on('line', (line) => {
        seen.add(Number(line.split(' ')[2]));
      });
      return worker;
    };
    const describeGroup = () => fleet.client.admin.groups.describe('workers');
    try {
      const first = startWorker();
      const second = startWorker();
      // A worker that has joined has also installed its SIGTERM handler.
      await waitFor('two have joined', async () => (await describeGroup()).members.length === 2, {
        intervalMs: 50,
        retryErrors: true,
      });
      await fill('shared', 0, 2000);
      await waitFor('two work', () => seen.size > 1000);
      startWorker();
      const filling = fill('shared', 2000, 6000);
      await waitFor('three work', () => seen.size > 2500);
      first.kill('SIGKILL');
      second.kill('SIGTERM');
      await filling;
      await fill('shared', 6000, 7000);
      await waitFor('everything is worked on', () => seen.size === 7000).catch(async (cause) => {
        const { members, lags } = await describeGroup();
        const exits = workers.map(({ exitCode, signalCode }) => exitCode ?? signalCode ?? 'running');
        const summary = `${seen.size} of 7000 records; ${members.length} members; workers: ${exits.join(', ')}`;
        throw new Error([summary, ...describeGaps(seen, 7000, lags)].join('\n'), { cause });
      });
      await waitFor('the second worker exits', () => second.exitCode !== null || second.signalCode !== null);
      assert.equal(second.exitCode, 0);
    } finally {
      for (const worker of workers) worker.kill('SIGKILL');
    }
  });
});

/**
 * Lists each partition's missing offsets next to its committed offset. A gap below the committed offset was skipped; any
 * other gap has not been delivered yet. `fill` stores a value at offset `value / partitions` of partition `value % partitions`.
 */
function describeGaps(seen: ReadonlySet<number>, total: number, lags): string[] {
  return Array.from({ length: partitions }, (_, partition) => {
    const gaps: [number, number][] = [];
    for (let offset = 0; offset * partitions + partition < total; offset++) {
      if (seen.has(offset * partitions + partition)) continue;
      const last = gaps.at(-1);
      if (last?.[1] === offset - 1) last[1] = offset;
      else gaps.push([offset, offset]);
    }
    const lag = lags.find(({ topicPartition }) => topicPartition.partition === partition);
    const missing = gaps.map((gap) => gap.join('-')).join(', ') || 'nothing';
    return `partition ${partition}: committed ${lag?.committedOffset ?? 'nothing'}, missing ${missing}`;
  });
}
