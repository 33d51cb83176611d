import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '@fleetmq/shared/node';
import { brokerSchema } from '../config.ts';
import { gracePeriods } from './configured-limits.ts';

for (const [settings, memberMs, workerMs] of [
  [[], 5_000, 5_000],
  [['disconnect-grace-ms=0'], undefined, undefined],
  [['session-timeout-ms=2min'], undefined, 5_000],
  [['session-timeout-ms=2min', 'disconnect-grace-ms=8s'], 8_000, 8_000],
  [['heartbeat-ms=2s', 'disconnect-grace-ms=1s'], 6_000, 3_000],
]) {
  test(`the grace periods with ${settings.join(' and ') || 'the defaults'}`, () => {
    const flags = [
      '--node.id=1',
      '--security.mode=open',
      '--controllers=127.0.0.1:1',
      '--data.folder=data',
      ...settings.map((each) => `--groups.${each}`),
    ];
    assert.deepEqual(gracePeriods(loadConfig({ schema: brokerSchema, flags }).config), { memberMs, workerMs });
  });
}
