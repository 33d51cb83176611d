import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toClientError } from '../rpc/errors.ts';
import { describeThrown } from './thrown.ts';

const refuse = () => assert.fail('unreadable');
const circular = { id: 1n };
circular.self = circular;
const ownCause = new Error('x');
ownCause.cause = ownCause;

test('describes every kind of thrown value', () => {
  for (const [thrown, text] of [
    [new Error('no'), 'Error: no'],
    [new Error('got [object Object]'), 'Error: got [object Object]'],
    ['no', 'no'],
    [undefined, 'undefined'],
    [null, 'null'],
    [Symbol('s'), 'Symbol(s)'],
    ['\ud83d', '\ufffd'],
    ['x'.repeat(2000), `${'x'.repeat(997)}...`],
    [{ code: 42, cause: new Error('declined') }, '{"code":42,"cause":"Error: declined"}'],
    [[{ field: 'amount' }], '[{"field":"amount"}]'],
    [Object.assign(Object.create(null), { error: 'declined' }), '{"error":"declined"}'],
    [{ toString: () => 'own' }, 'own'],
    [{ toString: refuse }, '{}'],
    [circular, '{"id":"1","self":"[repeated]"}'],
    [new Proxy({}, { get: refuse }), 'an object that cannot be shown'],
    [new TypeError('fetch failed', { cause: new Error('dns') }), 'TypeError: fetch failed; caused by Error: dns'],
    [new AggregateError([new Error('a'), { b: 1 }]), 'AggregateError [Error: a; {"b":1}]'],
    [new AggregateError([1, 2, 3, 4, 5, 6]), 'AggregateError [1; 2; 3; 4; 5; ...]'],
    [ownCause, Array(5).fill('Error: x').join('; caused by ')],
  ]) {
    assert.equal(describeThrown(thrown), text);
    assert.equal(toClientError(thrown).cause, thrown);
  }
});
