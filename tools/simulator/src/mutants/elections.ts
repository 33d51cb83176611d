/** Mutants of elections: who may vote, who wins, and when an election starts. */
import { RaftIdentity, RaftInbox } from '@fleetmq/controller/sim';
import { Configuration, Leader, Log, Protocol } from '@fleetmq/raft';
import { calmNetwork } from '../seed.ts';
import { type Mutant, method, patch, twist } from './mutant.ts';
import {
  askLongerLogForVote,
  campaignWithShorterLog,
  cutFollowerFromLeader,
  isolateLeader,
  restartTogether,
} from './scripts/raft.ts';

export const electionMutants: readonly Mutant[] = [
  {
    name: 'two-votes',
    about: 'a second candidate in the same term also gets a vote',
    caughtBy: 'a vote is durable before it is sent',
    script: askLongerLogForVote,
    apply: () =>
      method(RaftInbox.prototype, 'ask').withAwaited((answer, [message]) => {
        const isRefusal = answer.type === 'MsgVoteResp' && answer.reject && answer.term === message.term;
        return isRefusal ? { ...answer, reject: false } : answer;
      }),
  },
  {
    name: 'elected-by-one-less',
    about: 'a candidate wins with one vote less than a majority',
    caughtBy: 'a leader has the votes of a majority',
    apply: () =>
      method(Configuration.prototype, 'tally').withArguments(([votes], { voters }) => {
        const silent = [...voters.incoming].find((id) => !votes.has(id));
        return [silent === undefined ? votes : new Map(votes).set(silent, true)];
      }),
  },
  {
    name: 'no-pre-vote',
    about: 'a partitioned node keeps increasing its term',
    caughtBy: 'the term rises only after a majority of pre-votes',
    apply: () => method(Protocol.prototype, 'campaign').withArguments(([round]) => [round ?? 'election']),
  },
  {
    name: 'timeouts-not-random',
    about: 'all nodes draw the same election timeout',
    caughtBy: 'the cluster recovers within a bounded time',
    fixed: { lockstep: true, network: calmNetwork(40, 0) },
    script: restartTogether,
    twists: twist(({ random }) => ({ random: { next: () => 0.5, bytes: (length) => random.bytes(length) } })),
  },
  {
    name: 'stranger-accepted',
    about: 'a wiped disk keeps its old identity',
    caughtBy: { crash: /this node has lost entries/ },
    seed: 4,
    fixed: { faults: ['wiped-disk', 'isolate', 'isolate-leader', 'kill'] },
    apply: () =>
      patch(
        RaftIdentity.prototype,
        'check',
        (real) =>
          async function check(this: RaftIdentity, envelope, claim) {
            try {
              return await (real.call(this as never, envelope as never, claim as never) as Promise<number>);
            } catch (error) {
              if (envelope === undefined) throw error;
              return envelope.senderId;
            }
          },
      ),
  },
  {
    name: 'vote-for-shorter-log',
    about: "a voter does not check that the candidate's log is up to date",
    caughtBy: 'a leader has every committed entry',
    script: campaignWithShorterLog,
    apply: () => patch(Log.prototype, 'isAheadOf', () => () => false),
  },
  {
    name: 'no-check-quorum',
    about: 'a leader that cannot reach a majority keeps leading',
    caughtBy: 'a leader without a majority steps down',
    script: isolateLeader,
    apply: () => patch(Leader.prototype, 'checkQuorum', () => () => 'continues'),
  },
  {
    name: 'no-lease',
    about: 'a node votes while it is in contact with a leader',
    caughtBy: 'no node votes while in contact with a leader',
    fixed: { operationEveryMs: 600_000 },
    script: cutFollowerFromLeader,
    apply: () =>
      method(RaftInbox.prototype, 'ask').withArguments(([message, options]) => {
        const isVote = message.type === 'MsgVote' || message.type === 'MsgPreVote';
        return [isVote ? { ...message, transfer: true } : message, options];
      }),
  },
  {
    name: 'handed-to-who-lags',
    about: 'leadership is transferred before the target has the whole log',
    caughtBy: 'leadership goes only to a node with the whole log',
    seed: 2,
    fixed: { faults: ['transfer', 'slow-disk'] },
    apply: () => patch(Leader.prototype, 'hasWholeLog', () => () => true),
  },
];
