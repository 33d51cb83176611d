/**
 * Brokers lose their power under load, all at once and one alone: nothing acknowledged is lost, nothing is stored twice, and all
 * replicas are the same. `npm run power` is the long form; see docs/internals/fault-testing.md.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatSummary, missingRequirement, runPower } from '@fleetmq/faults/power';
import { testSeed as seed } from '@fleetmq/shared/testing/seed';

const missing = await missingRequirement();

test(`all brokers lose power, and then one does; seed ${seed}`, {
  skip: missing ?? false,
}, async (t) => {
  const out = mkdtempSync(join(tmpdir(), 'fleetmq-power-'));
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const summary = await runPower({ seed, rounds: 2, kinds: ['all', 'one'], out, print });
  lines.push(...formatSummary(summary));
  for (const line of lines) t.diagnostic(line);
  assert.equal(summary.rounds, 2);
  assert.ok(summary.isGood, `${lines.join('\n')}\nhistory, logs and data: ${out}`);
  rmSync(out, { recursive: true });
});
