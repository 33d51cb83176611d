/**
 * Members of a group leave, are killed, are paused and join under a steady load: every record is read and committed.
 * `npm run chaos -- --scenario groups` is the long form; see docs/internals/fault-testing.md.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatGroupSummary, runGroupChaos } from '@fleetmq/faults/chaos';
import { testSeed as seed } from '@fleetmq/shared/testing/seed';

test(`members leave, are killed, paused and added; seed ${seed}`, async (t) => {
  const out = mkdtempSync(join(tmpdir(), 'fleetmq-chaos-'));
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const faults = ['leave', 'kill', 'pause', 'join'] as const;
  const size = { members: 4, partitions: 24, sessionMs: 3_000 };
  const summary = await runGroupChaos({ ...size, seed, minutes: 1, faults, out, print });
  lines.push(...formatGroupSummary(summary));
  for (const line of lines) t.diagnostic(line);
  assert.equal(summary.rounds, faults.length);
  assert.ok(summary.isGood, `${lines.join('\n')}\ndiaries: ${out}`);
  rmSync(out, { recursive: true });
});
