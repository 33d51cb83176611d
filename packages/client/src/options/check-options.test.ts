import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { checkOptions, is } from './check-options.ts';

const rules = { lingerMs: is.number(0, 100), name: is.string, verify: is.boolean, ids: is.listOf(is.integer(1, 9)) };
const check = (options, settings) => checkOptions('open()', options, rules, settings);

test('returns the known options that are present', () => {
  const options = { lingerMs: 0, name: null, verify: undefined };
  assert.deepEqual(check(options), { lingerMs: 0 });
});

test('names a mistaken key, and what was probably meant', () => {
  for (const key of ['linger', 'lingerMS', 'linger.ms', 'lingreMs', 'lingrMs', 'linggerMs', 'lingarMs']) {
    const message = `open() does not accept "${key}": did you mean lingerMs?`;
    assert.throws(() => check({ [key]: 1 }), { code: 'INVALID_CONFIG', message });
  }
  assert.throws(() => check(runInNewContext('({ ssl: true })'), { hints: { ssl: 'use https' } }), /"ssl": use https$/);
});

test('refuses every unknown key, whatever its value and the other keys', () => {
  for (const options of [{ linger: 1, lingerMs: 2 }, { linger: 'forever' }, { ssl: false }, { constructor: 1 }]) {
    assert.throws(() => check(options), /does not accept/);
  }
  assert.throws(() => check({ colour: 'red' }), /"colour": expected one of lingerMs, name, verify, ids$/);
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

test('an instance of a class may have getters, but no misspelled option', () => {
  class Settings {
    get lingerMs() {
      return 7;
    }
  }
  assert.deepEqual(check(new Settings()), { lingerMs: 7 });
  assert.throws(() => check(Object.assign(new Settings(), { verfy: true })), /did you mean verify/);
});
