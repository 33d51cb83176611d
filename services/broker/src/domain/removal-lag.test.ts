import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effectiveTopicConfig, groupsTopic } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { queueStepDelayMs, removalLagMs } from './removal-lag.ts';

const day = 86_400_000;
const table = { 'cleanup.policy': 'compact' };
const queue = { 'cleanup.policy': 'queue' };

for (const [what, name, settings, withBackup, without] of [
  ['an ordinary topic', 't', { 'max.compaction.lag.ms': '5' }, undefined, undefined],
  ['an erasable topic', 't', { erasable: 'true' }, day, day],
  ['a table', 't', table, 7 * day, undefined],
  ['a table with a minimum lag', 't', { ...table, 'min.compaction.lag.ms': '5' }, 7 * day + 5, undefined],
  ['a table with a maximum lag', 't', { ...table, 'max.compaction.lag.ms': '5' }, 5, 5],
  ['a queue', 't', queue, day, day],
  ['a queue with a maximum lag', 't', { ...queue, 'max.compaction.lag.ms': '5' }, 5, 5],
  ['the state of queues', queuesTopic, table, day, day],
  ['the state of groups', groupsTopic, table, undefined, undefined],
]) {
  test(`the lag of ${what}, with and without a backup`, () => {
    const config = effectiveTopicConfig({ name, config: new Map(Object.entries(settings)) }, { config: new Map() }, 1);
    const lags = [true, false].map((isOn) => removalLagMs(name, config, { isOn, retentionMs: 7 * day }));
    assert.deepEqual(lags, [withBackup, without]);
  });
}

test('a queue puts off a step by an eighth of its lag, and by at most an hour', () => {
  assert.deepEqual([8_000, day, Number.POSITIVE_INFINITY].map(queueStepDelayMs), [1_000, 3_600_000, 3_600_000]);
});
