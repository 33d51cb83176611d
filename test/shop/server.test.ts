import { testShop } from './shop-test.ts';

testShop('the shop on one server lives through every event', { isCluster: false });
