/** The client's group consumer on a whole fleet: who shares, who takes over, what is committed, and what comes again. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { codec } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { connect as connectFromPage } from '@fleetmq/client/web';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { partitions, startGroupFleet } from './testing/group-fleet.ts';

const { fleet, make, fill, member } = await startGroupFleet();
after(() => fleet[Symbol.asyncDispose]());

describe('group consumer', () => {
  test("resumes from the group's offsets, and redelivers the record at which the loop exited", async () => {
    await make('resumed');
    await fill('resumed', 0, 100);
    const seen: string[] = [];
    for await (const { value } of member('resumed')) {
      seen.push(value as string);
      if (seen.length === 30) break;
    }
    await using page = await connectFromPage({ url: fleet.url });
    const rest: string[] = [];
    for await (const { value } of page.consumer({
      group: 'of-resumed',
      topic: 'resumed',
      until: 'end',
      value: codec.string,
    })) {
      rest.push(value as string);
    }
    assert.equal(rest.length, 71);
    assert.equal(new Set([...seen, ...rest]).size, 100);
    assert.ok(rest.includes(seen.at(-1) as string));
    for await (const _ of member('resumed', { until: 'end' })) assert.fail('everything is committed');
  });

  test('a revoked partition is finished and committed before it moves, while the others continue', async () => {
    await make('moved');
    const seen: string[] = [];
    const gates = Array.from({ length: partitions }, () => Promise.withResolvers<void>());
    const eachRecord = async ({ partition, value }: { partition: number; value: string | null }): Promise<void> => {
      if (Number(value) < partitions) await gates[partition]?.promise;
      seen.push(value as string);
    };
    const first = member('moved', { commitIntervalMs: 60_000 });
    const firstRun = first.run({ eachRecord, concurrency: 8 });
    await first.start();
    await fill('moved', 0, partitions);
    await waitFor('all is in hand', () => first.assignment.every((p) => first.position(p.topic, p.partition) === 1));

    const second = member('moved');
    const secondRun = second.run({ eachRecord: ({ value }) => seen.push(value as string) });
    await waitFor('two partitions are to go', () => first.assignment.length === 2);
    const staying = first.assignment.map(({ partition }) => partition);
    for (const partition of staying) gates[partition]?.resolve();
    await fill('moved', partitions, 200);
    const those = (isStaying: boolean) => (value: string) => staying.includes(Number(value) % partitions) === isStaying;
    await waitFor('the others go on', () => seen.filter(those(true)).length === 100);
    assert.deepEqual([second.assignment, seen.filter(those(false))], [[], []], 'nobody else has what is in hand');

    for (const gate of gates) gate.resolve();
    await waitFor('everything is read', () => seen.length >= 200);
    assert.equal(new Set(seen).size, 200);
    assert.equal(seen.length, 200, 'nothing came twice');
    await Promise.all([first.close(), second.close()]);
    await Promise.all([firstRun, secondRun]);
  });

  test('J28: records that were fetched but not processed are not committed', async () => {
    await make('prefetched');
    await fill('prefetched', 0, 400);
    const consumer = member('prefetched', { commitIntervalMs: 10 });
    const records = consumer[Symbol.asyncIterator]();
    const inHand = (await records.next()).value as { partition: number; value: string };
    let commits = 0;
    consumer.on('lag', () => void commits++);
    await waitFor('it has committed what it may', () => commits > 3);
    const other = await connect({ url: fleet.url });
    await consumer.close(); // Not by its reader, who still works on the record.
    const again: string[] = [];
    for await (const { value } of other.consumer({
      group: 'of-prefetched',
      topic: 'prefetched',
      until: 'end',
      value: codec.string,
    })) {
      again.push(value as string);
    }
    await other.close();
    assert.equal(again.length, 400);
    assert.ok(again.includes(inHand.value));
  });

  test('a group neither starts nor resumes past the end of a partition', async () => {
    await make('beyond');
    await fill('beyond', 0, 8);
    const first = member('beyond', { from: 1000 });
    await first.start();
    const ends = first.assignment.map(({ topic, partition }) => first.position(topic, partition));
    assert.deepEqual(ends, [2, 2, 2, 2]);
    await first.seek({ topic: 'beyond', partition: 0 }, 1000);
    await first.commit();
    const far = { topic: 'beyond', partition: 1, offset: 3 };
    await assert.rejects(first.commit([far]), { code: 'INVALID_REQUEST', message: /offset 3 .* ends at 2/ });
    await first.close();

    await fill('beyond', 8, 16);
    const seen: string[] = [];
    for await (const { value } of member('beyond', { until: 'end' })) seen.push(value as string);
    assert.deepEqual(seen.toSorted(), ['10', '11', '12', '13', '14', '15', '8', '9']);
  });

  test('a consumer waits for a missing topic, unless it only reads to the end', async () => {
    await make('existing');
    const options = { group: 'early', topics: ['existing', 'missing'], value: codec.string };
    await assert.rejects(
      async () => {
        for await (const _ of fleet.client.consumer({ ...options, until: 'end' })) assert.fail();
      },
      { code: 'TOPIC_NOT_FOUND', message: /missing/ },
    );
    await using waiting = fleet.client.consumer({ ...options, from: 'earliest' });
    await waiting.start();
    await make('missing');
    await fill('missing', 0, 1);
    for await (const { topic, value } of waiting) {
      assert.deepEqual([topic, value], ['missing', '0']);
      break;
    }
  });

  test('a topic that the group waited for, or that was recreated, is read in full by a later member', async (t) => {
    const warn = t.mock.method(console, 'warn', () => undefined);
    const waiting = member('awaited', { from: 'latest' });
    await waiting.start();
    await waiting.close();
    assert.deepEqual(
      warn.mock.calls.map((call) => call.arguments),
      [['fleetmq: group "of-awaited" is waiting for topic "awaited", which does not exist']],
    );
    for (const count of [12, 8]) {
      await make('awaited');
      await fill('awaited', 0, count);
      const seen = await Array.fromAsync(member('awaited', { from: 'latest', until: 'end' }));
      assert.equal(seen.length, count);
      await fleet.client.admin.topics.delete('awaited');
    }
  });

  for (const commit of ['auto', 'manual'] as const) {
    test(`with ${commit} commits, an offset that was reset is committed although no record follows`, async () => {
      const topic = `emptied-${commit}`;
      const { admin } = fleet.client;
      await make(topic);
      await fill(topic, 0, 8);
      await admin.groups.reset(`of-${topic}`, 'earliest', { partitions: [{ topic, partition: 0 }] });
      await admin.deleteRecords([{ topic, partition: 0, beforeOffset: 2 }]);
      await using consumer = member(topic, { commit, outOfRange: 'latest', commitIntervalMs: 20 });
      void Array.fromAsync(consumer);
      await waitFor(
        'the offset has moved',
        async () => (await admin.groups.describe(`of-${topic}`)).lags[0]?.committedOffset === 2n,
      );
    });
  }

  test('a consumer that reads to the end does not wait for a pattern without matches or for a deleted topic', async () => {
    const options = { until: 'end', from: 'earliest', commitIntervalMs: 200 } as const;
    for await (const _ of fleet.client.consumer({ group: 'matchless', topics: /^nothing-/, ...options })) assert.fail();
    await make('short-lived');
    await fill('short-lived', 0, partitions);
    const reader = member('short-lived', options);
    await reader.start();
    reader.pause();
    await fleet.client.admin.topics.delete('short-lived');
    for await (const _ of reader) assert.fail();
  });

  test('a consumer that seeks to before the committed offset can commit from there', async () => {
    await make('rewound');
    const place = { topic: 'rewound', partition: 1 };
    await fill('rewound', 0, 80);
    const committed = async (): Promise<number | undefined> => {
      const { lags } = await fleet.client.admin.groups.describe('of-rewound');
      const lag = lags.find(({ topicPartition }) => topicPartition?.partition === place.partition);
      return lag && Number(lag.committedOffset);
    };
    const consumer = member('rewound', { commit: 'manual' });
    const again: number[] = [];
    let count = 0;
    for await (const { partition, offset } of consumer) {
      if (++count < 80) continue;
      if (count > 80) {
        assert.equal(partition, place.partition);
        again.push(offset);
        if (again.length < 5) continue;
        await consumer.commit();
        break;
      }
      await consumer.commit();
      assert.equal(await committed(), 20);
      await consumer.seek(place, 3);
    }
    assert.deepEqual(again, [3, 4, 5, 6, 7]);
    assert.equal(await committed(), 8);

    await using other = member('rewound', { commit: 'manual' });
    await other.start();
    await other.seek(place, 2);
    await other.commit();
    assert.equal(await committed(), 2);
    const records = other[Symbol.asyncIterator]();
    assert.equal((await records.next()).value?.offset, 2);
    await other.commit();
    await other.seek(place, 0);
    await assert.rejects(other.commit(), { code: 'INVALID_REQUEST', message: /in hand/ });
    assert.equal((await records.next()).value?.offset, 0);
    await other.commit();
    assert.equal(await committed(), 1);
  });

  test('an evicted member is notified, rejoins, and receives the uncommitted records', async () => {
    await make('fenced');
    await fill('fenced', 0, 8);
    const consumer = member('fenced', { commit: 'manual' });
    const lost: number[] = [];
    consumer.on('stale', (event) => void lost.push(event.lost.length));
    const seen: string[] = [];
    for await (const { value } of consumer) {
      seen.push(value as string);
      if (seen.length === 4) await consumer.commit();
      if (seen.length === 8) {
        // As if its session had ended.
        const { memberId, memberEpoch } = consumer.member as { memberId: string; memberEpoch: number };
        await leaveGroup(fleet.url, 'of-fenced', memberId, memberEpoch);
        await waitFor('it has heard', () => lost.length > 0);
        await assert.rejects(consumer.commit(), { code: 'STALE_EPOCH' });
      }
      if (seen.length === 12) break;
    }
    assert.deepEqual(lost, [partitions]);
    assert.deepEqual(seen.slice(8).toSorted(), seen.slice(4, 8).toSorted());
  });

  test('the range assignor gives a member the same partition numbers in co-partitioned topics', async () => {
    const topics = ['orders-by-table', 'bills-by-table'];
    for (const topic of topics) await make(topic);
    const members = [1, 2].map(() => fleet.client.consumer({ group: 'joining', topics, assignor: 'range' }));
    await Promise.all(members.map((each) => each.start()));
    const numbersOf = (each: (typeof members)[number], name: string | undefined) =>
      each.assignment.flatMap(({ topic, partition }) => (topic === name ? [partition] : [])).sort();
    const isShared = () => members.every(({ assignment }) => assignment.length === partitions);
    await waitFor('both have their share', isShared, { retryErrors: true });
    for (const each of members) assert.deepEqual(numbersOf(each, topics[0]), numbersOf(each, topics[1]));
    await Promise.all(members.map((each) => each.close()));
  });

  test('a static member regains its partitions without disturbing the others', async () => {
    await make('static');
    const other = member('static');
    const changes: number[] = [];
    other.on('rebalance', ({ assigned, revoked }) => void changes.push(assigned.length - revoked.length));
    await other.start();
    const first = member('static', { instanceId: 'one' });
    await first.start();
    await waitFor('both have two', () => first.assignment.length === 2 && other.assignment.length === 2);
    const before = first.assignment;
    await first.close();
    const second = member('static', { instanceId: 'one' });
    await second.start();
    assert.deepEqual(second.assignment, before);
    assert.deepEqual(changes, [partitions, -2]);
    const third = member('static', { instanceId: 'one' });
    await third.start();
    await assert.rejects(
      async () => {
        for await (const _ of second) assert.fail();
      },
      { code: 'UNKNOWN_MEMBER' },
    );
    await Promise.all([third.close(), other.close()]);
  });
});

async function leaveGroup(url: string, groupId: string, memberId: string, memberEpoch: number): Promise<void> {
  const transport = createLaneTransport({ baseUrl: url });
  await createClient(ConsumerService, transport).leaveGroup({ groupId, memberId, memberEpoch });
  await transport.close();
}
