import { testShop } from './shop-test.ts';

testShop('the shop on a cluster lives through every event', { isCluster: true });
