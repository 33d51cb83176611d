/**
 * Detects that the quorum has lost committed metadata, as it has after a restore from backup: a running broker reports
 * a version that the leader has never reached. The leader then commits nothing for as long as such heartbeats arrive.
 * Otherwise it would fence those brokers, and its versions would overtake theirs with a different history.
 */
import { type Clock, DomainError, type Logger } from '@fleetmq/shared';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import type { Proposals } from '../raft/propose.ts';
import type { LeaderView } from './leader-view.ts';

export interface LostMetadataOptions {
  readonly leader: LeaderView;
  readonly proposals: Pick<Proposals, 'suspend'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly sessionTimeoutMs: number;
}

const logIntervalMs = 60_000;

export class LostMetadata {
  readonly #options: LostMetadataOptions;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: LostMetadataOptions) {
    this.#options = options;
  }

  /**
   * Throws WRONG_CLUSTER if the broker's metadata is newer than the quorum's. `isMember` is false if the broker did not
   * name its cluster, as 0.2.0 does not; it may belong to another one, and so cannot suspend this one.
   */
  async check(beat: Heartbeat, isMember: boolean, signal: AbortSignal): Promise<void> {
    const { leader, proposals, clock, logger, sessionTimeoutMs } = this.#options;
    if (beat.metadataVersion <= leader.image.version) return;
    // A follower may have applied an entry, and sent it to the broker, before this node applied it.
    const { version } = await leader.confirmed(signal);
    if (beat.metadataVersion <= version) return;
    const text =
      `the controllers have older metadata (version ${version}) than broker ${beat.brokerId} ` +
      `(version ${beat.metadataVersion}): start them with their latest data directories, or accept the loss with quorum.recover`;
    if (isMember) proposals.suspend(new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 500 }), sessionTimeoutMs);
    if (clock.monotonicMs() - this.#loggedAtMs >= logIntervalMs) {
      this.#loggedAtMs = clock.monotonicMs();
      logger.error({ broker: beat.brokerId }, text);
    }
    throw new DomainError('WRONG_CLUSTER', text);
  }
}
