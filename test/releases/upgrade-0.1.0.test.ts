import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.1.0', 'f92ba57e0d39d949430412f22acaabc2aa5d1565');
