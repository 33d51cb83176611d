import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AclIndex } from '@fleetmq/security';
import * as fc from 'fast-check';
import { aclScript, translateAcls } from './acl-commands.ts';
import type { SourceAcl } from './kafka-source.ts';

const operations = ['Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs'];
const impliedBy = { Describe: ['Read', 'Write', 'Delete', 'Alter'], DescribeConfigs: ['AlterConfigs'] };
const base = {
  principal: 'User:a',
  permission: 'allow',
  operation: 'All',
  host: '*',
  resourceType: 'topic',
  resourceName: 't',
  patternType: 'literal',
};

/** Kafka's authorizer for a client at 10.0.0.1. User a is in the group g, as a vendor's authorizer may have it. */
function kafkaAllows(acls: readonly SourceAcl[], principal: string, operation: string, topic: string): boolean {
  const matching = acls
    .filter((acl) => [principal, 'User:*', principal === 'User:a' && 'Group:g'].includes(acl.principal))
    .filter(({ host }) => host !== '10.0.0.2')
    .filter(({ patternType, resourceName }) =>
      patternType === 'prefixed' ? topic.startsWith(resourceName) : ['*', topic].includes(resourceName),
    );
  const has = (permission: string, implying: string[] = []) =>
    matching.some((acl) => acl.permission === permission && ['All', operation, ...implying].includes(acl.operation));
  return !has('deny') && has('allow', impliedBy[operation]);
}

test('no first part of the commands allows more than Kafka did, and all of them allow its reads and writes', async () => {
  const anAcl = fc.record({
    principal: fc.constantFrom('User:a', 'User:b', 'User:*', 'Group:g'),
    permission: fc.constantFrom('allow', 'allow', 'deny'),
    operation: fc.constantFrom('All', ...operations),
    host: fc.constantFrom('*', '*', '10.0.0.1', '10.0.0.2', '10.0.0.0/8'),
    resourceType: fc.constant('topic'),
    resourceName: fc.constantFrom('t', 'tu', '*', 't*'),
    patternType: fc.constantFrom('literal', 'prefixed'),
  });
  const property = fc.property(
    fc.array(anAcl),
    fc.nat(8),
    fc.constantFrom('User:a', 'User:b'),
    (acls, count, principal) => {
      const { rules, leftOut } = translateAcls(acls);
      for (const resourceName of ['t', 'tu', 'x']) {
        for (const operation of operations) {
          const access = {
            operation: operation.replace('Configs', '_Configs').toUpperCase(),
            resourceType: 'topic',
            resourceName,
          };
          const allows = (some) =>
            new AclIndex(some).decide({ principal, groups: [], host: '10.0.0.1' }, access).allowed;
          if (!kafkaAllows(acls, principal, operation, resourceName))
            assert.ok(!allows(rules) && !allows(rules.slice(0, count)));
          else if (leftOut.length === 0 && !operation.endsWith('Configs')) assert.ok(allows(rules));
        }
      }
    },
  );
  await fc.assert(property, { numRuns: 3_000 });
});

test('what cannot be translated is named in a comment of one line', () => {
  for (const change of [
    { resourceType: 'user' },
    { resourceType: 'cluster', resourceName: 'kafka-cluster', operation: 'ClusterAction' },
    { resourceType: 'cluster', resourceName: 'another' },
    { resourceType: 'group', resourceName: 'g*' },
    { resourceName: '__groups' },
    { principal: 'User:a\necho' },
    { principal: 'User:CN=a,CN=b' },
    { principal: 'User:ANONYMOUS' },
    { principal: 'User:*', operation: 'Read' },
    { principal: 'User:admin', operation: 'Describe' },
    { patternType: 'unknown' },
    { host: 'build-server' },
  ])
    assert.match(aclScript(translateAcls([{ ...base, ...change }])).join('\n'), /\n# Left out: .*\nset -e$/);
});

test('All on the cluster includes Create, as in Kafka', () => {
  const { rules } = translateAcls([{ ...base, resourceType: 'cluster', resourceName: 'kafka-cluster' }]);
  assert.deepEqual(
    rules.map(({ operation }) => operation),
    ['ALL', 'CREATE'],
  );
});
