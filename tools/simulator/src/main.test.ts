import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

function simulate(...flags: readonly string[]) {
  return spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...flags], { encoding: 'utf8' });
}

test('a run reports its seeds as JSON', () => {
  const { status, stdout } = simulate('--seeds', '2', '-o', 'json');
  assert.equal(status, 0);
  assert.partialDeepStrictEqual(JSON.parse(stdout), { scenario: 'controllers', from: 1, seeds: 2 });
});

test('a non-numeric seed count is rejected instead of passing as an empty run', () => {
  const { status, stderr } = simulate('--seeds', '20,000');
  assert.equal(status, 2);
  assert.match(stderr, /--seeds takes a whole number of 1 or more, not "20,000"/);
});
