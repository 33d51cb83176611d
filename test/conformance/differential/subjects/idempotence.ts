/** The sequence numbers and epochs of producers without a transactional ID. */
import { DeleteRecords, InitProducerId } from '@fleetmq/kafka/messages';
import { compareRecords, produce, someBatch } from '../records.ts';
import { range } from '../session.ts';
import { createTopic, deleteTopics, timeoutMs } from '../topics.ts';

/** Returns a function that writes a batch of two records. */
async function newProducer(s) {
  const { producerId } = await s.call(InitProducerId, {
    transactionalId: null,
    transactionTimeoutMs: s.pick(-1, 2 ** 31 - 1),
  });
  s.alias(producerId, s.name());
  return (topic, index, baseSequence, producerEpoch = 0, count = 2) =>
    produce(s, topic, index, someBatch(s, { producerId, producerEpoch, baseSequence }, count));
}

export async function sequences(s) {
  // Each write is a sequence number, and optionally an epoch and a number of records.
  const variants = {
    retry: [[0], [2], [0], [2], [4]],
    'retry of the fifth batch back': [[0], [2], [4], [6], [8], [0]],
    'retry of the sixth batch back': [[0], [2], [4], [6], [8], [10], [0]],
    'retry with another count': [[0], [0, 0, s.pick(1, 3)]],
    overlap: [[0], [1], [2]],
    gap: [[0], [s.pick(3, 2 ** 31 - 1)], [2]],
    'unknown producer': [[7], [9], [7], [0]],
    'unknown producer with an epoch': [
      [7, 3],
      [9, 3],
    ],
    wraparound: [[2 ** 31 - 3], [2 ** 31 - 1], [1], [2 ** 31 - 1]],
    'new epoch': [[0], [0, s.pick(1, 5, 32_767)], [2], [0]],
    'new epoch without a reset': [[0], [2, 1], [2]],
    'negative epoch': [[0, -1]],
  };
  const topic = await createTopic(s, Object.keys(variants).length);
  await s.each(variants, async (writes, index) => {
    await produce(s, topic, index, someBatch(s));
    const write = await newProducer(s);
    for (const each of writes) await write(topic, index, ...each);
    await compareRecords(s, topic, index);
  });
}

export async function interleaved(s) {
  const topic = await createTopic(s);
  const producers = [];
  for (const _ of range(3)) producers.push({ write: await newProducer(s), next: 2, epoch: 1 });
  for (const { write } of producers) await write(topic, 0, 0, 1);
  for (const _ of range(80)) {
    const producer = s.pick(...producers);
    const epoch = producer.epoch + s.pick(0, 0, 0, 0, 0, 1, -1);
    const expected = epoch > producer.epoch ? 0 : producer.next;
    const sequence = Math.max(0, expected + s.pick(0, 0, s.int(-10, 3)));
    if ((await producer.write(topic, 0, sequence, epoch)) && sequence === expected)
      Object.assign(producer, { epoch, next: sequence + 2 });
  }
  await compareRecords(s, topic, 0);
}

export async function forgotten(s) {
  await s.each(
    {
      'recreated topic': async ({ name }) => {
        await deleteTopics(s, [name]);
        return createTopic(s, 1, {}, name);
      },
      'deleted records': async (topic) => {
        await s.call(DeleteRecords, { topics: [{ name: topic.name, partitions: [{ offset: -1n }] }], timeoutMs });
        return topic;
      },
    },
    async (forget) => {
      const [old, write] = [await createTopic(s), await newProducer(s)];
      await write(old, 0, 0);
      const topic = await forget(old);
      for (const sequence of [2, 2, 6, 4]) await write(topic, 0, sequence);
      await compareRecords(s, topic, 0, { from: 2 });
    },
  );
}
