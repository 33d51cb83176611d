/** The short form of cluster.test.ts. It leaves out the upgrade, which takes minutes, and `calm`, which has no fault. */
import { defaults } from './launch.ts';
import { chooseBySeed, testShop } from './shop-test.ts';

const faults = defaults.names.filter((name) => name !== 'upgrade' && name !== 'calm');
const names = await chooseBySeed(faults, 2);

testShop(`the shop on a cluster lives through ${names.join(' and ')}`, { isCluster: true, names });
