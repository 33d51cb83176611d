/**
 * Detects that the quorum has lost committed metadata, as it has after a restore from backup: a running broker reports a
 * version that the leader has never reached. Its heartbeat is rejected with an error that does not end its
 * registration, so it keeps serving.
 */
import { type Clock, DomainError, type Logger } from '@fleetmq/shared';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import type { LeaderView } from './leader-view.ts';

export interface LostMetadataOptions {
  readonly leader: LeaderView;
  readonly clock: Clock;
  readonly logger: Logger;
}

const logIntervalMs = 60_000;

export class LostMetadata {
  readonly #options: LostMetadataOptions;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: LostMetadataOptions) {
    this.#options = options;
  }

  /** Throws WRONG_CLUSTER if the broker's metadata is newer than the quorum's. */
  async check(beat: Heartbeat, signal: AbortSignal): Promise<void> {
    const { leader, clock, logger } = this.#options;
    if (beat.metadataVersion <= leader.image.version) return;
    // A follower may have applied an entry, and sent it to the broker, before this node applied it.
    const { version } = await leader.confirmed(signal);
    if (beat.metadataVersion <= version) return;
    const text =
      `the controllers have older metadata (version ${version}) than broker ${beat.brokerId} ` +
      `(version ${beat.metadataVersion}): start them with their latest data directories, or accept the loss with quorum.recover`;
    if (clock.monotonicMs() - this.#loggedAtMs >= logIntervalMs) {
      this.#loggedAtMs = clock.monotonicMs();
      logger.error({ broker: beat.brokerId }, text);
    }
    throw new DomainError('WRONG_CLUSTER', text);
  }
}
