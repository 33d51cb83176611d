import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.2.0', 'b8d4c4676f307e743ce66c8384fe687b7ad0b37e');
