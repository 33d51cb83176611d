import { testShop } from './shop-test.ts';

for (const memoryMiB of [256, 512]) {
  testShop(`the shop on one server with ${memoryMiB} MiB lives through a rush`, { names: ['rush'], memoryMiB });
}
