/** A group member and its incarnations. It leaves, is killed or is paused, and comes back as a new member. */
import type { Client } from '@fleetmq/client';
import type { Random } from '@fleetmq/shared';
import type { GroupLedger } from '../checks/group-ledger.ts';
import type { FleetHistory } from '../checks/history.ts';
import { type FleetWorld, lateName, topicName } from '../world.ts';
import { GroupCalls, groupId, type MemberKind } from './group-calls.ts';
import { Lives } from './lives.ts';
import { Membership } from './membership.ts';
import { openClient, openCoordinatorCalls } from './open-client.ts';
import { keepSuspecting } from './suspicions.ts';
import { Transformer } from './transformer.ts';

const awayMaxMs = 6_000;

export class SimMember {
  readonly #world: FleetWorld;
  readonly #history: FleetHistory;
  readonly #ledger: GroupLedger;
  readonly #random: Random;
  readonly #address: number;
  readonly #viaGateway: boolean;
  readonly #lives: Lives;
  #joined = 0;

  constructor(world: FleetWorld, history: FleetHistory, ledger: GroupLedger, address: number) {
    this.#world = world;
    this.#history = history;
    this.#ledger = ledger;
    this.#random = world.random(`member ${address}`);
    this.#address = address;
    this.#viaGateway = this.#random.next() < 0.5;
    const hasDoubles = world.seed.hasStaticMembers;
    const start = (): void => this.#live();
    this.#lives = new Lives(world, { random: this.#random, kind: 'members', awayMaxMs, start, hasDoubles });
  }

  start(): void {
    this.#live();
    void keepSuspecting(this.#world, this.#address, () => {
      const memberId = `m${this.#address}-${this.#joined}`;
      this.#ledger.suspected(memberId);
      return { groupId, memberId };
    });
  }

  #live(): void {
    const { scheduler, counts } = this.#world;
    const process = this.#lives.newProcess(`member-${this.#address}`);
    const client = openClient(this.#world, this.#address, this.#viaGateway, process);
    const membership = new Membership({
      client,
      transformer: this.#world.seed.transforms ? this.#transformer(client) : undefined,
      calls: new GroupCalls(openCoordinatorCalls(this.#world, this.#address, this.#viaGateway, process)),
      ledger: this.#ledger,
      history: this.#history,
      random: this.#random,
      nextMemberId: () => `m${this.#address}-${++this.#joined}`,
      kind: this.#kind,
      isNewest: () => this.#lives.isNewest(process),
      nowMs: () => scheduler.time.nowMs,
      count: (what) => counts.add(what),
      pass: (ms) => new Promise((resolve) => process.after(ms, resolve)),
    });
    void membership.run().then(() => this.#lives.ended(process));
    this.#lives.befall({ process, leave: () => membership.leave(), end: () => membership.die() });
  }

  /** Leaves the group until `comeBack` is called. */
  withdraw(): void {
    this.#lives.close();
  }

  comeBack(): void {
    this.#lives.open();
  }

  /** Stops injecting faults. The member keeps consuming. */
  rest(): void {
    this.#lives.rest();
  }

  get #kind(): MemberKind {
    const { hasStaticMembers, subscribesByPattern } = this.#world.seed;
    const instanceId = hasStaticMembers ? `i${this.#address}` : '';
    if (subscribesByPattern) return { instanceId, topics: [], topicPattern: `${topicName}|${lateName}` };
    return { instanceId, topics: [topicName], topicPattern: '' };
  }

  #transformer(client: Client): Transformer {
    return new Transformer({
      client,
      ledger: this.#ledger,
      history: this.#history,
      random: this.#random,
      transactionalId: `member-${this.#address}`,
      timeoutMs: this.#world.seed.transactionTimeoutMs,
    });
  }
}
