import { testShop } from './shop-test.ts';

testShop('the shop on one server with 256 MiB lives through a rush', { names: ['rush'], memoryMiB: 256 });
