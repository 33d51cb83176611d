import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eraseJob, Queue, QueueCoordinator, UnfinishedRuns } from '@fleetmq/coordinator';
import { Trimmer } from './trimmer.ts';

test('the list names an erased unread job, but not the job that has taken its offset under another leader', async () => {
  const moment = {
    nowMs: 0,
    runningMs: 0,
    wallMs: 9_000,
    settings: { leaseMs: 1, keepResultsMs: 0 },
  };
  const queue = new Queue(new QueueCoordinator().open('t'), {}, moment, () => undefined);
  const erased = { partition: 0, offset: 2, key: 0, id: '', addedMs: 1, dueMs: 0, error: '' };
  eraseJob(queue, erased, moment);
  const reader = { hasRecords: true, leaderStartOffset: 0, findEnd: async () => 0 };
  const runner = { queue, readers: [reader], topic: { topicId: 't' }, moment: () => moment, commit: async () => 0 };
  const isNeeded = [];
  const peers = {
    leaderEpochOf: () => isNeeded.length,
    retain: (_place, { runs }) => isNeeded.push(new UnfinishedRuns(runs).hasAny(2, 3)),
  };
  const trimmer = new Trimmer(runner, peers);
  for (const [highWatermark, jobs] of [
    [5, [{ fields: erased }]],
    [5, []],
    [2, []],
    [5, [{ fields: { ...erased, addedMs: 2 } }]],
  ]) {
    Object.assign(reader, { highWatermark, peek: async () => ({ jobs, nextOffset: Infinity }) });
    await trimmer.run(0);
  }
  assert.deepEqual(isNeeded, [false, false, true, true]);
});
