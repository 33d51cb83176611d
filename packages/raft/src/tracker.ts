/**
 * The active configuration, with each member's replication progress and, during an election, its vote. All of the
 * core's quorum decisions are made here.
 *
 * Invariants: every ID in the configuration has a progress entry; `progress` is in ascending ID order, so that messages
 * are sent in a stable order; learners are disjoint from the voters of both halves.
 */
import type { LogIndex } from '@fleetmq/shared';
import type { ConfState, NodeId } from './messages.ts';
import type { Progress } from './progress.ts';
import { type JointConfig, jointCommitted, jointVote, sortedIds, type VoteResult } from './quorum.ts';

export interface TrackerConfig {
  readonly voters: JointConfig;
  /** Whether the joint configuration is left automatically once it has been applied. */
  readonly autoLeave: boolean;
  readonly learners: ReadonlySet<NodeId>;
  /** Voters of the outgoing half that become learners when the joint configuration is left. */
  readonly learnersNext: ReadonlySet<NodeId>;
}

export const emptyConfig: TrackerConfig = {
  voters: { incoming: new Set(), outgoing: new Set() },
  autoLeave: false,
  learners: new Set(),
  learnersNext: new Set(),
};

export type ProgressMap = ReadonlyMap<NodeId, Progress>;

export interface Tally {
  readonly granted: number;
  readonly rejected: number;
  readonly result: VoteResult;
}

export class Tracker {
  #config: TrackerConfig = emptyConfig;
  #progress: ProgressMap = new Map();
  #votes = new Map<NodeId, boolean>();

  get config(): TrackerConfig {
    return this.#config;
  }

  get progress(): ProgressMap {
    return this.#progress;
  }

  switchTo(config: TrackerConfig, progress: ProgressMap): void {
    this.#config = config;
    this.#progress = new Map(sortedIds(progress.keys()).map((id) => [id, progress.get(id) as Progress]));
  }

  /** Replaces every member's progress without changing the configuration. */
  replaceProgress(create: (id: NodeId, isLearner: boolean) => Progress): void {
    this.#progress = new Map([...this.#progress].map(([id, { isLearner }]) => [id, create(id, isLearner)]));
  }

  confState(): ConfState {
    return {
      voters: sortedIds(this.#config.voters.incoming),
      votersOutgoing: sortedIds(this.#config.voters.outgoing),
      learners: sortedIds(this.#config.learners),
      learnersNext: sortedIds(this.#config.learnersNext),
      autoLeave: this.#config.autoLeave,
    };
  }

  isOnlyVoter(id: NodeId): boolean {
    const { incoming, outgoing } = this.#config.voters;
    return incoming.size === 1 && outgoing.size === 0 && incoming.has(id);
  }

  /** Returns the highest index that is durable on a quorum, or Infinity if there are no voters. */
  committed(): LogIndex {
    return jointCommitted(this.#config.voters, (id) => this.#progress.get(id)?.match) as LogIndex;
  }

  /** Whether a quorum has responded since the last check. */
  isQuorumActive(): boolean {
    const votes = new Map<NodeId, boolean>();
    for (const [id, progress] of this.#progress) if (!progress.isLearner) votes.set(id, progress.recentActive);
    return jointVote(this.#config.voters, votes) === 'VoteWon';
  }

  resetVotes(): void {
    this.#votes = new Map();
  }

  /** Only a node's first vote counts. */
  recordVote(id: NodeId, granted: boolean): void {
    if (!this.#votes.has(id)) this.#votes.set(id, granted);
  }

  tallyVotes(): Tally {
    let granted = 0;
    let rejected = 0;
    for (const [id, progress] of this.#progress) {
      const vote = progress.isLearner ? undefined : this.#votes.get(id);
      if (vote === true) granted++;
      else if (vote === false) rejected++;
    }
    return { granted, rejected, result: jointVote(this.#config.voters, this.#votes) };
  }
}
