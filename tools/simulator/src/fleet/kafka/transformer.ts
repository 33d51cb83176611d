/**
 * The application of a group member. It copies what it reads to the output topic, and commits its offsets in the same
 * transaction, so every input must appear there exactly once.
 */
import { Fetch, ListOffsets, OffsetFetch } from '@fleetmq/kafka/messages';
import { readKafkaRecords } from '@fleetmq/kafka/testing/batches';
import type { GroupLedger } from '../checks/group-ledger.ts';
import { type FleetHistory, type ReadRecord, textOf } from '../checks/history.ts';
import { groupId } from '../clients/group-calls.ts';
import { outputName, type PartitionId, topicName } from '../world.ts';
import { Channel, sleep } from './channel.ts';
import type { KafkaClient } from './connection.ts';
import type { Generations, Membership } from './generations.ts';
import { KafkaProducer } from './producer.ts';

export interface MemberParts {
  readonly history: FleetHistory;
  readonly ledger: GroupLedger;
  readonly generations: Generations;
  /** The transactional ID, and the instance ID of a static member. */
  readonly name: string;
  readonly isStatic: boolean;
}

interface Input {
  readonly place: PartitionId;
  readonly records: readonly ReadRecord[];
  readonly nextOffset: number;
}

const idleMs = 500;
/** Per partition and transaction. */
const recordsMax = 30;

export class Transformer {
  readonly #client: KafkaClient;
  readonly #parts: MemberParts;
  readonly #producer: KafkaProducer;
  readonly #data: Channel;

  constructor(client: KafkaClient, parts: MemberParts) {
    this.#client = client;
    this.#parts = parts;
    this.#producer = new KafkaProducer(client, parts.history, parts.name);
    this.#data = new Channel(client);
  }

  get isFenced(): boolean {
    return this.#producer.isFenced;
  }

  init(): Promise<void> {
    return this.#producer.init();
  }

  close(): void {
    this.#producer.close();
    this.#data.close();
  }

  /** Works on the membership's partitions. `mustStop` is checked between transactions. */
  async work(membership: Membership, mustStop: () => boolean): Promise<void> {
    let positions: Map<number, number> | undefined;
    while (!mustStop()) {
      if (membership.partitions.length === 0) {
        await sleep(this.#client, idleMs);
        continue;
      }
      positions ??= await this.#committedOffsets(membership.partitions);
      const inputs = await this.#fetch(positions);
      if (inputs.length > 0 && !(await this.#transform(inputs, membership))) positions = undefined;
    }
  }

  async #committedOffsets(partitions: readonly number[]): Promise<Map<number, number>> {
    const asked = new Map(partitions.map((partition) => [partition, this.#parts.ledger.asks(inputOf(partition))]));
    const topics = [{ name: topicName, partitionIndexes: partitions }];
    const { response } = await this.#data.call(
      OffsetFetch,
      { groupId, topics, requireStable: true },
      {
        codeOf: (each) =>
          each.errorCode || each.topics[0]?.partitions.find(({ errorCode }) => errorCode !== 0)?.errorCode,
      },
    );
    const positions = new Map<number, number>();
    for (const { partitionIndex, committedOffset } of response.topics[0]?.partitions ?? []) {
      asked.get(partitionIndex)?.answered(Number(committedOffset));
      positions.set(partitionIndex, Number(committedOffset));
    }
    return positions;
  }

  /** Reads committed records, and advances the positions. */
  async #fetch(positions: Map<number, number>): Promise<Input[]> {
    const partitions = [...positions].map(([partition, offset]) => {
      return { partition, fetchOffset: BigInt(offset), partitionMaxBytes: 8_192 };
    });
    const request = { maxWaitMs: 1_000, minBytes: 1, isolationLevel: 1, topics: [{ topic: topicName, partitions }] };
    const { response } = await this.#data.call(Fetch, request);
    const inputs: Input[] = [];
    for (const { partitionIndex: partition, errorCode, records: bytes } of response.responses[0]?.partitions ?? []) {
      const position = positions.get(partition) as number;
      if (errorCode !== 0) {
        positions.set(partition, Math.max(position, await this.#logStart(partition)));
        continue;
      }
      const read = readKafkaRecords(bytes);
      const records = read.records
        .filter(({ offset }) => offset >= position)
        .slice(0, recordsMax)
        .map(({ offset, value, headers }) => ({
          offset,
          value,
          headers: headers.map((header) => ({ value: header[1] as Buffer })),
        }));
      const last = records.at(-1);
      const nextOffset = last === undefined ? (read.nextOffset ?? position) : last.offset + 1;
      positions.set(partition, nextOffset);
      if (last !== undefined) inputs.push({ place: inputOf(partition), records, nextOffset });
    }
    return inputs;
  }

  /** Waits for a backoff first. Resolves with -1 if the partition is unavailable. */
  async #logStart(partitionIndex: number): Promise<number> {
    await sleep(this.#client, 200);
    const topics = [{ name: topicName, partitions: [{ partitionIndex, timestamp: -2n }] }];
    const { response } = await this.#data.attempt(ListOffsets, { topics }, {});
    return Number(response?.topics[0]?.partitions[0]?.offset ?? -1);
  }

  async #transform(inputs: readonly Input[], membership: Membership): Promise<boolean> {
    const { ledger, generations, name, isStatic } = this.#parts;
    const { memberId, generation } = membership;
    const outputs = inputs.map(({ place: { partition }, records }) =>
      records.map((record) => {
        const value = `${textOf(record)}@${this.#producer.nextValue()}`;
        return { topic: outputName, partition, key: null, isTombstone: false, value };
      }),
    );
    const commits = inputs.map(({ place, records, nextOffset }) => {
      ledger.handled(
        place,
        records.map(({ offset }) => offset),
      );
      const { answered } = ledger.commits({ memberId, memberEpoch: generation }, place, nextOffset);
      return () => answered(nextOffset);
    });
    const partitions = inputs.map(({ place, nextOffset }) => ({
      partitionIndex: place.partition,
      committedOffset: BigInt(nextOffset),
    }));
    const isCommitted = await this.#producer.transact(outputs, {
      request: {
        groupId,
        groupInstanceId: isStatic ? name : null,
        memberId,
        generationIdOrMemberEpoch: generation,
        topics: [{ name: topicName, partitions }],
      },
      onCommitting: () => generations.commits(membership),
    });
    if (isCommitted) for (const answered of commits) answered();
    return isCommitted;
  }
}

function inputOf(partition: number): PartitionId {
  return { topic: topicName, partition };
}
