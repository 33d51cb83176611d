/**
 * Gathers the evidence for `domain/servers/loss-risk.ts` on the controllers' leader. Followers never call each other until they
 * need a new leader, so it asks them to. It does so for each request, and in a cluster of servers also regularly, for the condition.
 */
import type { Clock, Logger, Timers } from '@fleetmq/shared';
import { SupervisedTask } from '@fleetmq/shared';
import {
  type Evidence,
  type LossRisk,
  lossRiskOf,
  type PeerCheck,
  withoutLapses,
} from '../../domain/servers/loss-risk.ts';
import type { BrokerSessions } from '../metadata/broker-sessions.ts';
import type { LeaderView } from '../metadata/leader-view.ts';
import type { RaftParts } from '../node-raft.ts';

export interface LossJudgeOptions extends Pick<RaftParts, 'leadership' | 'quorum' | 'driver' | 'peerChecks'> {
  readonly leader: LeaderView;
  readonly sessions: BrokerSessions;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

export interface Verdict extends LossRisk {
  /** The only reasons against are links or reports that have not been missing for long. */
  readonly isInDoubt: boolean;
}

const checkMs = 2_000;
/** One round may be lost. */
const reportLastsMs = 5_000;
const doubtMs = 10_000;

export class LossJudge implements AsyncDisposable {
  readonly #options: LossJudgeOptions;
  readonly #task: SupervisedTask;
  #reports = new Map<number, { readonly check: PeerCheck; readonly askedAtMs: number }>();
  #doubtSinceMs: number | undefined;

  constructor(options: LossJudgeOptions) {
    const { clock, timers, logger, leadership } = options;
    this.#options = options;
    this.#task = new SupervisedTask({ name: "checking the controllers' links", clock, logger }, (signal) =>
      this.#askAll(signal),
    );
    this.#task.start({ timers, delayMs: () => (this.isWatching ? checkMs : Number.POSITIVE_INFINITY) });
    leadership.addListener(() => {
      this.#doubtSinceMs = undefined;
      this.onChange();
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#task.stop();
  }

  /** Call this when the metadata or the members have changed. */
  onChange(): void {
    if (this.isWatching) this.#task.wake(checkMs);
  }

  /** Asks the controllers now, unless they are being asked already. */
  refresh(): Promise<void> {
    return this.#task.run();
  }

  verdict(): Verdict {
    const evidence = this.evidence();
    const risk = lossRiskOf(evidence);
    const nowMs = this.#options.clock.monotonicMs();
    const mayBeBrief = !risk.canLoseServer && lossRiskOf(withoutLapses(evidence)).canLoseServer;
    this.#doubtSinceMs = mayBeBrief ? (this.#doubtSinceMs ?? nowMs) : undefined;
    return { ...risk, isInDoubt: this.#doubtSinceMs !== undefined && nowMs - this.#doubtSinceMs < doubtMs };
  }

  evidence(): Evidence {
    const { leader, quorum, driver, sessions, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    return {
      view: leader.image,
      controllers: quorum.members(),
      isJoint: driver.confState.votersOutgoing.length > 0,
      checkOf: (controllerId) => {
        const report = this.#reports.get(controllerId);
        return report !== undefined && nowMs - report.askedAtMs < reportLastsMs ? report.check : undefined;
      },
      brokers: sessions.evidence(),
    };
  }

  /** Whether the evidence is kept current without a request. */
  get isWatching(): boolean {
    const { leadership, leader } = this.#options;
    return leadership.isReady && (leader.image.cluster.servers?.servers.length ?? 0) > 1;
  }

  async #askAll(signal: AbortSignal): Promise<void> {
    const { quorum, peerChecks, clock } = this.#options;
    const askedAtMs = clock.monotonicMs();
    const running = quorum.members().filter(({ isActive }) => isActive);
    const voterIds = running.filter(({ isVoter }) => isVoter).map(({ controllerId }) => controllerId);
    const asked = running.map(async ({ controllerId }) => {
      const check = await peerChecks.askOf(controllerId, voterIds, signal);
      return check === undefined ? [] : [[controllerId, { check, askedAtMs }] as const];
    });
    this.#reports = new Map((await Promise.all(asked)).flat());
  }
}
