import { describe, test } from 'node:test';
import { managerCases } from './testing/manager-cases.ts';
import { managers } from './testing/tools.ts';

for (const manager of managers) {
  describe(manager, () => {
    for (const [name, check] of Object.entries(managerCases)) test(name, () => check(manager));
  });
}
