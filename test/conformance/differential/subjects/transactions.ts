/** Transactions of old and new clients: what consumers see of them, and how mistakes and zombies are refused. */
import {
  DescribeProducers,
  DescribeTransactions,
  InitProducerId,
  ListOffsets,
  ListTransactions,
  OffsetFetch,
} from '@fleetmq/kafka/messages';
import { fetchOffsets, offsetEntry, offsetFetchRequest } from '../groups.ts';
import { compareRecords } from '../records.ts';
import { range } from '../session.ts';
import { createTopic, endOffsets, listOffsetsRequest } from '../topics.ts';
import { transactionalProducer } from '../transactional-producer.ts';

export async function initialization(s) {
  await s.each(
    {
      'empty ID': { transactionalId: '' },
      'unusual ID': { transactionalId: `${s.name()} /:*é` },
      'long ID': { transactionalId: s.name().padEnd(s.pick(250, 1_024), 'x') },
      'over 1,024 bytes': { transactionalId: s.name().padEnd(1_025, 'x') },
      'valid timeout': { transactionTimeoutMs: s.pick(1, 900_000) },
      'invalid timeout': { transactionTimeoutMs: s.pick(-1, 0, 900_001, 2 ** 31 - 1) },
      'expired producer': { producerId: 999_999n, producerEpoch: 3 },
      'half an identity': s.pick({ producerId: 999_999n }, { producerEpoch: 3 }),
    },
    (fields) =>
      s.call(
        InitProducerId,
        { transactionalId: s.name(), transactionTimeoutMs: 60_000, ...fields },
        s.version(InitProducerId),
        ({ errorCode }) => ({ errorCode }),
      ),
  );
}

export async function concurrent(s) {
  const topic = await createTopic(s, 2);
  const producers = [];
  for (const keepsEpoch of [true, false, s.pick(true, false)])
    producers.push(await transactionalProducer(s, topic, keepsEpoch));
  for (const _ of range(30)) {
    const [producer, index] = [s.pick(...producers), s.int(0, 1)];
    await (s.int(0, 3) > 0 ? producer.write(index) : producer.commitOffsets());
    await s.pick(
      null,
      null,
      () => producer.end(true),
      () => producer.end(true),
      () => producer.end(false),
      producer.init,
    )?.();
    const from = s.int(0, (await endOffsets(s, topic))[index]);
    await s.pick(
      () => compareRecords(s, topic, index, { from }),
      () => s.call(ListOffsets, listOffsetsRequest(topic, s.pick(-1n, 0n), s.int(0, 1))),
      () => fetchOffsets(s, producer.groupId, topic),
    )();
  }
  for (const producer of producers) await producer.init();
  for (const index of topic.partitions) await compareRecords(s, topic, index, { isolationLevel: 1 });
}

/** Runs each variant for both generations, in an open transaction that has written to the partition `index`. */
function inTransaction(s, variants) {
  return s.each({ old: true, new: false }, async (keepsEpoch) => {
    const topic = await createTopic(s, Object.keys(variants).length);
    await s.each(variants, async (variant, index) => {
      const own = { ...topic, partitions: [index] };
      const producer = await transactionalProducer(s, own, keepsEpoch);
      await producer.write(index);
      await variant(producer, index, own);
      await producer.init();
      await compareRecords(s, topic, index, { isolationLevel: 1 });
    });
  });
}

export function zombies(s) {
  const tryAll = (identityOf) => async (producer, index) => {
    const wrong = await identityOf({ ...producer.identity }, producer);
    await producer.write(index, wrong);
    await producer.commitOffsets(wrong);
    await producer.end(true, wrong);
  };
  return inTransaction(s, {
    fenced: tryAll((old, producer) => producer.init().then(() => old)),
    'future epoch': tryAll(({ producerEpoch }) => ({ producerEpoch: producerEpoch + 9 })),
    'wrong producer': tryAll(() => ({ producerId: 999_999n, baseSequence: 0 })),
    'wrong ID': tryAll(() => ({ transactionalId: 'missing', baseSequence: 0, producerId: 999_999n })),
    async 'fenced initialization'(producer) {
      const old = { ...producer.identity };
      await producer.init();
      await producer.init();
      await producer.init(old);
    },
  });
}

export function mistakes(s) {
  const endTwice = (first, second) => async (producer) => {
    const old = { ...producer.identity };
    await producer.end(first);
    await producer.end(second, old);
  };
  const afterCommit = (action) => async (producer, index) => {
    const old = { ...producer.identity };
    await producer.end(true);
    await action(producer, index, old);
  };
  const endEmpty = (committed) => (producer) => producer.init().then(() => producer.end(committed));
  return inTransaction(s, {
    'retried commit': endTwice(true, true),
    'retried abort': endTwice(false, false),
    'abort after commit': endTwice(true, false),
    'commit after abort': endTwice(false, true),
    'empty commit': endEmpty(true),
    'empty abort': endEmpty(false),
    'retried write': (producer, index) => producer.produce(index, { baseSequence: 0 }),
    'sequence gap': (producer, index) => producer.produce(index, { baseSequence: 5 }),
    'write without the flag': (producer, index) =>
      producer.produce(index, { isTransactional: false, transactionalId: null }),
    'late write': afterCommit((producer, index, old) => producer.produce(index, { ...old, baseSequence: 2 })),
    'partition without records': afterCommit((producer, index) => producer.add([index])),
    'own epoch bump': afterCommit((producer, index) =>
      producer.init(producer.identity).then(() => producer.write(index)),
    ),
    'missing partition': (producer, index) => producer.add([index, s.pick(-1, 99)]),
    'offsets of a missing topic': (producer, _, topic) =>
      producer.commitOffsets({ topics: [offsetEntry(s, { ...topic, name: 'missing' }), offsetEntry(s, topic)] }),
    'offsets of an unknown member': (producer) =>
      producer.commitOffsets({ memberId: 'nobody', generationIdOrMemberEpoch: 1 }),
    async 'unstable offsets'(producer, index, topic) {
      await producer.commitOffsets();
      const request = offsetFetchRequest(producer.groupId, { ...topic, partitions: [0, index] });
      await s.call(OffsetFetch, { ...request, requireStable: true }, s.version(OffsetFetch, 7));
    },
  });
}

/** The first request after a transaction has timed out, and the abort with which a client then tries to continue. */
export function timeouts(s) {
  const requests = {
    write: (producer, index) => producer.write(index),
    offsets: (producer) => producer.commitOffsets(),
    commit: (producer) => producer.end(true),
    abort: (producer) => producer.end(false),
    'own epoch bump': (producer) => producer.init(producer.identity),
  };
  return s.each({ old: true, new: false }, async (keepsEpoch) => {
    const topic = await createTopic(s, Object.keys(requests).length);
    await s.each(requests, async (request, index) => {
      const producer = await transactionalProducer(s, { ...topic, partitions: [index] }, keepsEpoch);
      await producer.init({ transactionTimeoutMs: 1_500 });
      await producer.write(index);
      await producer.untilAborted();
      await request(producer, index);
      await producer.init();
      await compareRecords(s, topic, index, { isolationLevel: 1 });
    });
  });
}

export function listings(s) {
  return s.each({ old: true, new: false }, async (keepsEpoch) => {
    const topic = await createTopic(s, 2);
    const producer = await transactionalProducer(s, topic, keepsEpoch);
    const { transactionalId, producerId } = producer.identity;
    const write = () => producer.write(s.int(0, 1));
    await s.each(
      {
        initialized: () => undefined,
        open: write,
        committed: () => producer.end(true),
        'with offsets': () => write().then(() => producer.commitOffsets()),
        aborted: () => producer.end(false),
        restarted: () => write().then(() => producer.init()),
      },
      async (change) => {
        await change();
        await s.call(DescribeTransactions, { transactionalIds: [transactionalId, transactionalId, 'missing', ''] });
        for (const filter of [
          {},
          { stateFilters: [s.pick('Ongoing', 'Empty', 'CompleteCommit', 'Dead'), 'unknown'] },
          { producerIdFilters: [s.pick(producerId, 999_999n)] },
          { stateFilters: ['Ongoing'], durationFilter: 3_600_000n },
        ]) {
          await s.call(ListTransactions, filter, undefined, (response) => ({
            ...response,
            transactionStates: response.transactionStates.filter((each) => each.transactionalId === transactionalId),
          }));
        }
        await s.call(DescribeProducers, {
          topics: [topic.name, 'missing', 'a b'].map((name) => ({ name, partitionIndexes: [0, 1, 1, 2, -1] })),
        });
      },
    );
  });
}
