/**
 * Decides which `metadata.version` a command needs. A controller stops at a log entry that it cannot decode, even one
 * that the others then reject, so `Proposals` checks every command here before it enters the log. `applyCommand`
 * repeats the check, for dry runs and for entries that release 0.2.0 wrote without it.
 *
 * A new command or kind of security entry does not compile until it has a level here. A new field needs one too,
 * unless every controller ignores it below that level. A new topic setting states its level in `topicSettings`.
 */

import {
  borrowingLevel,
  demotionLevel,
  type FeatureLevels,
  formerPasswordsLevel,
  importIdOf,
  importLevel,
  importPositionsLevel,
  invitationOriginLevel,
  kafkaAclsLevel,
  kafkaOperations,
  partitionAclsLevel,
  requireLevel,
  type SecurityEntry,
  schemasLevel,
  serversLevel,
  sha512Level,
  subjectRevocationLevel,
  tieringLevel,
  topicSettingLevel,
} from '@fleetmq/metadata';
import { queuesTopic, unreachable } from '@fleetmq/shared';
import type { AdjustReassignment, AlterServers, MetadataCommand } from './commands.ts';

interface Requirement {
  readonly level: number;
  /** The subject of the error message. */
  readonly what: string;
}

const securityEntryLevels: Readonly<Record<SecurityEntry['kind'], number>> = {
  acl: 6,
  user: 6,
  quota: 6,
  'token-key': 6,
  revocation: 6,
  'subject-revocation': subjectRevocationLevel.level,
};

/** Throws UNSUPPORTED_VERSION if the command needs a higher level than the cluster uses. */
export function requireCommandLevel(inUse: FeatureLevels, command: MetadataCommand): void {
  for (const requirement of requirementsOf(command)) requireLevel(inUse, { name: 'metadata.version', ...requirement });
}

function requirementsOf(command: MetadataCommand): readonly Requirement[] {
  switch (command.kind) {
    case 'register-broker':
    case 'fence-broker':
    case 'unfence-broker':
    case 'unregister-broker':
    case 'drain-broker':
    case 'delete-topic':
    case 'add-partitions':
    case 'change-isr':
    case 'elect-leader':
    case 'allocate-producer-ids':
    case 'set-cluster-id':
    case 'set-features':
      return [];
    case 'create-topic':
      return [
        ...settingRequirements(command.config),
        ...when(command.restoreId !== undefined, 10, 'a restore'),
        ...(importIdOf(command) === undefined ? [] : [importLevel]),
        ...when(command.name === queuesTopic, 11, 'a queue'),
        ...when(command.chosenReplicas !== undefined, serversLevel.level, 'recording the choice of replicas'),
      ];
    case 'finish-restore':
      return [command.imported === undefined ? { level: 10, what: 'a restore' } : importPositionsLevel];
    case 'alter-remote-log':
      return [
        tieringLevel,
        ...(command.remote.spans.some(({ producerIdShift }) => producerIdShift !== undefined) ? [borrowingLevel] : []),
      ];
    case 'alter-servers':
    case 'adjust-reassignment':
      return serverRequirements(command);
    case 'demote-broker':
      return [demotionLevel];
    case 'alter-schemas':
      return [schemasLevel, ...when(command.lastVersion !== undefined, 14, 'restoring the numbers of deleted schemas')];
    case 'alter-config':
      return [
        ...settingRequirements(command.set),
        ...when(command.expectedVersion !== undefined, 2, 'a conditional change of the cluster settings'),
      ];
    case 'start-reassignment':
      return [
        { level: 2, what: 'reassigning replicas' },
        ...when(command.bytesPerSecondMax !== undefined, 3, 'throttling a reassignment'),
        ...when(command.chosenBy !== undefined, serversLevel.level, 'recording the choice of replicas'),
      ];
    case 'cancel-reassignment':
      return [{ level: 2, what: 'canceling a reassignment' }];
    case 'elect-proven':
      return [{ level: 3, what: 'electing a leader after log recovery' }];
    case 'fail-replica':
      return [
        { level: 3, what: 'reporting a failed replica' },
        ...when(command.alsoFailed.length > 0, 5, 'skipping failed replicas in an election'),
      ];
    case 'elect-unclean':
      return [{ level: 5, what: 'an unclean election' }];
    case 'alter-security':
      return [
        { level: 6, what: 'changing users, ACLs or quotas' },
        ...command.put.map(({ kind }) => ({ level: securityEntryLevels[kind], what: `storing a ${kind} entry` })),
        ...(command.put.some((entry) => entry.kind === 'user' && entry.former) ? [formerPasswordsLevel] : []),
        ...(command.put.some((entry) => entry.kind === 'user' && entry.sha512) ? [sha512Level] : []),
        ...(command.put.some((entry) => entry.kind === 'acl' && entry.partitions) ? [partitionAclsLevel] : []),
        ...command.put.flatMap((entry) =>
          entry.kind === 'acl'
            ? when(kafkaOperations.has(entry.operation), kafkaAclsLevel.level, `the operation ${entry.operation}`)
            : [],
        ),
      ];
    default:
      return unreachable(command);
  }
}

function serverRequirements(command: AlterServers | AdjustReassignment): Requirement[] {
  const hasOrigins =
    command.kind === 'alter-servers' && command.registry.invitations.some(({ origin }) => origin !== undefined);
  return [serversLevel, ...when(hasOrigins, invitationOriginLevel.level, "recording an invitation's creator")];
}

function when(applies: boolean, level: number, what: string): readonly Requirement[] {
  return applies ? [{ level, what }] : [];
}

function settingRequirements(config: ReadonlyMap<string, string>): readonly Requirement[] {
  return Array.from(config, ([name, value]) => ({
    level: topicSettingLevel(name, value),
    what: `the setting ${name}=${value}`,
  }));
}
