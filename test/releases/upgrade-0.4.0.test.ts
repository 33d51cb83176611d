import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.4.0', 'f9332421505e9b8435fca20e94d9ed0bb5244acb');
