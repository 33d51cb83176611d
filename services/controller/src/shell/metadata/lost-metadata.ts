/**
 * Detects that the quorum has lost committed metadata, as it has after a restore from backup: a running broker reports
 * a version that the leader has never reached, or that was another change here. The leader then commits nothing for as
 * long as such heartbeats arrive. Otherwise it would fence those brokers, which can follow none of its changes.
 */
import { type Clock, DomainError, type Logger } from '@fleetmq/shared';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import { differentHistory, olderMetadata } from '../../domain/history-mismatch.ts';
import type { Proposals } from '../raft/propose.ts';
import type { LeaderView } from './leader-view.ts';
import type { MetadataFeed } from './metadata-feed.ts';

export interface LostMetadataOptions {
  readonly leader: LeaderView;
  readonly feed: Pick<MetadataFeed, 'isDivergent'>;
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

  /** Throws WRONG_CLUSTER if the broker's metadata is not in the quorum's history. */
  async check(beat: Heartbeat, signal: AbortSignal): Promise<void> {
    const { leader, feed, proposals, clock, logger, sessionTimeoutMs } = this.#options;
    const { brokerId, metadataVersion, metadataStamp = 0 } = beat;
    if (metadataVersion <= leader.image.version && !feed.isDivergent(metadataVersion, metadataStamp)) return;
    // A follower may have applied an entry, and sent it to the broker, before this node applied it.
    const { version } = await leader.confirmed(signal);
    const isAhead = metadataVersion > version;
    if (!isAhead && !feed.isDivergent(metadataVersion, metadataStamp)) return;
    const node = `broker ${brokerId}`;
    const error = isAhead ? olderMetadata(version, node, metadataVersion) : differentHistory(node, metadataVersion);
    const text = error.message;
    proposals.suspend(new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 500 }), sessionTimeoutMs);
    if (clock.monotonicMs() - this.#loggedAtMs >= logIntervalMs) {
      this.#loggedAtMs = clock.monotonicMs();
      logger.error({ broker: brokerId }, text);
    }
    throw error;
  }
}
