import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { Refusals } from './refusals.ts';

const [one, two] = [1, 2].map((id) => ({ controllerId: id, host: 'c', port: id })) as [never, never];
const failed = (code?: string) => new DomainError('NOT_AVAILABLE', 'no', { cause: { code } });
const refused = failed('ECONNREFUSED');

test('the refusal age starts once every controller has refused, and resets when one may be reachable', () => {
  const refusals = new Refusals();
  const ageMs = (nowMs: number) => refusals.ageMs([one, two], nowMs);
  refusals.note(one, refused, 100);
  assert.equal(ageMs(900), 0, 'nobody has asked the second');
  refusals.note(two, failed('ENOTFOUND'), 400);
  refusals.note(one, refused, 700);
  assert.equal(ageMs(900), 500);
  for (const answer of [undefined, failed(), failed('ECONNRESET'), new DomainError('TIMEOUT', 'silence')]) {
    refusals.note(two, answer, 900);
    refusals.note(one, refused, 900);
    assert.equal(ageMs(2_000), 0);
    refusals.note(two, refused, 1_000);
    assert.equal(ageMs(2_000), 1_000);
  }
});
