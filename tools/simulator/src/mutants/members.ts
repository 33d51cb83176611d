/** Mutants of Raft membership changes: quorums, adding and removing members, and the order of changes. */
import { ConfProposals, LeadershipState, RaftDriver, SnapshotReceiver } from '@fleetmq/controller/sim';
import type { NodeId } from '@fleetmq/raft';
import { Configuration, jointVote, Leader, majorityCommitted, ProposalGate } from '@fleetmq/raft';
import type { LogIndex } from '@fleetmq/shared';
import type { SeedPart } from '../seed.ts';
import { type Mutant, method, patch, patchGetter, together } from './mutant.ts';
import {
  addBeforeFirstCommit,
  addLearnerAfterCompaction,
  addSlowLearner,
  electRemovedFollower,
  loseOutgoingMajority,
} from './scripts/members.ts';

/** Makes a leader commit what a majority of the chosen members has acknowledged. */
function commitByMajorityOf(choose: (configuration: Configuration) => Iterable<NodeId>): () => void {
  let isCommitting = false;
  return together(
    patch(Leader.prototype, 'quorumIndex', (real) => {
      return function quorumIndex(this: Leader) {
        isCommitting = true;
        const index: LogIndex = Reflect.apply(real, this, []);
        isCommitting = false;
        return index;
      };
    }),
    patch(Configuration.prototype, 'reachedByQuorum', (real) => {
      return function reachedByQuorum(this: Configuration, reached) {
        return isCommitting ? majorityCommitted(new Set(choose(this)), reached) : Reflect.apply(real, this, [reached]);
      };
    }),
  );
}

/** Hides the pending change while the next one is being proposed. */
function forgetOpenChange(): () => void {
  let isProposing = false;
  return together(
    patchGetter(ConfProposals.prototype, 'isBusy', () => false),
    patch(
      ConfProposals.prototype,
      'propose',
      (real) =>
        function propose(this: ConfProposals, step, next, options) {
          this.restored();
          isProposing = true;
          try {
            return real.call(this as never, step as never, next as never, options as never) as Promise<void>;
          } finally {
            isProposing = false;
          }
        },
    ),
    method(RaftDriver.prototype, 'unappliedConfChanges').withAnswer((changes) => (isProposing ? [] : changes)),
  );
}

/** Makes the core append a change although earlier entries that may hold one are not applied yet. */
function admitChangesAtOnce(): () => void {
  return patchGetter(ProposalGate.prototype, 'isChangeInFlight', () => false);
}

/** The membership changes constantly, and some members are slow or unreachable. */
const restless: SeedPart = {
  operators: 'change',
  controllers: 3,
  spares: 2,
  memberChangeEveryMs: 500,
  operationEveryMs: 200,
  faults: ['isolate', 'one-way', 'slow-disk', 'isolate-in-change'],
};

export const memberMutants: readonly Mutant[] = [
  {
    name: 'joint-commit-by-one-half',
    about: 'entries of a joint configuration are committed by a majority of its incoming half',
    caughtBy: 'committed is durable on a majority',
    seed: 9,
    fixed: restless,
    apply: () => commitByMajorityOf(({ voters }) => voters.incoming),
  },
  {
    name: 'joint-election-by-one-half',
    about: 'a leader of a joint configuration is elected by a majority of its incoming half',
    caughtBy: 'the term rises only after a majority of pre-votes',
    fixed: { spares: 1 },
    script: loseOutgoingMajority,
    apply: () =>
      patch(Configuration.prototype, 'tally', () => {
        return function tally(this: Configuration, votes) {
          return jointVote({ ...this.voters, outgoing: new Set() }, votes);
        };
      }),
  },
  {
    name: 'learner-counts',
    about: 'acknowledgments from learners count toward a commit',
    caughtBy: 'committed is durable on a majority',
    seed: 5,
    fixed: restless,
    apply: () =>
      commitByMajorityOf((configuration) => {
        const { voters, learners } = configuration.toConfState();
        return [...voters, ...learners];
      }),
  },
  {
    name: 'second-change-at-once',
    about: 'a membership change is proposed before the previous one is applied',
    caughtBy: 'one uncommitted configuration',
    seed: 2,
    fixed: restless,
    apply: () => together(forgetOpenChange(), admitChangesAtOnce()),
  },
  {
    name: 'change-before-own-term',
    about: 'a leader changes the members before it has committed an entry of its own term',
    caughtBy: 'a leader commits in its own term before it changes the members',
    fixed: { spares: 1 },
    script: addBeforeFirstCommit,
    apply: () =>
      together(
        patch(
          LeadershipState.prototype,
          'requireReady',
          (real) =>
            function requireReady(this: LeadershipState) {
              if (!this.isLeader) real.call(this as never);
            },
        ),
        patchGetter(LeadershipState.prototype, 'isReady', (_ready, { isLeader }) => isLeader),
        admitChangesAtOnce(),
      ),
  },
  {
    name: 'promoted-at-once',
    about: 'a learner is promoted before it has caught up',
    caughtBy: 'a promoted learner has caught up',
    fixed: { spares: 1 },
    script: addSlowLearner,
    apply: () =>
      method(RaftDriver.prototype, 'status').withAnswer((known) => {
        // This mutation is safe, because each status has its own copies.
        for (const progress of known.progress.values()) if (progress.isLearner) progress.match = known.lastIndex;
        return known;
      }),
  },
  {
    name: 'removed-disks-forgotten',
    about: 'removed disks are not recorded, so they can be added again',
    caughtBy: 'a removed disk never counts again',
    fixed: restless,
    apply: () =>
      method(ConfProposals.prototype, 'propose').withArguments(([step, next, options]) => [
        step,
        { ...next, retired: [] },
        options,
      ]),
  },
  {
    name: 'removed-leader-goes-on',
    about: 'a removed leader keeps leading',
    caughtBy: 'a removed leader steps down',
    script: electRemovedFollower,
    apply: () => method(Leader.prototype, 'reconfigure').withAnswer(() => 'continues'),
  },
  {
    name: 'learners-lost-in-snapshot',
    about: 'a snapshot is installed without the learners of its configuration',
    caughtBy: 'the cluster recovers within a bounded time',
    fixed: { spares: 1, snapshotEntries: 20 },
    script: addLearnerAfterCompaction,
    apply: () =>
      method(SnapshotReceiver.prototype, 'receive').withAwaited((received) => {
        const { message } = received;
        if (message?.snapshot === undefined) return received;
        const confState = { ...message.snapshot.confState, learners: [] };
        return { ...received, message: { ...message, snapshot: { ...message.snapshot, confState } } };
      }),
  },
];
