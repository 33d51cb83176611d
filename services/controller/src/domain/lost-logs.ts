/**
 * Detects brokers that have lost their logs. A registration carries the broker's disk ID and, after a clean shutdown,
 * the epoch of the incarnation that shut down. If that is not the broker's latest epoch, the disk was restored from an
 * older image (KIP-966).
 */
import type { BrokerImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import type { MetadataCommand, RegisterBroker } from './commands.ts';
import type { Leaving } from './elect.ts';
import { type MetadataView, metadataLevel } from './view.ts';

/**
 * Returns what a registering broker has lost since its incarnation `before`. An unclean shutdown does not lose the log,
 * because recovery verifies it.
 */
export function lostSince(before: BrokerImage | undefined, command: RegisterBroker, level: number): Leaving {
  if (before?.diskId !== command.diskId) return 'log';
  if (!command.cleanShutdown) return 'sync';
  return level < 4 || before.brokerEpoch === command.previousBrokerEpoch ? 'nothing' : 'log';
}

/** Returns the broker whose logs the command invalidates, if any. A command concerns at most one broker. */
export function brokerWithoutLogs(view: MetadataView, command: MetadataCommand): BrokerId | undefined {
  if (command.kind === 'unregister-broker') return command.brokerId;
  if (command.kind !== 'register-broker') return undefined;
  const lost = lostSince(view.broker(command.brokerId), command, metadataLevel(view));
  return lost === 'log' ? command.brokerId : undefined;
}
