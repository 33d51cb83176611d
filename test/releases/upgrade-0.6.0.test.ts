import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.6.0', '571d92d855c6aa98b358255bd6919b7fbb873111');
