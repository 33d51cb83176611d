import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { checkOptions, is, lenient } from './check-options.ts';
import { resemblanceOf } from './mistaken-keys.ts';

const rules = { lingerMs: is.number(0, 100), name: is.string, verify: is.boolean, ids: is.listOf(is.integer(1, 9)) };
const check = (options, settings) => checkOptions(lenient, 'open()', options, rules, settings);

test('returns the known options that are present', () => {
  const options = { lingerMs: 0, name: null, verify: undefined, unknown: undefined, other: 1 };
  assert.deepEqual(check(options), { lingerMs: 0 });
});

test('names a mistaken key, and what was probably meant', () => {
  for (const key of ['linger', 'lingerMS', 'linger.ms', 'lingreMs', 'lingrMs', 'linggerMs', 'lingarMs']) {
    const message = `open() does not accept "${key}": did you mean lingerMs?`;
    assert.throws(() => check({ [key]: 1 }), { code: 'INVALID_CONFIG', message });
  }
  assert.throws(() => check(runInNewContext('({ ssl: true })'), { hints: { ssl: 'use https' } }), /"ssl": use https$/);
});

test('accepts a similar key if the option is also given, or if its value is not valid for the option', () => {
  assert.deepEqual(check({ linger: 1, lingerMs: 2 }), { lingerMs: 2 });
  assert.deepEqual(check({ linger: 'forever' }), {});
  assert.deepEqual(check({ ssl: false }, { hints: { ssl: 'use https' } }), {});
});

test('ordinary keys are not mistaken for options', () => {
  const options = `topic key value headers partition timestamp context url brokers tls auth ping clock clientId tracing
    group from until commit rackId instanceId signal acks force config levels id set remove retry`.split(/\s+/);
  const ordinary = `uid ids type name data host port path uri urls url2 ttl time date keys _key values content contact
    comment commits readers leaders topicId partitions partitionKey timestamps tracking trackId clientIp client clients
    groups author authors lock block pin ring single signed source forced label unit region logger CLIENT_ID URL`;
  for (const key of ordinary.split(/\s+/)) assert.equal(resemblanceOf(key, options), undefined, key);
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
  assert.throws(() => check(Object.assign(new Settings(), { verfy: true })), /did you mean verify/);
});
