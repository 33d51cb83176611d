/** One process of a member of a classic group, with an eager assignor. */
import { Heartbeat, JoinGroup, LeaveGroup, SyncGroup } from '@fleetmq/kafka/messages';
import { groupId } from '../clients/group-calls.ts';
import { Channel, type Outcome, sleep } from './channel.ts';
import type { KafkaClient } from './connection.ts';
import type { MemberState, Membership } from './generations.ts';
import { memberErrors } from './producer.ts';
import { type MemberParts, Transformer } from './transformer.ts';

const expected: readonly Outcome[] = [...memberErrors, 'REBALANCE_IN_PROGRESS'];
const heartbeatMs = 1_000;

export class KafkaMember implements MemberState {
  membership: Membership | undefined;
  abandonedJoinMs: number = Number.NEGATIVE_INFINITY;
  readonly #client: KafkaClient;
  readonly #parts: MemberParts;
  readonly #transformer: Transformer;
  readonly #group: Channel;
  readonly #caller: { readonly groupId: string; readonly groupInstanceId: string | null; memberId: string };
  #mustJoin = false;
  #isLeaving = false;

  constructor(client: KafkaClient, parts: MemberParts) {
    this.#client = client;
    this.#parts = parts;
    this.#transformer = new Transformer(client, parts);
    this.#group = new Channel(client);
    this.#caller = { groupId, groupInstanceId: parts.isStatic ? parts.name : null, memberId: '' };
  }

  /** Resolves when the member has left or was fenced. */
  async run(): Promise<void> {
    await this.#transformer.init();
    while (!this.#isOver) {
      this.membership = await this.#join();
      if (this.membership !== undefined) await this.#work(this.membership);
      this.membership = undefined;
    }
    if (!this.#parts.isStatic) await this.#group.attempt(LeaveGroup, this.#caller, {});
    for (const each of [this.#transformer, this.#group]) each.close();
  }

  leave(): void {
    this.#isLeaving = true;
  }

  get #isOver(): boolean {
    return this.#isLeaving || this.#transformer.isFenced;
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
    await this.#transformer.work(membership, () => this.#mustJoin || this.#isOver);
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
}
