import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rules } from '@fleetmq/security/gate';
import { smallResponses, unaryRows } from '../streams/testing/unary-rows.ts';

test('every unary RPC that clients can call has a row in unary-rows.ts, or one reason why its response is small', () => {
  const unary = [...rules].filter(([{ methodKind }, { clients }]) => methodKind === 'unary' && clients);
  const small = Object.values(smallResponses)
    .flatMap(Object.entries)
    .flatMap(([service, methods]) => methods.split(/\s+/).map((method) => `${service}/${method}`));
  assert.deepEqual(
    [...unaryRows.map(({ name }) => name), ...small].sort(),
    unary.map(([{ parent, name }]) => `${parent.name}/${name}`).sort(),
  );
});
