import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { checkOptions, is } from './check-options.ts';

const rules = { lingerMs: is.number(0, 100), name: is.string, verify: is.boolean, ids: is.listOf(is.integer(1, 9)) };
const check = (options, settings) => checkOptions('open()', options, rules, settings);

test('returns the options that are present, without those meant for another call', () => {
  const options = { lingerMs: 0, name: null, verify: undefined, unknown: undefined, other: 1 };
  assert.deepEqual(check(options, { shared: ['other'] }), { lingerMs: 0 });
});

test('names an unknown key, and what was probably meant', () => {
  for (const key of ['linger', 'lingerMS', 'linger.ms', 'lingreMs']) {
    const message = `open() does not accept "${key}": did you mean lingerMs?`;
    assert.throws(() => check({ [key]: 1 }), { code: 'INVALID_CONFIG', message });
  }
  assert.throws(() => check(runInNewContext('({ ssl: true })')), /"ssl": it accepts lingerMs, name, verify, ids$/);
  assert.throws(() => check({ ssl: true }, { hints: { ssl: 'use https' } }), /"ssl": use https$/);
});

test('names a wrong value and shows its type', () => {
  for (const [options, message] of [
    [{ lingerMs: '5' }, /lingerMs is "5", expected 0 to 100/],
    [{ lingerMs: Number.NaN }, /lingerMs is NaN/],
    [{ lingerMs: 5n }, /lingerMs is 5n/],
    [{ name: '\ud800' }, /name is "\\ud800", expected a well-formed string/],
    [{ verify: 'false' }, /verify is "false", expected true or false/],
    [{ ids: [1, 2.5] }, /ids is \[1, 2.5\]/],
    [{ ids: new Set([1]) }, /ids is a Set/],
    ['fast', /open\(\) was given "fast", expected an object/],
    [new Map(), /was given a Map/],
    [Promise.resolve({}), /was given a Promise/],
  ]) {
    assert.throws(() => check(options, { code: 'INVALID_REQUEST' }), { code: 'INVALID_REQUEST', message });
  }
});

test('an instance of a class may have getters and other members, but no misspelled option', () => {
  class Settings {
    logger = console;
    get lingerMs() {
      return 7;
    }
  }
  assert.deepEqual(check(new Settings()), { lingerMs: 7 });
  assert.throws(() => check(Object.assign(new Settings(), { linger_ms: 1 })), /did you mean lingerMs/);
});
