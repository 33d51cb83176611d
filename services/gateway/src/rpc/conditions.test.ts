import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionToProto } from '@fleetmq/rpc';
import { conditionCatalogue, conditionOf } from '@fleetmq/shared';
import { visibleConditions } from './conditions.ts';

const monitor = { allows: (_operation, type) => type === 'cluster' };

test('a monitor gets every hidden error once, without a name in any field', () => {
  for (const [code, { severity, isUnhealthy }] of Object.entries(conditionCatalogue)) {
    for (const type of ['topic', 'queue', 'group', 'transaction']) {
      const conditions = ['secret-a', 'secret-b', 'secret-b'].map((name, index) => {
        const finding = { code, subject: `${type} ${name}`, message: name, remedy: name, setting: name };
        return conditionToProto(conditionOf(finding, 'broker 1', 9_000 - index * 1_000));
      });
      const visible = visibleConditions(monitor, conditions);
      const summary = ['cluster', `${code} affects 2 ${type}s that you may not describe`, 7n, true];
      assert.deepEqual(
        visible.map(({ subject, message, startTime, unhealthy }) => [subject, message, startTime.seconds, unhealthy]),
        severity === 'error' || isUnhealthy ? [summary] : [],
      );
      assert.doesNotMatch(visible.flatMap(Object.values).join(), /secret/);
      assert.deepEqual(visibleConditions({ allows: () => false }, conditions), []);
      assert.deepEqual(visibleConditions({ allows: () => true }, conditions), conditions);
    }
  }
});
