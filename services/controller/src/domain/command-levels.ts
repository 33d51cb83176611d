/**
 * Decides which `metadata.version` a command needs. A controller stops at a log entry that it cannot decode, and one of the
 * previous release rejects a command that is beyond the level in use, so `Proposals` checks every command here before it enters
 * the log.
 *
 * A new command does not compile until it has a level here. A new field, kind of security entry or topic setting needs one too,
 * unless every controller ignores it below that level.
 */

import { type FeatureLevels, requireLevel, segmentGranularity, segmentMarker, servedLevel } from '@fleetmq/metadata';
import { unreachable } from '@fleetmq/shared';
import type { AlterConfig, MetadataCommand } from './commands.ts';
import { granularityLevel } from './planning/plan-migration.ts';

/** The level from which Kafka's topic settings, of which `segmentMarker` is one, can be stored. */
const markerLevel = 13;

/** Throws if the command needs a higher level than the cluster uses. See `requireLevel`. */
export function requireCommandLevel(inUse: FeatureLevels, command: MetadataCommand): void {
  requireLevel(inUse, { name: 'metadata.version', level: levelToPropose(command), what: command.kind });
}

/** Releases 0.1.0 and 0.2.0 logged commands that they then rejected for their level, so a replay must reject them too. */
export function requireLoggedLevel(inUse: FeatureLevels, command: MetadataCommand): void {
  requireLevel(inUse, { name: 'metadata.version', level: levelToApply(command), what: command.kind });
}

/**
 * Below `servedLevel`, the log takes only the migration's commands, and those that keep the brokers of the previous release
 * working until then.
 */
function levelToPropose(command: MetadataCommand): number {
  switch (command.kind) {
    case 'register-broker':
    case 'fence-broker':
    case 'unfence-broker':
    case 'unregister-broker':
    case 'drain-broker':
    case 'change-isr':
    case 'elect-leader':
    case 'allocate-producer-ids':
    case 'set-cluster-id':
    case 'set-features':
      return 1;
    case 'elect-proven':
    case 'fail-replica':
      return 5;
    case 'alter-config':
      return configLevel(command);
    case 'create-topic':
    case 'delete-topic':
    case 'add-partitions':
    case 'finish-restore':
    case 'alter-remote-log':
    case 'alter-servers':
    case 'alter-schemas':
    case 'alter-security':
    case 'demote-broker':
    case 'elect-unclean':
    case 'start-reassignment':
    case 'adjust-reassignment':
    case 'cancel-reassignment':
      return servedLevel.level;
    default:
      return unreachable(command);
  }
}

function configLevel({ topicId, set }: AlterConfig): number {
  if (topicId === undefined || set.size !== 1) return servedLevel.level;
  if (set.has(segmentMarker[0])) return markerLevel;
  return set.has(segmentGranularity[0]) ? granularityLevel : servedLevel.level;
}

function levelToApply(command: MetadataCommand): number {
  if (command.kind === 'alter-security') return 6;
  if (command.kind === 'fail-replica' || command.kind === 'elect-proven') return 3;
  return command.kind === 'start-reassignment' && command.bytesPerSecondMax !== undefined ? 3 : 1;
}
