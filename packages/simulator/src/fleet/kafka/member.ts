/**
 * One process of a member of a classic group, with an eager assignor. It copies what it reads to the output topic, and
 * commits its offsets in the same transaction, so every input must appear there exactly once.
 */
import { Fetch, Heartbeat, JoinGroup, LeaveGroup, ListOffsets, OffsetFetch, SyncGroup } from '@fleetmq/kafka/messages';
import { readKafkaRecords } from '@fleetmq/kafka/testing/batches';
import type { GroupLedger } from '../checks/group-ledger.ts';
import { type FleetHistory, type ReadRecord, textOf } from '../checks/history.ts';
import { groupId } from '../clients/group-calls.ts';
import { outputName, type PartitionId, topicName } from '../world.ts';
import { Channel, type Outcome, sleep } from './channel.ts';
import type { KafkaClient } from './connection.ts';
import type { Generations, MemberState, Membership } from './generations.ts';
import { KafkaProducer, memberErrors } from './producer.ts';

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

const expected: readonly Outcome[] = [...memberErrors, 'REBALANCE_IN_PROGRESS'];
const heartbeatMs = 1_000;
/** Per partition and transaction. */
const recordsMax = 30;

export class KafkaMember implements MemberState {
  membership: Membership | undefined;
  abandonedJoinMs: number = Number.NEGATIVE_INFINITY;
  readonly #client: KafkaClient;
  readonly #parts: MemberParts;
  readonly #producer: KafkaProducer;
  readonly #group: Channel;
  readonly #data: Channel;
  readonly #caller: { readonly groupId: string; readonly groupInstanceId: string | null; memberId: string };
  #mustJoin = false;
  #isLeaving = false;

  constructor(client: KafkaClient, parts: MemberParts) {
    this.#client = client;
    this.#parts = parts;
    this.#producer = new KafkaProducer(client, parts.history, parts.name);
    this.#group = new Channel(client);
    this.#data = new Channel(client);
    this.#caller = { groupId, groupInstanceId: parts.isStatic ? parts.name : null, memberId: '' };
  }

  /** Resolves when the member has left or was fenced. */
  async run(): Promise<void> {
    await this.#producer.init();
    while (!this.#isOver) {
      this.membership = await this.#join();
      if (this.membership !== undefined) await this.#work(this.membership);
      this.membership = undefined;
    }
    if (!this.#parts.isStatic) await this.#group.attempt(LeaveGroup, this.#caller, {});
    for (const each of [this.#producer, this.#group, this.#data]) each.close();
  }

  leave(): void {
    this.#isLeaving = true;
  }

  get #isOver(): boolean {
    return this.#isLeaving || this.#producer.isFenced;
  }

  /** Resolves with undefined if the member must join again. */
  async #join(): Promise<Membership | undefined> {
    const { seed, scheduler, counts } = this.#client.world;
    const timeouts = { sessionTimeoutMs: seed.groupSessionMs, rebalanceTimeoutMs: seed.groupSessionMs };
    const options = { expected, timeoutMs: 2 * seed.groupSessionMs };
    const join = { ...this.#caller, ...timeouts, protocolType: 'simulated', protocols: [{ name: 'rotating' }] };
    const { outcome, response } = await this.#group.attempt(JoinGroup, join, options);
    if (await this.#group.shouldRetry(JoinGroup, outcome, expected)) this.abandonedJoinMs = scheduler.time.nowMs;
    if (!this.#accepts(outcome) || response === undefined) return undefined;

    const { memberId, generationId: generation, members } = response;
    this.#caller.memberId = memberId;
    const dynamic = members.filter(({ groupInstanceId }) => groupInstanceId === null);
    this.#parts.generations.began(
      generation,
      dynamic.map((each) => each.memberId),
    );
    // Partitions move with every generation. An assignment has one byte for each.
    const all = Uint8Array.from({ length: seed.partitions }, (_, partition) => partition);
    const assignments = members.map((each, index) => ({
      memberId: each.memberId,
      assignment: all.filter((partition) => (partition + generation) % members.length === index),
    }));
    const synced = await this.#group.call(
      SyncGroup,
      { ...this.#caller, generationId: generation, assignments },
      options,
    );
    if (!this.#accepts(synced.outcome)) return undefined;
    counts.add('kafka: assignments');
    return { memberId, generation, partitions: [...synced.response.assignment], confirmedMs: 0 };
  }

  /** Returns whether a group request succeeded, and otherwise reacts to its error. */
  #accepts(outcome: Outcome): boolean {
    if (outcome === 'UNKNOWN_MEMBER_ID') this.#caller.memberId = '';
    if (outcome === 'FENCED_INSTANCE_ID') this.leave();
    return outcome === 'NONE';
  }

  async #work(membership: Membership): Promise<void> {
    this.#mustJoin = false;
    void this.#heartbeat(membership);
    let positions: Map<number, number> | undefined;
    while (!this.#mustJoin && !this.#isOver) {
      if (membership.partitions.length === 0) {
        await sleep(this.#client, heartbeatMs / 2);
        continue;
      }
      positions ??= await this.#committedOffsets(membership.partitions);
      const inputs = await this.#fetch(positions);
      if (inputs.length > 0 && !(await this.#transform(inputs, membership))) positions = undefined;
    }
  }

  async #heartbeat(membership: Membership): Promise<void> {
    const request = { ...this.#caller, generationId: membership.generation };
    for (;;) {
      await sleep(this.#client, heartbeatMs);
      if (this.membership !== membership) return;
      const sentMs = this.#client.world.scheduler.time.nowMs;
      const { outcome } = await this.#group.call(Heartbeat, request, { expected });
      if (this.membership !== membership) return;
      if (!this.#accepts(outcome)) break;
      membership.confirmedMs = sentMs;
    }
    this.#mustJoin = true;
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
    const { ledger, generations } = this.#parts;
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
        ...this.#caller,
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
