/** The rule table covers the contract, and allows exactly what testing/expected-access.ts says. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rules } from '@fleetmq/security/gate';
import { nodesOf, permissionOf } from '../../scripts/reference/rpc-access.ts';
import { methods } from './testing/contract.ts';
import { expectedAccess } from './testing/expected-access.ts';

test('every method of every service has a rule that lets someone call it', () => {
  for (const method of methods) assert.ok(rules.get(method)?.clients ?? rules.get(method)?.nodes, method.name);
});

test('every rule, as the reference describes it, is the expected one', () => {
  const expected = {};
  for (const [service, rows] of Object.entries(expectedAccess)) {
    for (const { calls, clients = '', nodes = '' } of rows) {
      for (const name of calls) {
        const call = `${service}.${name}`;
        assert.ok(!(call in expected), `${call} has two rows`);
        expected[call] = { clients, nodes };
      }
    }
  }
  const actual = methods.map((method) => [
    `${method.parent.typeName}.${method.name}`,
    { clients: permissionOf(method), nodes: nodesOf(method) },
  ]);
  assert.deepEqual(Object.fromEntries(actual), expected);
});
