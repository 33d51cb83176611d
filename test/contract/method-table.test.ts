import assert from 'node:assert/strict';
import { test } from 'node:test';
import { methodTable } from '../../packages/rpc/src/call/method-table.ts';
import { rules } from '../../packages/security/gate/rule-table.ts';

test("the method table's service names, which the compiler cannot check, are those of the contract", () => {
  for (const [service, traits] of Object.entries(methodTable)) {
    const methods = [...rules.keys()].filter(({ parent }) => parent.typeName === service);
    assert.deepEqual(Object.keys(traits).sort(), methods.map(({ localName }) => localName).sort(), service);
  }
});
