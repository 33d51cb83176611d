import { testUpgradeFrom } from './testing/rolling-upgrade.ts';

testUpgradeFrom('0.5.0', 'c5763d55f65d32aee8537c483209c4719f13d606');
