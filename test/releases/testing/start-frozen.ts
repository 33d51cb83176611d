import { join } from 'node:path';
import { startFleet } from '@fleetmq/testkit';
import { ShiftedClock } from '../../../packages/testkit/src/fleet/clock.ts';
import { settings, storeSettings } from './contents.ts';
import { unpack } from './release.ts';

/** Starts a frozen cluster and its store in `directory`. Until the test ends, the clock continues from when they were frozen. */
export function startFrozen(t, frozen, directory, { secure = false, broker = {}, logger } = {}) {
  const behindMs = Date.now() - frozen.writtenAtMs;
  // TLS checks certificates against the real time, so they must also be issued by it.
  if (secure) setBack(t, ShiftedClock.prototype, 'wallMs', behindMs);
  else setBack(t, Date, 'now', behindMs);
  unpack(frozen, directory);
  const storage = { folder: join(directory, 'data') };
  const all = { ...settings, ...storeSettings(directory, broker) };
  return startFleet({ controllers: 1, brokers: 1, secure, storage, logger, settings: all });
}

function setBack(t, clock, method, behindMs) {
  const real = clock[method];
  clock[method] = function () {
    return real.call(this) - behindMs;
  };
  t.after(() => Object.assign(clock, { [method]: real }));
}
