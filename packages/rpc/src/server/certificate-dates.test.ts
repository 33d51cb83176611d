import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dateFindings } from './certificate-dates.ts';

const day = 86_400_000;
const valid = (fromDay: number, toDay: number) => ({ fromMs: fromDay * day, toMs: toDay * day, commonName: 'x' });
const good = valid(0, 500);

test('a message says which certificate has expired, is not valid yet or will expire', () => {
  for (const [name, chain, expected] of [
    ['node', [good, good], /^$/],
    ['node', [valid(99.5, 100.5)], /^$/],
    ['node', [valid(0, 110)], /^the node certificate of broker 1 is valid only until/],
    ['node', [valid(0, 99)], /^the node certificate of broker 1 expired at 1970-04-10/],
    ['client_listener', [valid(101, 500)], /^the client_listener certificate of broker 1 is not valid yet/],
    ['node', [valid(0, 110), valid(0, 99)], /^the intermediate CA "x" of the node certificate .* expired at/],
    ['ca', [good, valid(0, 99)], /^the ca certificate "x" of broker 1 expired at/],
    ['ca', [valid(101, 500)], /^the ca certificate of broker 1 is not valid yet/],
    ['ca', [good, valid(101, 900)], /^$/],
  ] as const) {
    assert.match(dateFindings('broker 1', name, chain, 100 * day)[0]?.message ?? '', expected);
  }
});
