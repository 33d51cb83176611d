import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.3.0', 'ec5c6f04688778fd04a9ba7a868f86fb5e2f0336');
