/**
 * What a secured run adds to the fleet's workload. During the faults, guests make random visits while an operator
 * changes their ACLs, and a feeder keeps writing to their topics. After healing, every activity must work for allowed
 * guests.
 */
import type { Random } from '@fleetmq/shared';
import type { Phase } from '../checks/convergence.ts';
import { openClient } from '../clients/open-client.ts';
import { attempt, oneOf } from '../operations.ts';
import { clientNumberOf, type FleetWorld } from '../world.ts';
import { AclOperator } from './acl-operator.ts';
import { activities, recordActivities } from './activities.ts';
import { bob, browser, type Guest, guests, guestTopics, prefixes } from './identities.ts';
import { AccessLedger, type SecuredParts } from './ledger.ts';
import { describeVisit, type VisitPlan, visit } from './visit.ts';

const feedEveryMs = 400;
const visitMaxMs = 5_000;
/** The share of tokens that are logged out during their visit. */
const logoutRate = 0.5;
const progressWithinMs = 30_000;

export class SecuredWorkload {
  readonly ledger: AccessLedger;
  readonly #world: FleetWorld;
  readonly #parts: SecuredParts;
  readonly #random: Random;
  readonly #operator: AclOperator;
  #isResting = false;

  constructor(world: FleetWorld, parts: SecuredParts) {
    this.ledger = new AccessLedger(world, parts);
    this.#world = world;
    this.#parts = parts;
    this.#random = world.random('guests');
    this.#operator = new AclOperator(world);
  }

  /** Must finish before any other client calls. */
  prepare(): Promise<void> {
    return this.#operator.prepare();
  }

  start(): void {
    this.#operator.start();
    this.#feed(() => !this.#isResting);
    for (const guest of guests) void this.#keepVisiting(guest);
  }

  rest(): void {
    this.#isResting = true;
    this.#operator.rest();
  }

  /** A cluster that denied everything would pass all safety checks. `elapsedMs` is the time since the faults ended. */
  progressPhase(elapsedMs: number, lost: ReadonlySet<string>): Phase {
    const plans = [bob, browser].flatMap((guest) =>
      recordActivities.flatMap((activity) =>
        activity.routes.filter((route) => route !== 'internal listener').map((route) => ({ guest, activity, route })),
      ),
    );
    const waiting = new Map(plans.map((plan) => [describeVisit(plan), 'not tried yet']));
    const isWaiting = (): boolean => waiting.size > 0 && lost.size === 0;
    const tryUntilServed = async (plan: (typeof plans)[number], index: number): Promise<void> => {
      for (let round = 0; isWaiting(); round++) {
        await this.#operator.restore();
        // New names avoid waiting for the members and transactions of earlier visits.
        const resources = this.#resources('a', `a${index}-${round}`, `a${index}-${round}`);
        const fullPlan = { ...plan, ...resources, lastsMs: 2 * visitMaxMs, endsAtFirstRecord: true };
        const reason = await visit(this.#world, this.ledger, fullPlan);
        if (reason === undefined) break;
        waiting.set(describeVisit(plan), reason);
        await this.#world.scheduler.time.pass(3_000);
      }
      waiting.delete(describeVisit(plan));
    };
    return {
      name: 'allowed principals make progress within a bounded time',
      withinMs: elapsedMs + progressWithinMs,
      begin: () => {
        this.#feed(isWaiting);
        void Promise.all(plans.map(tryUntilServed));
      },
      wants: () => (isWaiting() ? waiting.entries().next().value?.join(': ') : undefined),
    };
  }

  async #keepVisiting(guest: Guest): Promise<void> {
    const random = this.#random;
    const suffix = (): string => oneOf(random, ['a', 'a', 'b']);
    while (!this.#isResting) {
      const activity = oneOf(random, activities);
      const lastsMs = (0.2 + 0.8 * random.next()) * visitMaxMs;
      await visit(this.#world, this.ledger, {
        guest,
        activity,
        route: oneOf(random, activity.routes),
        ...this.#resources(suffix(), suffix(), suffix()),
        lastsMs,
        endsAtFirstRecord: false,
        logoutAfterMs: random.next() < logoutRate ? random.next() * lastsMs : undefined,
      });
      await this.#world.scheduler.time.pass(random.next() * 500);
    }
  }

  #resources(
    topicSuffix: string,
    groupSuffix: string,
    transactionSuffix: string,
  ): Pick<VisitPlan, 'topic' | 'group' | 'transactionalId' | 'brokerId'> {
    const { image } = this.#parts.reference;
    const topic = prefixes.topic + topicSuffix;
    const topicId = image.topics().find(({ name }) => name === topic)?.topicId;
    return {
      topic,
      group: prefixes.group + groupSuffix,
      transactionalId: prefixes.transactional_id + transactionSuffix,
      // While the partition has no leader, any broker will do.
      brokerId: (topicId && image.partitions(topicId)[0]?.leaderId) || 1,
    };
  }

  /** Fresh records show whether a reader still receives any after it has lost its permission. */
  #feed(isWanted: () => boolean): void {
    const world = this.#world;
    const producer = openClient(world, clientNumberOf('feeder'), false).producer({ deliveryTimeoutMs: 5_000 });
    const feed = async (topic: string): Promise<void> => {
      while (isWanted()) {
        await attempt(world, 'records fed', () => producer.send(topic, this.ledger.sends(undefined, topic).value));
        await world.scheduler.time.pass(feedEveryMs);
      }
    };
    void Promise.all(guestTopics.map(feed));
  }
}
