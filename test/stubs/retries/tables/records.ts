/** The calls that write, delete or query records, and those of transactions. */
import { on, once } from 'node:events';
import { crc32 } from 'node:zlib';
import { recordsWith } from '../../testing/stubs.ts';
import { createTopic, offsetsOf, partitionOf, type Row, type Trial, valuesOf, writeOf } from '../testing/rows.ts';

function onTopic(requestOf: (name: string) => object, values: string[] = [], config = {}): Row['prepare'] {
  return async ({ rpc }, name) => {
    await createTopic(rpc, name, values, config);
    return { request: requestOf(name), state: () => valuesOf(rpc, name) };
  };
}

async function beginTransaction(rpc, name: string) {
  await createTopic(rpc, name);
  const { producerId, producerEpoch } = await rpc.InitTransaction({ transactionalId: name });
  const producer = { transactionalId: name, producerId, producerEpoch };
  await rpc.Produce({ ...writeOf(name, 'first'), ...producer, transactional: true });
  return producer;
}

function onTransaction(rpc, name: string): Pick<Trial, 'state' | 'resume'> {
  return {
    async state() {
      const { transaction } = await rpc.DescribeTransaction({ transactionalId: name });
      return [transaction.state, transaction.producerEpoch, await valuesOf(rpc, name)];
    },
    async resume({ producerId, producerEpoch }) {
      const producer = { transactionalId: name, producerId, producerEpoch };
      await rpc.Produce({ ...writeOf(name, 'next'), ...producer, transactional: true });
      await rpc.CommitTransaction(producer);
      return await valuesOf(rpc, name);
    },
  };
}

async function onOpenTransaction({ rpc }, name: string): Promise<Trial> {
  return { request: await beginTransaction(rpc, name), ...onTransaction(rpc, name) };
}

/** Opens a query that has stopped at its limit. `nextStop` counts the matches until it stops again. */
async function openQuery(rpc, name: string) {
  await createTopic(rpc, name, [...'abcdefghij']);
  const stream = rpc.OpenQuery({ query: { topics: [name], start: { offset: 0 }, limit: 1 }, keepOpen: true });
  const parts = on(stream, 'data');
  async function nextStop(): Promise<{ queryId: string; matches: number }> {
    for (let matches = 0; ;) {
      const [{ part }] = (await parts.next()).value;
      if (part.done) return { queryId: part.queryId, matches };
      if (part.match) matches++;
    }
  }
  const { queryId } = await nextStop();
  return { queryId, nextStop, cleanUp: async () => stream.on('error', () => undefined).cancel() };
}

const erasable = { erasable: 'true' };

export const rows: Row[] = [
  {
    method: 'MessageService.Publish',
    needs: 'idempotency_key',
    upstream: ['ProduceBatch'],
    prepare: onTopic((topic) => ({ topic, messages: [{ text: 'a' }], idempotencyKey: topic })),
  },
  {
    method: 'ProducerService.Produce',
    needs: 'idempotency_key',
    upstream: ['ProduceStream'],
    varying: ['duplicate'],
    prepare: onTopic((name) => ({ ...writeOf(name, 'a'), idempotencyKey: name })),
  },
  {
    method: 'ProducerService.Produce',
    variant: 'in a transaction',
    needs: 'idempotency_key',
    upstream: ['ProduceStream'],
    varying: ['duplicate'],
    async prepare({ rpc }, name) {
      const producer = await beginTransaction(rpc, name);
      return {
        request: { ...writeOf(name, 'a'), ...producer, transactional: true, idempotencyKey: name },
        state: () => rpc.CommitTransaction(producer).then(() => valuesOf(rpc, name)),
      };
    },
  },
  {
    method: 'ProducerService.ProduceBatch',
    needs: 'idempotency_key',
    varying: ['duplicate'],
    prepare: onTopic((name) => ({
      acks: 'ACK_ALL',
      partitions: [{ topicPartition: partitionOf(name), batch: { records: recordsWith(['a']), idempotencyKey: name } }],
    })),
  },
  {
    method: 'ProducerService.Append',
    needs: 'idempotency_key',
    varying: ['duplicate'],
    prepare: onTopic((name) => ({ ...writeOf(name, 'a'), expectedOffset: 0, idempotencyKey: name })),
  },
  {
    method: 'StreamingService.LoadChunk',
    upstream: ['InitTransaction', 'JoinGroup', 'CommitOffsets', 'ProduceBatch'],
    prepare: onTopic((topic) => {
      const data = Buffer.from('1\n2\n');
      return { header: { topic, format: 'ndjson', loadId: 'load' }, chunk: { data, crc32: crc32(data) }, last: true };
    }),
  },
  {
    method: 'ConsumerService.DeleteRecords',
    async prepare({ rpc }, name) {
      await createTopic(rpc, name, ['a', 'b', 'c']);
      const topicPartition = partitionOf(name);
      const earliest = { partitions: [{ topicPartition, position: { offset: 0 } }] };
      return {
        request: { partitions: [{ topicPartition, beforeOffset: 2 }] },
        state: async () => (await rpc.ListOffsets(earliest)).partitions[0].offset,
      };
    },
  },
  {
    method: 'ConsumerService.EraseRecords',
    varying: ['endOffset'],
    prepare: onTopic(
      (name) => ({ topicPartition: partitionOf(name), key: Buffer.from('a'), offset: 0 }),
      ['a', 'b'],
      erasable,
    ),
  },
  {
    method: 'ErasureService.EraseSelected',
    prepare: onTopic(
      (name) => ({
        topicPartition: partitionOf(name),
        selector: { keys: [Buffer.from('a')] },
        offsets: { toOffset: 2 },
      }),
      ['a', 'b'],
      erasable,
    ),
  },
  {
    method: 'ConsumerService.RepairPartition',
    variant: 'of an intact log',
    async prepare({ rpc }, name) {
      await createTopic(rpc, name, ['a']);
      return { request: { topicPartition: partitionOf(name), repairId: name }, resume: () => valuesOf(rpc, name) };
    },
  },
  {
    method: 'ProducerService.InitTransaction',
    needs: 'incarnation_id',
    async prepare({ rpc }, name) {
      await beginTransaction(rpc, name);
      return { request: { transactionalId: name, incarnationId: 'second' }, ...onTransaction(rpc, name) };
    },
  },
  { method: 'ProducerService.InitTransaction', variant: 'with a producer ID', prepare: onOpenTransaction },
  {
    method: 'ProducerService.InitTransaction',
    variant: 'without a transactional ID',
    async prepare({ rpc }, name) {
      await createTopic(rpc, name);
      return { request: {}, resume: ({ producerId }) => rpc.Produce({ ...writeOf(name, 'a'), producerId }) };
    },
  },
  { method: 'ProducerService.CommitTransaction', prepare: onOpenTransaction },
  { method: 'ProducerService.AbortTransaction', prepare: onOpenTransaction },
  {
    method: 'ProducerService.ForceAbortTransaction',
    varying: ['aborted'],
    async prepare({ rpc }, name) {
      const producer = await beginTransaction(rpc, name);
      const { state, resume } = onTransaction(rpc, name);
      return { request: { transactionalId: name }, state, resume: () => rpc.AbortTransaction(producer).then(resume) };
    },
  },
  {
    method: 'ConsumerService.CommitOffsets',
    variant: 'in a transaction',
    async prepare({ rpc }, name) {
      const producer = await beginTransaction(rpc, name);
      return {
        request: { groupId: name, ...producer, offsets: [{ topicPartition: partitionOf(name), offset: 1 }] },
        state: () => rpc.CommitTransaction(producer).then(() => offsetsOf(rpc, name)),
      };
    },
  },
  {
    method: 'StreamingService.UpdateQuery',
    needs: 'sequence',
    upstream: [],
    async prepare({ rpc }, name) {
      const { queryId, nextStop, cleanUp } = await openQuery(rpc, name);
      async function state(): Promise<number> {
        await rpc.UpdateQuery({ queryId, more: 1 });
        return (await nextStop()).matches;
      }
      return { request: { queryId, more: 2, pause: true, sequence: 1 }, state, cleanUp };
    },
  },
  {
    method: 'StreamingService.CloseQuery',
    doneCode: 'INVALID_REQUEST',
    upstream: [],
    async prepare({ rpc }, name) {
      const { queryId, cleanUp } = await openQuery(rpc, name);
      return { request: { queryId }, state: () => rpc.UpdateQuery({ queryId }), cleanUp };
    },
  },
  {
    method: 'MessageService.UpdateWatch',
    upstream: [],
    async prepare({ rpc }, name) {
      await createTopic(rpc, name);
      const stream = rpc.Watch({ feeds: [{ topic: name, keys: ['k'] }], continueOnError: true });
      const [{ watchId }] = await once(
        stream.on('error', () => undefined),
        'data',
      );
      const add = [{ topic: name, keys: ['added'] }];
      // The refusal says how many feeds the Watch has had.
      const state = () => rpc.UpdateWatch({ watchId, firstIndex: 9, add }).catch(({ message }) => message);
      return { request: { watchId, firstIndex: 1, add }, state, cleanUp: () => stream.cancel() };
    },
  },
  {
    method: 'MessageService.SetPresence',
    upstream: ['ProduceBatch'],
    async prepare({ rpc }, name) {
      await createTopic(rpc, name);
      async function state(): Promise<unknown> {
        const stream = rpc.Watch({ feeds: [{ topic: name, room: { name: 'room' } }] });
        const { updates } = await stream.find(({ updates }) => updates[0]?.reset);
        stream.cancel();
        return updates[0].members;
      }
      return { request: { topic: name, room: 'room', tab: { id: 'tab', subject: 'ann', state: '1' } }, state };
    },
  },
];
