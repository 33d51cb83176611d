import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applicable, settingsToShare, withSettings } from './shared-settings.ts';

const given =
  (...keys) =>
  (key) =>
    keys.includes(key);
const inherited = { 'backup.url': 's3://a', 'backup.s3.region': 'x', 'kafka.advertise.all-gateways': 'true' };

test('a server passes on what it was given or has inherited, but no URL with credentials', () => {
  const config = {
    backup: { name: 'shop', 'interval-ms': 10_000, s3: { endpoint: 'https://user:secret@s3.example' } },
  };
  const shared = settingsToShare(config, inherited, given('backup.name', 'backup.s3.endpoint'));
  assert.deepEqual(shared, { ...inherited, 'backup.name': 'shop' });
});

test("a server's own settings win, and it inherits no others than the shared ones", () => {
  assert.deepEqual(applicable(inherited, given('backup.url')), { 'kafka.advertise.all-gateways': 'true' });
  assert.deepEqual(applicable({ 'security.mode': 'open' }, given()), {});
  const config = withSettings({ backup: { name: 'own', s3: {} } }, { 'backup.s3.region': 'x' });
  assert.deepEqual(config, { backup: { name: 'own', s3: { region: 'x' } } });
});
