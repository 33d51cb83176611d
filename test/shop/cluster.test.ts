import { testShop } from './shop-test.ts';

// server.test.ts has every event, and growth.test.ts the other faults of one machine in three.
const names = ['upgrade', 'kill', 'rotate-credentials', 'restore'];

testShop('the shop on a cluster lives through the events that involve every service', { isCluster: true, names });
