/** The short form of growth.test.ts. */
import { growthFaultNames } from './growth.ts';
import { chooseBySeed, testShop } from './shop-test.ts';

const [fault] = await chooseBySeed(growthFaultNames, 1);

testShop(`the shop grows from one server to three, and survives the fault "${fault}"`, {
  grows: true,
  outageSeconds: 4,
  growthFaultNames: [fault],
});
