/**
 * The leader's view of the metadata, for planning and validating commands. A deposed leader may not know that it is
 * deposed, so every rejection is checked again against metadata that a quorum has confirmed (ReadIndex). Otherwise a
 * client could be told that a topic exists after the new leader has deleted it. Accepted requests need no confirmation,
 * because the log decides their outcome.
 */
import type { MetadataImage } from '@fleetmq/metadata';
import { isDomainError } from '@fleetmq/shared';
import type { LeadershipState } from '../raft/leadership.ts';
import type { LinearReads } from '../raft/linear-reads.ts';

export interface LeaderViewOptions {
  readonly image: () => MetadataImage;
  readonly leadership: LeadershipState;
  readonly reads: Pick<LinearReads, 'read'>;
}

export interface CallOptions {
  readonly signal: AbortSignal;
  /** Makes the call a dry run, which only reports what would be done. */
  readonly validateOnly: boolean;
}

export class LeaderView {
  readonly #options: LeaderViewOptions;

  constructor(options: LeaderViewOptions) {
    this.#options = options;
  }

  get image(): MetadataImage {
    return this.#options.image();
  }

  /** Returns the metadata once a quorum has confirmed that it is current. */
  async confirmed(signal: AbortSignal): Promise<MetadataImage> {
    await this.#options.reads.read(signal);
    return this.image;
  }

  /**
   * Runs `plan` on the local metadata. If that throws, runs it again on confirmed metadata. With `validateOnly`, only
   * confirmed metadata is used. Throws NOT_LEADER on a follower.
   */
  async plan<Plan>({ validateOnly, signal }: CallOptions, plan: (image: MetadataImage) => Plan): Promise<Plan> {
    if (!validateOnly) {
      this.#options.leadership.requireReady();
      try {
        return plan(this.image);
      } catch (error) {
        if (!isDomainError(error)) throw error;
      }
    }
    return plan(await this.confirmed(signal));
  }
}
