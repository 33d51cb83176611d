import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.7.0', '51b5200555a60f10aa1cf9fcda264b51108ae9b6');
