/** A released entry point loses no name, and gains one only on purpose, because that name is then frozen too. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { exportedNames, releases } from './testing/release.ts';

/** The names for users that the next release adds, by entry point. Freezing that release empties this table. */
const additions = {
  '@fleetmq/broker/sim': ['JobReader', 'Repairs'],
  '@fleetmq/client/outbox': ['Outbox'],
  '@fleetmq/coordinator/sim': ['EvictedIds', 'Paging'],
  '@fleetmq/gateway/sim': ['KeySubscription', 'MemberTable', 'SubjectRows'],
  '@fleetmq/log/sim': ['Erasures'],
  '@fleetmq/schema': ['avroHint'],
  '@fleetmq/security/scram': ['fetchParameters'],
  '@fleetmq/nestjs': ['FleetMQModule', 'InjectQueue', 'Processor', 'Workers', 'queueToken'],
};

const current = await exportedNames(join(import.meta.dirname, '../..'));
const frozen = releases();

for (const { version, exports } of frozen) {
  test(`every name that release ${version} exported is still exported`, () => {
    for (const [entry, names] of Object.entries(exports)) {
      assert.ok(entry in current, `${entry} is gone`);
      assert.deepEqual(
        names.filter((name) => !current[entry].includes(name)),
        [],
        entry,
      );
    }
  });
}

test("a new name is meant for users, or else belongs in its package's /internal entry point", () => {
  const added = Object.entries(current).map(([entry, names]) => [
    entry,
    names.filter((name) => !name.includes('.') && !frozen.some(({ exports }) => exports[entry]?.includes(name))),
  ]);
  assert.deepEqual(Object.fromEntries(added.filter(([, names]) => names.length > 0)), additions);
});
