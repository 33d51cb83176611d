/** The short form of memory.test.ts. Odd seeds, such as the default, take the smaller limit. */
import { testSeed } from '@fleetmq/shared/testing/seed';
import { testShop } from './shop-test.ts';

const memoryMiB = testSeed % 2 === 1 ? 256 : 512;

testShop(`the shop on one server with ${memoryMiB} MiB lives through a short rush`, {
  names: ['rush'],
  memoryMiB,
  rushRoundsMax: 3,
});
