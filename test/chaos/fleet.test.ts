/**
 * Faults on whole fleets in network namespaces under load: all brokers are killed, a disk fails, clocks jump. Nothing
 * acknowledged is lost or stored twice, all replicas are the same, and writes resume. `npm run chaos -- --scenario fleet` is the long
 * form; see docs/internals/fault-testing.md.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatFleetSummary, missingFleetRequirement, runFleetChaos } from '@fleetmq/faults/chaos';
import { testSeed as seed } from '@fleetmq/shared/testing/seed';

const missing = await missingFleetRequirement();

test(`brokers are killed, a disk fails, and clocks jump; seed ${seed}`, {
  skip: missing ?? false,
}, async (t) => {
  const out = mkdtempSync(join(tmpdir(), 'fleetmq-chaos-'));
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const faults = ['kill-brokers', 'failing-disk', 'clock-jump'] as const;
  const summary = await runFleetChaos({ seed, minutes: 1, faults, out, print });
  lines.push(...formatFleetSummary(summary));
  for (const line of lines) t.diagnostic(line);
  assert.equal(summary.rounds, faults.length);
  assert.ok(summary.isGood, `${lines.join('\n')}\nhistory, logs and data: ${out}`);
  rmSync(out, { recursive: true });
});
