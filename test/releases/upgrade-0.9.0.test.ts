import { lastRelease } from './testing/checkout.ts';
import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.9.0', lastRelease);
