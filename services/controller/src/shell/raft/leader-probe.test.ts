import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { LeaderProbe } from './leader-probe.ts';

const failure = (code: string) => new DomainError('NOT_AVAILABLE', 'cannot connect', { cause: { code } });

/** Runs a follower of controller 1 for two seconds, and returns what it did and when. */
async function follow({ controllerId = 2, error = failure('ECONNREFUSED'), onProbe, onCampaign }) {
  const actions: string[] = [];
  const leadership = { role: 'StateFollower', leaderId: 1, term: 5 };
  const node = {
    nowMs: 0,
    heardAtMs: 0,
    leadership,
    confState: { voters: [3, 1, 2] },
    forgetLeader() {
      actions.push(`forget ${node.nowMs}`);
      node.leadership = { ...leadership, leaderId: 0 };
    },
    campaign() {
      actions.push(`campaign ${node.nowMs}`);
      onCampaign?.(node);
    },
  };
  const unary = async () => {
    onProbe?.(node);
    throw error;
  };
  const ticks = new Set<() => void>();
  using _probe = new LeaderProbe({
    controllerId,
    driver: node,
    silenceMs: () => node.nowMs - node.heardAtMs,
    transportTo: () => ({ unary }),
    clock: { monotonicMs: () => node.nowMs },
    timers: { every: (_, tick) => ticks.add(tick) && { cancel: () => ticks.delete(tick) } },
    logger: silentLogger,
    heartbeatMs: 100,
    electionTimeoutMs: 1_000,
  });
  for (; node.nowMs < 2_000; node.nowMs += 100) {
    for (const tick of ticks) tick();
    await new Promise(setImmediate);
  }
  return actions.join(', ');
}

const enterNextTerm = (node) => Object.assign(node, { leadership: { role: 'StateCandidate', leaderId: 0, term: 6 } });
const hearLeader = (node) => Object.assign(node, { heardAtMs: node.nowMs });

for (const [name, options, expected] of [
  ['the first voter campaigns twice after a refusal', {}, 'forget 200, campaign 300, campaign 700'],
  ['the second voter has its turns in between', { controllerId: 3 }, 'forget 200, campaign 500, campaign 900'],
  ['a learner only forgets the leader', { controllerId: 4 }, 'forget 200'],
  ['an election that has begun is not disturbed', { onCampaign: enterNextTerm }, 'forget 200, campaign 300'],
  ['a busy leader stays', { error: new DomainError('TIMEOUT', 'no response') }, ''],
  ['a leader that resets a connection stays', { error: failure('ECONNRESET') }, ''],
  ['a leader that is heard during the probe stays', { onProbe: hearLeader }, ''],
  ['a refusal from an earlier term is ignored', { onProbe: enterNextTerm }, ''],
]) {
  test(name, async () => assert.equal(await follow(options), expected));
}
