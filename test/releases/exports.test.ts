/**
 * A released entry point loses no name. Only the client, the test kit and NestJS may gain one, and only on purpose, because that
 * name is then frozen too. The code that is generated from the contract is not checked here, but by `buf breaking`.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { exportedNames, releases } from './testing/release.ts';

/** The names for users that the next release adds, by entry point. Freezing that release empties this table. */
const additions = { '@fleetmq/client': ['connect'] };

/** This entry point was reserved for the simulator, and exported the classes of a Raft core that has been replaced. */
const withdrawn = '@fleetmq/raft/sim';

const mayGainNames = (entry) => /^@fleetmq\/(client|testkit|nestjs)(\/|$)/.test(entry);

const current = await exportedNames(join(import.meta.dirname, '../..'));
const frozen = releases();

for (const { version, exports } of frozen) {
  test(`every name that release ${version} exported is still exported`, () => {
    for (const [entry, names] of Object.entries(exports)) {
      if (entry === withdrawn) continue;
      assert.ok(entry in current, `${entry} is gone`);
      assert.deepEqual(
        names.filter((name) => !current[entry].includes(name)),
        [],
        entry,
      );
    }
  });
}

/** Returns the names that no release has, by entry point. A new entry point is listed even if it has none. */
function newNamesIn(entries) {
  const added = {};
  for (const entry of entries) {
    const released = frozen.filter(({ exports }) => entry in exports).map(({ exports }) => exports[entry]);
    const names = current[entry].filter((name) => !name.includes('.') && !released.some((old) => old.includes(name)));
    if (names.length > 0 || released.length === 0) added[entry] = names;
  }
  return added;
}

test('a new name of the client, the test kit or NestJS is listed as meant for users', () => {
  assert.deepEqual(newNamesIn(Object.keys(current).filter(mayGainNames)), additions);
});

test('any other package exports new names only from its /internal entry point', () => {
  assert.deepEqual(newNamesIn(Object.keys(current).filter((entry) => !mayGainNames(entry))), {});
});
