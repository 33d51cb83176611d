/**
 * The metadata state machine. It maps an image, a command and the command's log position to events and a result, or to
 * a rejection.
 *
 * It is deterministic: it sees only the image, the command and its context, so equal inputs give equal events on every
 * node and in every replay. It mutates nothing. The caller applies the events to the image in one step, with the
 * entry's index as the version. A rejection has no events. An invalid command never throws, but a broken invariant
 * does.
 */

import type { MetadataEvent } from '@fleetmq/metadata';
import { type DomainError, isDomainError, type LogIndex, unreachable } from '@fleetmq/shared';
import { requireLoggedLevel } from '../command-levels.ts';
import type { MetadataCommand, ResultOf } from '../commands.ts';
import { withEligible } from '../eligible.ts';
import { applyElectUnclean } from '../unclean.ts';
import type { Applied, ApplyContext, MetadataView } from '../view.ts';
import {
  applyDrainBroker,
  applyFenceBroker,
  applyRegisterBroker,
  applyUnfenceBroker,
  applyUnregisterBroker,
} from './apply-brokers.ts';
import { applyAllocateProducerIds, applyAlterServers, applySetClusterId, applySetFeatures } from './apply-cluster.ts';
import { applyDemoteBroker } from './apply-demotion.ts';
import { applyChangeIsr, applyElectLeader, applyFailReplica } from './apply-partitions.ts';
import { applyElectProven } from './apply-proven.ts';
import { applyAdjustReassignment, applyCancelReassignment, applyStartReassignment } from './apply-reassignments.ts';
import { applyAlterRemoteLog } from './apply-remote-log.ts';
import { applyAlterSecurity } from './apply-security.ts';
import {
  applyAddPartitions,
  applyAlterConfig,
  applyAlterSchemas,
  applyCreateTopic,
  applyDeleteTopic,
  applyFinishRestore,
} from './apply-topics.ts';

export type Outcome<Result> =
  | { readonly events: readonly MetadataEvent[]; readonly result: Result }
  | { readonly events: readonly []; readonly error: DomainError };

export function applyCommand<Command extends MetadataCommand>(
  view: MetadataView,
  command: Command,
  context: ApplyContext,
): Outcome<ResultOf<Command>> {
  try {
    requireLoggedLevel(view.cluster.features, command);
    const { events, result } = decide(view, command, context) as Applied<ResultOf<Command>>;
    return { events: withEligible(view, command, events), result };
  } catch (error) {
    if (isDomainError(error)) return { events: [], error };
    throw error;
  }
}

/** Returns the events that the command would produce now, or throws the error that it would be rejected with. */
export function previewCommand(
  view: MetadataView,
  command: MetadataCommand,
  index: LogIndex,
): readonly MetadataEvent[] {
  const outcome = applyCommand(view, command, { index, timestampMs: 0 });
  if ('error' in outcome) throw outcome.error;
  return outcome.events;
}

function decide(view: MetadataView, command: MetadataCommand, context: ApplyContext): Applied<unknown> {
  switch (command.kind) {
    case 'register-broker':
      return applyRegisterBroker(view, command, context);
    case 'fence-broker':
      return applyFenceBroker(view, command, context);
    case 'unfence-broker':
      return applyUnfenceBroker(view, command, context);
    case 'unregister-broker':
      return applyUnregisterBroker(view, command, context);
    case 'demote-broker':
      return applyDemoteBroker(view, command, context);
    case 'drain-broker':
      return applyDrainBroker(view, command, context);
    case 'create-topic':
      return applyCreateTopic(view, command);
    case 'alter-remote-log':
      return applyAlterRemoteLog(view, command);
    case 'finish-restore':
      return applyFinishRestore(view, command, context);
    case 'delete-topic':
      return applyDeleteTopic(view, command, context);
    case 'add-partitions':
      return applyAddPartitions(view, command);
    case 'alter-config':
      return applyAlterConfig(view, command, context);
    case 'alter-schemas':
      return applyAlterSchemas(view, command);
    case 'change-isr':
      return applyChangeIsr(view, command, context);
    case 'elect-leader':
      return applyElectLeader(view, command);
    case 'allocate-producer-ids':
      return applyAllocateProducerIds(view, command);
    case 'set-cluster-id':
      return applySetClusterId(view, command);
    case 'start-reassignment':
      return applyStartReassignment(view, command, context);
    case 'cancel-reassignment':
      return applyCancelReassignment(view, command, context);
    case 'adjust-reassignment':
      return applyAdjustReassignment(view, command, context);
    case 'alter-servers':
      return applyAlterServers(view, command);
    case 'elect-proven':
      return applyElectProven(view, command, context);
    case 'elect-unclean':
      return applyElectUnclean(view, command, context);
    case 'fail-replica':
      return applyFailReplica(view, command, context);
    case 'set-features':
      return applySetFeatures(view, command);
    case 'alter-security':
      return applyAlterSecurity(view, command, context);
    default:
      return unreachable(command);
  }
}
