/** The short form of managers.test.ts runs each case once, and the seed gives each a different package manager. */
import { test } from 'node:test';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { managerCases } from './testing/manager-cases.ts';
import { managers } from './testing/tools.ts';

for (const [index, [name, check]] of Object.entries(managerCases).entries()) {
  const manager = managers[(testSeed + index) % managers.length];
  test(`${manager}: ${name}; seed ${testSeed}`, () => check(manager));
}
