/**
 * Keeps concurrent requests from passing a limit together. A command is proposed only if it fits beside all those that
 * are in the log but not applied yet. If only they are in its way, it waits for them and is planned again, because they
 * may fail or create the same topic. `domain/planning/capacity.ts` has the rules.
 */

import type { MetadataImage } from '@fleetmq/metadata';
import type { BrokerId, Timers } from '@fleetmq/shared';
import { Waiters } from '@fleetmq/shared';
import type { MetadataCommand } from '../../domain/commands.ts';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import {
  type BrokerLimits,
  type CapacityLimits,
  capacityRefusal,
  receiversOf,
} from '../../domain/planning/capacity.ts';
import type { Proposals } from '../raft/propose.ts';
import type { CallOptions, LeaderView } from './leader-view.ts';

export interface CapacityGuardOptions extends Omit<CapacityLimits, 'brokers'> {
  readonly leader: LeaderView;
  readonly proposals: Pick<Proposals, 'propose' | 'unapplied' | 'untilApplied'>;
  readonly timers: Timers;
}

/** Several heartbeats. A broker that takes longer is probably down, and enforces its limit itself when it returns. */
const reportWaitMs = 1_500;

export class CapacityGuard {
  readonly #options: CapacityGuardOptions;
  readonly #limits: CapacityLimits;
  /** These are not replicated, so a new leader learns them from the first heartbeats. */
  readonly #brokers = new Map<BrokerId, number>();
  readonly #reports = new Waiters();

  constructor(options: CapacityGuardOptions) {
    this.#options = options;
    this.#limits = { topicsMax: options.topicsMax, partitionsMax: options.partitionsMax, brokers: this.#brokers };
  }

  onHeartbeat({ brokerId, partitionsMax }: Pick<Heartbeat, 'brokerId' | 'partitionsMax'>): void {
    this.#brokers.set(brokerId, partitionsMax ?? Number.POSITIVE_INFINITY);
    this.#reports.check();
  }

  /** Throws LIMIT_EXCEEDED if the command does not fit in the applied metadata. */
  check(command: MetadataCommand): void {
    const refusal = capacityRefusal(this.#options.leader.image, this.#limits, command);
    if (refusal !== undefined) throw refusal;
  }

  /** Proposes a command whose plan cannot change. */
  async propose(command: MetadataCommand, signal: AbortSignal): Promise<void> {
    const propose = () => this.#options.proposals.propose(command, signal);
    await this.run({ signal, validateOnly: false }, () => command, propose);
  }

  /** Runs `plan` like `LeaderView.plan`. `carryOut` must propose the command before its first `await`. */
  async run<Command extends MetadataCommand, Result>(
    call: CallOptions,
    plan: (image: MetadataImage, brokers: BrokerLimits) => Command,
    carryOut: (command: Command) => Promise<Result>,
  ): Promise<Result> {
    const { leader, proposals } = this.#options;
    for (;;) {
      const command = await leader.plan(call, (image) => {
        const planned = plan(image, this.#brokers);
        this.check(planned);
        return planned;
      });
      const unknown = receiversOf(leader.image, command).filter((brokerId) => !this.#isKnown(brokerId));
      if (unknown.length > 0) await this.#untilReported(unknown, call.signal);
      else if (call.validateOnly || !capacityRefusal(leader.image, this.#limits, command, proposals.unapplied())) {
        return await carryOut(command);
      } else await proposals.untilApplied(call.signal);
    }
  }

  /** Only an active broker is worth waiting for. */
  #isKnown(brokerId: BrokerId): boolean {
    return this.#brokers.has(brokerId) || this.#options.leader.image.broker(brokerId)?.state !== 'active';
  }

  async #untilReported(brokerIds: readonly BrokerId[], signal: AbortSignal): Promise<void> {
    const limits = { timers: this.#options.timers, timeoutMs: reportWaitMs, signal };
    await this.#reports.until(() => brokerIds.every((brokerId) => this.#isKnown(brokerId)), limits);
    signal.throwIfAborted();
    for (const brokerId of brokerIds) if (!this.#isKnown(brokerId)) this.onHeartbeat({ brokerId });
  }
}
