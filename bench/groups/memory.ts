/**
 * Measures a coordinator's memory. It runs a one-broker cluster in this process, and compares the heap after a full
 * garbage collection before and after adding members or transactions. `node --expose-gc memory.ts` prints MemoryFigures
 * as JSON.
 */
import { createClient } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { createLaneTransport } from '@fleetmq/rpc';
import { startFleet } from '@fleetmq/testkit';

/** Bytes of heap. */
export interface MemoryFigures {
  readonly perMember: number;
  readonly perOpenTransaction: number;
}

const count = 2_000;
const membersPerGroup = 100;
const topic = 'read';
const partitions = 100;
/** The number of concurrent calls. */
const callers = 32;
/** Long enough that no transaction times out while the others are starting. */
const timeout = { seconds: 600n, nanos: 0 };

async function measure(): Promise<MemoryFigures> {
  const broker = { 'groups.partitions': 1, 'transactions.partitions': 1 };
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    settings: { broker },
    topics: { [topic]: { partitions } },
  });
  await using transport = createLaneTransport({ baseUrl: fleet.url });
  const consumer = createClient(ConsumerService, transport);
  const producer = createClient(ProducerService, transport);
  const join = async (index: number): Promise<void> => {
    const groupId = `group-${Math.floor(index / membersPerGroup)}`;
    await consumer.joinGroup({ groupId, memberId: `member-${index}`, topics: [topic] });
  };
  const write = async (index: number): Promise<void> => {
    const transactionalId = `producer-${index}`;
    const { producerId, producerEpoch } = await producer.initTransaction({ transactionalId, timeout });
    const { errorCode, errorMessage } = await producer.produce({
      transactionalId,
      producerId,
      producerEpoch,
      baseSequence: 0,
      transactional: true,
      topicPartition: { topic, partition: index % partitions },
      records: [{ value: new Uint8Array(1) }],
      acks: AcknowledgmentLevel.ACK_ALL,
    });
    if (errorCode !== ErrorCode.OK) throw new Error(errorMessage);
  };
  return { perMember: await bytesPer(join), perOpenTransaction: await bytesPer(write) };
}

/** The first 10% are not counted, because they also create topics, connections and compiled code. */
async function bytesPer(add: (index: number) => Promise<void>): Promise<number> {
  const warmUp = count / 10;
  await addAll(0, warmUp, add);
  const before = await heapBytes();
  await addAll(warmUp, count, add);
  return ((await heapBytes()) - before) / (count - warmUp);
}

async function addAll(from: number, end: number, add: (index: number) => Promise<void>): Promise<void> {
  let next = from;
  const run = async (): Promise<void> => {
    while (next < end) await add(next++);
  };
  await Promise.all(Array.from({ length: callers }, run));
}

/** Collects twice, because the second collection frees what the first one finalized. */
async function heapBytes(): Promise<number> {
  for (let round = 0; round < 2; round++) {
    globalThis.gc?.();
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  return process.memoryUsage().heapUsed;
}

if (import.meta.main) process.stdout.write(`${JSON.stringify(await measure())}\n`);
