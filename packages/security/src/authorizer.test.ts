import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testSeed } from '@fleetmq/shared/testing/seed';
import * as fc from 'fast-check';
import { Authorizer } from './authorizer.ts';
import { decodeSubject, encodeSubject } from './subject.ts';

test('a check for any or every resource agrees with checking each name', async () => {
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
  await fc.assert(property, { seed: testSeed, numRuns: 2_000 });
});

test('a partition follows the rules that include it, and the whole topic needs every possible partition', async () => {
  const grant = fc.record({
    operation: fc.constantFrom('READ', 'WRITE'),
    resourceType: fc.constant('topic'),
    resourceName: fc.constantFrom('*', 'a', 'b'),
    partitions: fc.option(fc.subarray([0, 1, 2], { minLength: 1 }), { nil: undefined, freq: 3 }),
  });
  const rule = fc
    .tuple(grant, fc.nat(2))
    .map(([fields, n]) => ({ ...fields, allow: n > 0, principal: 'User:*', host: '*' }));
  const scope = fc.option(fc.array(grant, { minLength: 1, maxLength: 3 }), { nil: undefined, freq: 2 });
  const access = { operation: 'READ', resourceType: 'topic', resourceName: 'a' };
  const possible = [0, 1, 2, 3];
  const property = fc.property(fc.array(rule), scope, (rules, scope) => {
    const expected = possible.map((partition) => {
      const includes = ({ operation, resourceName, partitions = possible }) =>
        operation === 'READ' && resourceName !== 'b' && partitions.includes(partition);
      const matching = rules.filter(includes);
      return (scope?.some(includes) ?? true) && matching.length > 0 && matching.every(({ allow }) => allow);
    });
    const authorizer = new Authorizer(() => ({ version: 1, security: { list: () => rules } }));
    const subject = decodeSubject(encodeSubject({ principal: 'User:alice', groups: [], host: '10.0.0.1', scope }));
    assert.deepEqual(
      possible.map((partition) => authorizer.allows(subject, { ...access, partition })),
      expected,
    );
    assert.equal(authorizer.allows(subject, access), expected.every(Boolean));
    assert.equal(authorizer.allowsAnyPartition(subject, access), expected.some(Boolean));
  });
  await fc.assert(property, { seed: testSeed, numRuns: 2_000 });
});
