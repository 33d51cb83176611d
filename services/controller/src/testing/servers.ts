/** A cluster of servers without processes, for tests of the planner. Replicas catch up, and removed servers exit, at once. */
import assert from 'node:assert/strict';
import type { ServerImage, ServerRegistry } from '@fleetmq/metadata';
import { supportedFeatures } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import {
  type CreateTopicPlan,
  defaultPlanLimits,
  planCreateTopic,
  requireTopicByName,
} from '../domain/planning/plan.ts';
import { planServerRemoval } from '../domain/servers/plan-removal.ts';
import { type Action, planServers } from '../domain/servers/planner.ts';
import { planAdmission, planInvitation, serverOf } from '../domain/servers/registry.ts';
import { type ControllerFacts, isBrokerUp, type Situation } from '../domain/servers/situation.ts';
import { id, Machine, topicId } from './machine.ts';

export class ServerModel {
  readonly machine: Machine = Machine.at(22);
  readonly actions: Action[] = [];
  fullDisks: BrokerId[] = [];
  stalled: string[] = [];
  readonly #addresses = new Map([[1, { host: 'host-1', port: 7621 }]]);
  readonly #voters = new Set([1]);

  constructor() {
    this.start(1);
  }

  get situation(): Situation {
    const view = this.machine.image;
    const controllers = Array.from(this.#addresses, ([controllerId, address]): ControllerFacts => {
      const isActive = isBrokerUp(view, id(controllerId));
      return { controllerId, ...address, isVoter: this.#voters.has(controllerId), isActive, isCaughtUp: isActive };
    });
    const { fullDisks, stalled } = this;
    const registry = view.cluster.servers as ServerRegistry;
    return {
      view,
      registry,
      controllers,
      isJoint: false,
      fullDisks,
      stalled,
      bytesPerSecond: 100,
      mayLead: () => true,
    };
  }

  get voters(): string {
    return [...this.#voters].sort().join('');
  }

  /** The invitation expires at time 10. */
  invite(secretHash: string): void {
    const inviter = { serverId: id(1), host: 'host-1', port: 7600 };
    const registry = planInvitation(this.machine.image, inviter, { secretHash, expiresAtMs: 10, serverId: 0 }, 0);
    this.machine.do({ kind: 'alter-servers', registry });
  }

  admit(server: number): void {
    const { image } = this.machine;
    const applicant = {
      secretHash: `secret-${server}`,
      machineHash: `machine-${server}`,
      host: `host-${server}`,
      port: 7600,
      features: supportedFeatures,
    };
    this.invite(applicant.secretHash);
    this.machine.do({
      kind: 'alter-servers',
      registry: planAdmission(image, applicant, { nowMs: 0, whyEnded: () => undefined }),
    });
  }

  start(server: number, host = `host-${server}`): void {
    const endpoints = [{ listener: 'internal', host, port: 7611, tls: false } as const];
    this.machine.do({ ...this.machine.registration(server, { clean: true }), endpoints });
    this.machine.unfence(server);
  }

  join(...servers: number[]): this {
    for (const server of servers) {
      this.admit(server);
      this.start(server);
    }
    return this;
  }

  remove(server: number): this {
    const registry = planServerRemoval(this.situation, serverOf(this.machine.image, server) as ServerImage);
    this.machine.do({ kind: 'alter-servers', registry });
    return this;
  }

  create(name: string, given: Partial<CreateTopicPlan> = {}): this {
    const { image } = this.machine;
    const plan = {
      name,
      topicId: topicId(image.topicCount + 1),
      partitionCount: 1,
      replicationFactor: undefined,
      config: new Map(),
      assignments: [],
      ...given,
    };
    this.machine.do(planCreateTopic(image, plan, defaultPlanLimits));
    return this;
  }

  /** Formats each partition's set of replicas, for example as `123 124`. */
  replicas(name: string): string {
    const { image } = this.machine;
    return image
      .partitions(requireTopicByName(image, name).topicId)
      .map(({ replicas }) => replicas.toSorted().join(''))
      .join(' ');
  }

  /** Runs the planner until it has no action, and returns what it then reports. */
  settle({ copies = true } = {}): string {
    for (let round = 0; round < 1_000; round++) {
      if (copies) this.#catchUp();
      const { steps } = planServers(this.situation);
      const action = steps.find((each) => each.action)?.action;
      if (action === undefined) return steps[0]?.description ?? '';
      this.actions.push(action);
      this.#carryOut(action);
    }
    assert.fail('the planner does not come to rest');
  }

  #catchUp(): void {
    const { machine } = this;
    const { image } = machine;
    for (const partition of image.topics().flatMap((topic) => image.partitions(topic.topicId))) {
      const live = partition.replicas.filter((each) => isBrokerUp(image, each));
      if (partition.leaderId === 0 || live.length === partition.inSyncReplicas.length) continue;
      machine.do({
        kind: 'change-isr',
        ...partition,
        ...machine.life(partition.leaderId),
        inSyncReplicas: live.map((each) => machine.life(each)),
      });
    }
  }

  #carryOut(action: Action): void {
    const { machine } = this;
    switch (action.kind) {
      case 'connect-controller':
        this.#addresses.set(action.address.controllerId, action.address);
        return;
      case 'promote-controllers':
        for (const each of action.ids) this.#voters.add(each);
        return;
      case 'remove-controller':
        this.#voters.delete(action.id);
        this.#addresses.delete(action.id);
        machine.fence(action.id);
        return;
      case 'move-replicas':
        machine.do({
          kind: 'start-reassignment',
          reassignmentId: `r${machine.index}`,
          moves: action.moves,
          bytesPerSecondMax: 100,
          chosenBy: 'planner',
        });
        return;
      default:
        machine.do(action);
    }
  }
}
