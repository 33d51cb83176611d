/** Formats configurations, their changes and the members' progress. Programs may parse this output, so it never changes. */
import type { ConfChange, ConfChangeSingle, ConfChangeType } from '../membership/conf-change.ts';
import type { JointConfig, MajorityConfig } from '../membership/quorum.ts';
import type { Progress, ProgressMap, TrackerConfig } from '../status.ts';
import { sortedIds } from '../values/ids.ts';
import type { ConfState } from '../values/state.ts';
import { bracketed, joined, lines } from './text.ts';

/** `Voters:[1 2] VotersOutgoing:[] Learners:[3] LearnersNext:[] AutoLeave:false` */
export function describeConfState(state: ConfState): string {
  return joined([
    `Voters:${bracketed(state.voters)}`,
    `VotersOutgoing:${bracketed(state.votersOutgoing)}`,
    `Learners:${bracketed(state.learners)}`,
    `LearnersNext:${bracketed(state.learnersNext)}`,
    `AutoLeave:${state.autoLeave}`,
  ]);
}

/** `(1 2 3)` */
export function describeMajority(config: MajorityConfig): string {
  return `(${sortedIds(config).join(' ')})`;
}

/** `(1 2)&&(1)`. The outgoing half is omitted if it is empty. */
export function describeVoters({ incoming, outgoing }: JointConfig): string {
  return joined([describeMajority(incoming), outgoing.size > 0 && describeMajority(outgoing)], '&&');
}

/** `voters=(1 2)&&(1) learners=(3) learners_next=(4) autoleave` */
export function describeConfig({ voters, learners, learnersNext, autoLeave }: TrackerConfig): string {
  return joined([
    `voters=${describeVoters(voters)}`,
    learners.size > 0 && `learners=${describeMajority(learners)}`,
    learnersNext.size > 0 && `learners_next=${describeMajority(learnersNext)}`,
    autoLeave && 'autoleave',
  ]);
}

/** `StateReplicate match=3 next=5 inflight=1` */
export function describeProgress(progress: Progress): string {
  const { state, match, next, pendingSnapshot, inflights } = progress;
  return joined([
    `${state} match=${match} next=${next}`,
    progress.isLearner && 'learner',
    progress.isPaused && 'paused',
    pendingSnapshot > 0 && `pendingSnap=${pendingSnapshot}`,
    !progress.recentActive && 'inactive',
    inflights.count > 0 && `inflight=${inflights.count}${inflights.isFull ? '[full]' : ''}`,
  ]);
}

/** Formats one line per member, in ascending ID order. */
export function describeProgressMap(progress: ProgressMap): string {
  return lines(sortedIds(progress.keys()).map((id) => `${id}: ${describeProgress(progress.get(id) as Progress)}`));
}

const operationLetters: Readonly<Record<ConfChangeType, string>> = {
  ConfChangeAddNode: 'v',
  ConfChangeAddLearnerNode: 'l',
  ConfChangeRemoveNode: 'r',
  ConfChangeUpdateNode: 'u',
};

/** `v1 l2 r3 u4` */
export function describeChanges(changes: readonly ConfChangeSingle[]): string {
  return joined(changes.map(({ type, nodeId }) => `${operationLetters[type]}${nodeId}`));
}

/** `{ConfChangeTransitionAuto [{ConfChangeAddNode 2}] []}` */
export function describeConfChange(change: ConfChange): string {
  const context = bracketed(change.context);
  if (change.kind === 'one-step') return `{${change.type} ${change.nodeId} ${context} 0}`;
  const operations = change.changes.map(({ type, nodeId }) => `{${type} ${nodeId}}`);
  return `{${change.transition} ${bracketed(operations)} ${context}}`;
}
