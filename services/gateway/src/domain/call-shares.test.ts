import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callShareNames, callsOf } from './call-shares.ts';

const sumOf = (names, limits) => names.reduce((sum, name) => sum + callsOf(name, limits), 0);

for (const limit of [256, 4_096, 16_384, 65_536]) {
  const limits = { 'calls-per-broker': limit };

  test(`the shares of an open cluster leave a tenth of ${limit} calls to ordinary callers`, () => {
    const withoutEndUsers = callShareNames.filter((name) => !name.startsWith('endUser'));
    assert.ok(sumOf(withoutEndUsers, limits) <= 0.9 * limit);
  });

  test(`scoped tokens leave backends a twentieth of their reserve of ${limit} calls, even with every share in use`, () => {
    // Writes and job calls count among the scoped tokens' own calls, which stop at the limit.
    const inReserve = callShareNames.filter((name) => name !== 'endUserWrites' && name !== 'endUserJobCalls');
    assert.ok(sumOf(inReserve, limits) <= 0.95 * limit);
  });
}
