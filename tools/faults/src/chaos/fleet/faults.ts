/** The whole-cluster faults, by name. */
import { diskFull, failingDisk } from './disk-faults.ts';
import type { BeginFault } from './fault.ts';
import { isolate, loss, oneWay, slowLink, split } from './link-faults.ts';
import { clockJump, kill, killBrokers, pause, restart, rollingRestart } from './process-faults.ts';

export const fleetFaultKinds = [
  'kill',
  'kill-brokers',
  'pause',
  'isolate',
  'one-way',
  'split',
  'loss',
  'slow-link',
  'disk-full',
  'failing-disk',
  'clock-jump',
  'restart',
  'rolling-restart',
] as const;

export type FleetFaultKind = (typeof fleetFaultKinds)[number];

export const beginnings: Readonly<Record<FleetFaultKind, BeginFault>> = {
  kill,
  'kill-brokers': killBrokers,
  pause,
  isolate,
  'one-way': oneWay,
  split,
  loss,
  'slow-link': slowLink,
  'disk-full': diskFull,
  'failing-disk': failingDisk,
  'clock-jump': clockJump,
  restart,
  'rolling-restart': rollingRestart,
};
