import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testSeed } from '@fleetmq/shared/testing/seed';
import fc from 'fast-check';
import { Authorizer } from './authorizer.ts';

test('a check for any or every resource agrees with checking each name', () => {
  const grant = fc
    .record({
      operation: fc.constantFrom('READ', 'WRITE', 'ALL'),
      resourceType: fc.constantFrom('topic', 'topic', 'group'),
      resourceName: fc.constantFrom('*', 'a', 'ab', 'b'),
      prefixed: fc.boolean(),
    })
    .filter(({ resourceName, prefixed }) => resourceName !== '*' || !prefixed);
  const rule = fc
    .tuple(grant, fc.boolean(), fc.constantFrom('User:alice', 'Group:staff', 'User:*', 'User:bob'))
    .map(([fields, allow, principal]) => ({ ...fields, allow, principal, host: '*' }));
  const scope = fc.option(fc.array(grant, { minLength: 1, maxLength: 2 }), { nil: undefined, freq: 2 });
  const names = ['a', 'ax', 'ab', 'abx', 'b', 'bx', 'x'];
  const property = fc.property(
    fc.array(rule),
    scope,
    fc.constantFrom('READ', 'DESCRIBE'),
    (rules, scope, operation) => {
      const authorizer = new Authorizer(() => ({ version: 1, security: { list: () => rules } }));
      const subject = { principal: 'User:alice', groups: ['Group:staff'], host: '10.0.0.1', scope };
      const allows = (resourceName) =>
        authorizer.allowsPattern(subject, { operation, resourceType: 'topic', resourceName });
      assert.deepEqual([allows(''), allows('*')], [names.some(allows), names.every(allows)]);
    },
  );
  fc.assert(property, { seed: testSeed, numRuns: 2_000 });
});
