import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.8.0', 'bdd0ea92dfa8bca55feaec70d6eb19bdbe5fe35f');
