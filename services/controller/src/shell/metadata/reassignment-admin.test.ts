import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type LogIndex, type PartitionId, seededRandom, type Term } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { Machine, topicId } from '../../testing/machine.ts';
import { LeadershipState } from '../raft/leadership.ts';
import { LeaderView } from './leader-view.ts';
import { ReassignmentAdmin } from './reassignment-admin.ts';

/** One partition moves from brokers 1 and 2 to broker 3, as reassignment `r`. */
function moving() {
  const machine = Machine.at(2, 1, 2);
  machine.register(3);
  machine.unfence(3);
  machine.move([3], 'r');
  const term = 5 as Term;
  const leadership = new LeadershipState(new Map(), { role: 'StateLeader', leaderId: 1, term });
  leadership.applied(term);
  const image = () => machine.image;
  const unused = () => assert.fail('nothing is proposed');
  const time = new HandClock();
  const reassignments = new ReassignmentAdmin({
    leader: new LeaderView({ image, leadership, reads: { read: unused } }),
    appliedIndex: () => machine.index as LogIndex,
    leadership,
    proposals: { propose: unused } as never,
    random: seededRandom(1),
    timers: time.timers,
  });
  const watch = reassignments.watch('r', new AbortController().signal);
  return { machine, reassignments, time, watch };
}

test('a watch sees a reassignment finish while it is reading the progress', async () => {
  const { machine, reassignments, time, watch } = moving();
  assert.equal((await watch.next()).value?.reassignment.endedAtMs, 0);
  const next = watch.next();
  machine.changeIsr(1, [1, 2, 3]);
  const reassignment = machine.image.reassignment('r');
  assert.ok(reassignment !== undefined && reassignment.endedAtMs > 0);
  reassignments.onEvents([{ kind: 'reassignment-changed', reassignment }]);
  time.moveTo(1_000);
  assert.deepEqual((await next).value?.reassignment, reassignment);
});

test('a watch does not emit an update for every heartbeat that reports copied bytes', async () => {
  const { machine, reassignments, time, watch } = moving();
  const copied: number[] = [];
  const follow = async (): Promise<void> => {
    for await (const { copiedBytes } of watch) copied.push(copiedBytes);
  };
  void follow();
  const told = { topicId: topicId(1), partition: 0 as PartitionId, totalBytes: 1_000 };
  for (let beat = 1; beat <= 100; beat++) {
    await setImmediate();
    reassignments.onMoving(machine.life(1), [{ ...told, copiedBytes: beat }]);
    if (beat % 50 === 0) time.moveTo(time.nowMs + 1_000);
  }
  await setImmediate();
  assert.deepEqual(copied, [0, 50, 100]);
});
