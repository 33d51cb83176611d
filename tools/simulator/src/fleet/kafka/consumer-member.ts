/**
 * One process of a member with `group.protocol=consumer`. Like Kafka's Java client, it heartbeats in the background,
 * changes its partitions between transactions, and sends a field only if it has changed or the last request failed.
 */
import { specialEpochs } from '@fleetmq/coordinator';
import { ConsumerGroupHeartbeat, type ConsumerGroupHeartbeatResponse } from '@fleetmq/kafka/messages';
import { groupId } from '../clients/group-calls.ts';
import { topicName } from '../world.ts';
import { Channel, type Outcome, sleep } from './channel.ts';
import type { KafkaClient } from './connection.ts';
import type { MemberState, Membership } from './generations.ts';
import { type MemberParts, Transformer } from './transformer.ts';

type Topics = NonNullable<ConsumerGroupHeartbeatResponse['assignment']>['topicPartitions'];

interface Assignment extends Membership {
  readonly topics: Topics;
}

const expected: readonly Outcome[] = [
  'UNKNOWN_MEMBER_ID',
  'FENCED_MEMBER_EPOCH',
  'FENCED_INSTANCE_ID',
  'UNRELEASED_INSTANCE_ID',
];
/** The rebalance timeout is longer than a run, so only the end of its session takes a partition from a member. */
const settings = { rebalanceTimeoutMs: 3_600_000, subscribedTopicNames: [topicName], serverAssignor: 'range' };
const rejoinMs = 500;

export class ConsumerMember implements MemberState {
  /** The assignment that the application is working on. */
  membership: Assignment | undefined;
  abandonedJoinMs: number = Number.NEGATIVE_INFINITY;
  isStandby = false;
  readonly #client: KafkaClient;
  readonly #parts: MemberParts;
  readonly #transformer: Transformer;
  readonly #group: Channel;
  readonly #caller: { readonly groupId: string; readonly memberId: string; readonly instanceId: string | null };
  /** The coordinator's latest assignment, or undefined if the member must join. */
  #latest: Assignment | undefined;
  /** The list of partitions that the coordinator is known to have. */
  #reported: Topics | undefined;
  #isLeaving = false;

  constructor(client: KafkaClient, parts: MemberParts) {
    this.#client = client;
    this.#parts = parts;
    this.#transformer = new Transformer(client, parts);
    this.#group = new Channel(client);
    this.#caller = { groupId, memberId: client.process.name, instanceId: parts.isStatic ? parts.name : null };
  }

  /** Resolves when the member has left or was fenced. */
  async run(): Promise<void> {
    await this.#transformer.init();
    while (!this.#isOver) {
      await this.#heartbeat();
      await Promise.all([this.#work(), this.#keepAlive()]);
    }
    const memberEpoch = this.#parts.isStatic ? specialEpochs.stop : specialEpochs.leave;
    await this.#group.attempt(ConsumerGroupHeartbeat, { ...this.#caller, memberEpoch }, {});
    this.#transformer.close();
    this.#group.close();
  }

  leave(): void {
    this.#isLeaving = true;
  }

  get #isOver(): boolean {
    return this.#isLeaving || this.#transformer.isFenced;
  }

  async #work(): Promise<void> {
    while (this.#latest !== undefined && !this.#isOver) {
      const assignment = this.#latest;
      this.membership = assignment;
      this.#client.world.counts.add('kafka: assignments');
      await this.#transformer.work(assignment, () => this.#latest !== assignment || this.#isOver);
    }
    this.membership = undefined;
  }

  async #keepAlive(): Promise<void> {
    while (this.#latest !== undefined && this.membership !== undefined) await this.#heartbeat();
  }

  /** Sends one heartbeat, and waits until the next is due. */
  async #heartbeat(): Promise<void> {
    const { time } = this.#client.world.scheduler;
    const sentMs = time.nowMs;
    const owned = this.membership?.topics ?? [];
    const request = {
      ...this.#caller,
      ...(this.#reported === undefined && settings),
      memberEpoch: this.#latest?.generation ?? specialEpochs.join,
      topicPartitions: owned === this.#reported ? null : owned,
    };
    const { outcome, response } = await this.#group.attempt(ConsumerGroupHeartbeat, request, {});
    this.#reported = outcome === 'NONE' ? owned : undefined;
    if (await this.#group.shouldRetry(ConsumerGroupHeartbeat, outcome, expected)) {
      if (this.#latest === undefined) this.abandonedJoinMs = time.nowMs;
      return;
    }
    if (outcome === 'NONE' && response !== undefined) this.#accept(response, sentMs);
    else this.#latest = undefined;
    this.isStandby = outcome === 'UNRELEASED_INSTANCE_ID';
    if (outcome === 'FENCED_INSTANCE_ID') this.leave();
    await sleep(this.#client, response?.heartbeatIntervalMs || rejoinMs);
  }

  #accept({ memberEpoch: generation, assignment }: ConsumerGroupHeartbeatResponse, confirmedMs: number): void {
    const topics = assignment?.topicPartitions ?? this.#latest?.topics ?? [];
    const partitions = topics.flatMap((each) => each.partitions);
    if (generation !== this.#latest?.generation || partitions.join() !== this.#latest.partitions.join()) {
      this.#latest = { memberId: this.#caller.memberId, generation, topics, partitions, confirmedMs };
      this.#parts.generations.assigned(this, this.#latest);
    }
    for (const each of [this.#latest, this.membership]) if (each !== undefined) each.confirmedMs = confirmedMs;
  }
}
