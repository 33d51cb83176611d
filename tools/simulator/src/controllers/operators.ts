/**
 * Simulated operators who change the quorum through the API. They add and remove controllers, bring them back with a
 * new disk, and replace those whose disk is gone. They make one request at a time, usually without waiting for the
 * previous one to take effect. Like a careful operator, they ensure that a majority keeps its disks (`survival.ts`).
 */

import { exponential } from '@fleetmq/faults/harness';
import { AdminService, type ControllerStatus } from '@fleetmq/gen/controller/admin';
import { apiVersion } from '@fleetmq/metadata';
import { ControllerCalls } from '@fleetmq/metadata/link';
import { isDomainError, type Random } from '@fleetmq/shared';
import { describeError } from '../failure.ts';
import { SimProcess } from '../process.ts';
import type { SimCluster } from './cluster.ts';
import type { MemberHistory, MemberRequestKind } from './member-history.ts';
import type { Reference } from './reference.ts';
import type { Seat } from './seat.ts';
import type { Survival } from './survival.ts';
import { callOptions, operatorAddress, type World } from './world.ts';

const version = apiVersion;
const timeoutMs = 6_000;
/** How long a newly started controller takes to respond. */
const startMs = 300;
/** The mean interval between checks for lost disks. */
const restMs = 300;

type Member = Pick<ControllerStatus, 'controllerId'>;

export interface OperatorParts {
  readonly cluster: SimCluster;
  readonly reference: Reference;
  readonly history: MemberHistory;
  readonly survival: Survival;
}

export class SimOperator {
  readonly #world: World;
  readonly #parts: OperatorParts;
  readonly #random: Random;
  readonly #process: SimProcess;
  readonly #calls: ControllerCalls;
  #isResting = false;
  #isBusy = false;

  constructor(world: World, parts: OperatorParts) {
    this.#world = world;
    this.#parts = parts;
    this.#random = world.random('operator');
    this.#process = new SimProcess({ name: 'operator', time: world.scheduler.time });
    const controllerIds = parts.cluster.seats.map(({ id }) => id);
    const who = { process: this.#process, address: operatorAddress, controllerIds, random: this.#random };
    this.#calls = new ControllerCalls(callOptions(world, who));
  }

  start(): void {
    this.#later();
  }

  /** Stops all changes, except for replacing controllers that have lost their disks. */
  rest(): void {
    this.#isResting = true;
  }

  /** Whether the operator has no work left. */
  get isDone(): boolean {
    return !this.#isBusy && this.#parts.survival.lost.length === 0;
  }

  #later(): void {
    const meanMs = this.#isResting ? restMs : this.#world.seed.memberChangeEveryMs;
    this.#process.after(exponential(this.#random, meanMs), () => void this.#operate());
  }

  async #operate(): Promise<void> {
    const names = Object.keys(this.#operations);
    const isCalm = this.#isResting || this.#world.seed.operators === 'replace';
    const name = isCalm ? 'replaceLost' : (this.#pick(names) as string);
    const { counts, trace } = this.#world;
    this.#isBusy = true;
    try {
      trace.note(`operator: ${name}`);
      if ((await this.#operations[name]?.()) === true) counts.add(`operator: ${name} ok`);
    } catch (error) {
      if (!isDomainError(error)) this.#world.fail('crash', 'an operator call threw', describeError(error));
      else counts.add(`operator: ${name} ${error.code}`);
    }
    this.#isBusy = false;
    this.#later();
  }

  /** All operations are equally likely. Each resolves with false if it had nothing to do. */
  readonly #operations: Record<string, () => Promise<boolean>> = {
    add: async () => this.add(this.#pick(await this.#outsiders())),
    addSpare: async () => this.add((await this.#outsiders()).find(({ isInUse }) => !isInUse)),
    addLearner: async () => this.add(this.#pick(await this.#outsiders()), { learnerOnly: true }),
    addAsItIs: async () => this.#addAsItIs(this.#pick(await this.#outsiders())),
    promote: async () => this.#promote(this.#pick((await this.#members()).filter(({ voter }) => !voter))),
    remove: async () => this.remove(this.#pick(await this.#members())),
    removeLeader: async () => this.remove((await this.#members()).find(({ leader }) => leader)),
    replace: async () => this.replace(this.#pick((await this.#members()).filter(({ voter }) => voter))),
    replaceLeader: async () => this.replace((await this.#members()).find(({ leader }) => leader)),
    removeLearner: async () => this.remove(this.#pick((await this.#members()).filter(({ voter }) => !voter))),
    replaceLost: () => this.#replaceLost(),
  };

  /** The quorum's members, according to its leader. */
  async #members(): Promise<readonly ControllerStatus[]> {
    const { controllers } = await this.#calls.unary(
      AdminService.method.listControllers,
      { version },
      { timeoutMs, idempotent: true },
    );
    return controllers;
  }

  async #outsiders(): Promise<readonly Seat[]> {
    const members = await this.#members();
    return this.#parts.cluster.seats.filter(({ id }) => members.every(({ controllerId }) => controllerId !== id));
  }

  /** Adds the controller with a new disk, unless it is already waiting to join. */
  async add(seat: Seat | undefined, { learnerOnly = false } = {}): Promise<boolean> {
    if (seat === undefined || !(await this.#prepare(seat))) return false;
    return this.#ask('add', seat, () => this.#addController(seat, learnerOnly));
  }

  /** Makes the seat's controller wait to be added. Resolves with false if that is not possible. */
  async #prepare(seat: Seat): Promise<boolean> {
    const { cluster, survival } = this.#parts;
    if (seat.isInUse && !seat.isDamaged && seat.life?.node?.memberStatus.state === 'joining') return true;
    if (!survival.isFree(seat)) return false;
    cluster.renew(seat);
    await this.#pause(startMs);
    return !seat.isDamaged;
  }

  /** Replaces a member with another controller in one step. */
  async replace(member: Member | undefined): Promise<boolean> {
    const { cluster, survival, history, reference } = this.#parts;
    const newcomer = this.#pick(await this.#outsiders());
    if (member === undefined || newcomer === undefined || !(await this.#prepare(newcomer))) return false;
    const replaced = cluster.seat(member.controllerId);
    if (!survival.mayRemove(replaced)) return false;
    const removal = history.asks('remove', replaced.id, reference.appliedIndex);
    try {
      return await this.#ask('add', newcomer, () => this.#replaceController(replaced, newcomer));
    } finally {
      // After the response, the removal is pending in the quorum's own membership state.
      history.ended(removal, false);
    }
  }

  /** Adds the controller with its current disk. The quorum must reject a disk that was removed. */
  async #addAsItIs(seat: Seat | undefined): Promise<boolean> {
    if (seat === undefined || !seat.isInUse || seat.isDamaged) return false;
    return this.#ask('add', seat, () => this.#addController(seat, false));
  }

  async #promote(learner: ControllerStatus | undefined): Promise<boolean> {
    if (learner === undefined) return false;
    const seat = this.#parts.cluster.seat(learner.controllerId);
    return this.#ask('add', seat, () => this.#addController(seat, false));
  }

  async remove(member: Member | undefined): Promise<boolean> {
    if (member === undefined) return false;
    const { cluster, survival } = this.#parts;
    const seat = cluster.seat(member.controllerId);
    if (!survival.mayRemove(seat)) return false;
    const force = this.#random.next() < 0.1;
    await this.#ask('remove', seat, () => this.#removeController(seat, force));
    // Some removed controllers are stopped, and the others have to discover their removal.
    if (this.#random.next() < 0.4 && survival.isFree(seat)) void cluster.retire(seat);
    return true;
  }

  /** Removes a controller that has lost its disk, and adds it again with a new one. */
  async #replaceLost(): Promise<boolean> {
    const { cluster, survival, reference } = this.#parts;
    const seat = this.#pick(survival.lost);
    if (seat === undefined) return false;
    const { confState } = reference.configurations.newest;
    const isLearner = confState.learners.includes(seat.id);
    if (!isLearner && !survival.mayRemove(seat)) return false;
    await this.#ask('remove', seat, () => this.#removeController(seat, false));
    if (!survival.isFree(seat)) return false;
    cluster.renew(seat);
    await this.#pause(startMs);
    return this.#ask('add', seat, () => this.#addController(seat, false));
  }

  async #addController({ id }: Seat, learnerOnly: boolean): Promise<void> {
    const controllerId = this.#random.next() < 0.5 ? id : 0;
    await this.#calls.unary(
      AdminService.method.addController,
      { version, controllerId, host: 'controller', port: id, learnerOnly },
      { timeoutMs },
    );
  }

  async #replaceController(replaced: Seat, { id }: Seat): Promise<void> {
    await this.#calls.unary(
      AdminService.method.replaceController,
      { version, replacedId: replaced.id, controllerId: id, host: 'controller', port: id },
      { timeoutMs },
    );
  }

  async #removeController({ id }: Seat, force: boolean): Promise<void> {
    await this.#calls.unary(AdminService.method.removeController, { version, controllerId: id, force }, { timeoutMs });
  }

  async #ask(kind: MemberRequestKind, { id }: Seat, call: () => Promise<void>): Promise<true> {
    const { history, reference } = this.#parts;
    const request = history.asks(kind, id, reference.appliedIndex);
    try {
      await call();
      history.ended(request, true);
    } catch (error) {
      history.ended(request, isDomainError(error) && error.code !== 'TIMEOUT' && !error.outcomeUnknown);
      throw error;
    }
    history.succeeded(request, reference.configurations);
    return true;
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#process.after(delayMs, resolve));
  }

  #pick<Value>(values: readonly Value[]): Value | undefined {
    return values[Math.floor(this.#random.next() * values.length)];
  }
}
