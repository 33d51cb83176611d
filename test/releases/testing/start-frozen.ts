import { join } from 'node:path';
import { startFleet } from '@fleetmq/testkit';
import { storeSettings } from './contents.ts';
import { unpack } from './release.ts';

/** Starts a frozen cluster and its store in `directory`. Until the test ends, the clock continues from when they were frozen. */
export function startFrozen(t, frozen, directory) {
  const { now } = Date;
  const behindMs = now() - frozen.writtenAtMs;
  Date.now = () => now() - behindMs;
  t.after(() => Object.assign(Date, { now }));
  unpack(frozen, directory);
  const storage = { folder: join(directory, 'data') };
  return startFleet({ controllers: 1, brokers: 1, storage, settings: storeSettings(directory) });
}
