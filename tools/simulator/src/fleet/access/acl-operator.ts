/** Sets up the ACLs of a secured run, and keeps adding and removing those of the guests while the faults last. */
import type { Client } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { type AclRule, apiVersion, type Grant, resourceTypes } from '@fleetmq/metadata';
import { ControllerCalls } from '@fleetmq/metadata/link';
import { toWireGrant } from '@fleetmq/security';
import type { Random } from '@fleetmq/shared';
import { callOptions } from '../../controllers/world.ts';
import { SimProcess } from '../../process.ts';
import { openClient } from '../clients/open-client.ts';
import { attempt, insist, oneOf } from '../operations.ts';
import { clientAddress, clientNumberOf, type FleetWorld } from '../world.ts';
import { ann, bob, eve, guestGrants, guestTopics, prefixes, workloadPrincipal } from './identities.ts';

const changeEveryMs = 400;
const timeoutMs = 3_000;

const allow = (principal: string, grant: Grant, host = '*'): AclRule => ({ principal, host, allow: true, ...grant });

const permanentRules: readonly AclRule[] = [
  ...resourceTypes.map((resourceType) =>
    allow(workloadPrincipal, { operation: 'ALL', resourceType, resourceName: '*', prefixed: false }),
  ),
  // Without this, clients would stop at the metadata and never reach the checks on the data path.
  allow('User:*', { operation: 'DESCRIBE', resourceType: 'topic', resourceName: prefixes.topic, prefixed: true }),
  allow(ann.principal, { operation: 'CREATE', resourceType: 'token', resourceName: '*', prefixed: false }),
  ...guestGrants.map((grant) => allow(eve.principal, grant, bob.host)),
];

/**
 * The rules that allow ann and bob everything. Those of bob name his address, which the gateway must therefore forward.
 */
const broadRules = guestGrants.flatMap((grant) => [allow(ann.principal, grant), allow(bob.principal, grant, bob.host)]);
const denyRules = broadRules.map((rule) => ({ ...narrowed(rule, 'a'), allow: false }));
const changingRules = [...broadRules, ...denyRules, ...broadRules.map((rule) => narrowed(rule, 'b'))];

export class AclOperator {
  readonly #world: FleetWorld;
  readonly #random: Random;
  readonly #admin: Client['admin'];
  #isOver = false;

  constructor(world: FleetWorld) {
    this.#world = world;
    this.#random = world.random('acl operator');
    this.#admin = openClient(world, clientNumberOf('acl operator'), true).admin;
  }

  /** Creates the first ACLs at the controllers, because no client is allowed anything yet. */
  async createRules(): Promise<void> {
    const world = this.#world;
    const { controllers } = world.seed;
    const process = new SimProcess({ name: 'acl operator', time: world.scheduler.time });
    const address = clientAddress + clientNumberOf('acl operator');
    const controllerIds = Array.from({ length: controllers }, (_, index) => index + 1);
    const calls = new ControllerCalls(callOptions(world, { process, address, controllerIds, random: this.#random }));
    const request = { version: apiVersion, acls: [...permanentRules, ...broadRules].map(toWireGrant) };
    await insist(world, () => calls.unary(AdminService.method.createAcls, request, { timeoutMs }));
  }

  /** Creates the first ACLs, and then the guests' topics. */
  async prepare(): Promise<void> {
    const world = this.#world;
    const { replicationFactor } = world.seed;
    await this.createRules();
    for (const topic of guestTopics) {
      await insist(world, () =>
        this.#admin.topics.create(topic, { partitions: 1, replicationFactor, ifNotExists: true }),
      );
    }
  }

  start(): void {
    void this.#run();
  }

  rest(): void {
    this.#isOver = true;
  }

  /** Allows ann and bob everything again. An earlier change that timed out can still take effect afterwards. */
  async restore(): Promise<void> {
    await insist(this.#world, async () => {
      await this.#admin.acls.create(broadRules, { timeoutMs });
      await this.#admin.acls.delete(denyRules, { timeoutMs });
    });
  }

  async #run(): Promise<void> {
    const { acls } = this.#admin;
    while (!this.#isOver) {
      const rule = oneOf(this.#random, changingRules);
      const isCreated = this.#random.next() < (rule.allow ? 0.6 : 0.4);
      await attempt(this.#world, `ACLs ${isCreated ? 'created' : 'deleted'}`, () =>
        isCreated ? acls.create(rule, { timeoutMs }) : acls.delete(rule, { timeoutMs }),
      );
      await this.#world.scheduler.time.pass(exponential(this.#random, changeEveryMs));
    }
  }
}

function narrowed(rule: AclRule, suffix: string): AclRule {
  return { ...rule, resourceName: rule.resourceName + suffix, prefixed: false };
}
