/** Sorts an import's failures into those that pass, such as a leader change, and those that need the user. */
import { errorCodes, KafkaError } from '@fleetmq/kafka';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { CommandError, exitCode } from '../failure.ts';

const errorNames = new Map<number, string>([
  ...Object.entries(errorCodes).map(([name, code]) => [code, name] as const),
  [9, 'REPLICA_NOT_AVAILABLE'],
  [74, 'FENCED_LEADER_EPOCH'],
  [75, 'UNKNOWN_LEADER_EPOCH'],
  [78, 'OFFSET_NOT_AVAILABLE'],
]);

export function isTransient(error: unknown): error is DomainError {
  return isDomainError(error) && (error.retriable || ['TIMEOUT', 'OFFSET_CONFLICT', 'DISK_FULL'].includes(error.code));
}

export function refusal(code: string, message: string, advice: string): CommandError {
  return new CommandError({ exitCode: exitCode.failed, code, message, advice });
}

/** Explains a failure of `readRanges`. */
export function unreadable(error: unknown, partition: string, offset: number, alternative: string): unknown {
  if (!isDomainError(error) && !(error instanceof KafkaError)) return error;
  const advice = `delete these records in Kafka with kafka-delete-records.sh, or ${alternative}`;
  return refusal(error.code, `${partition} cannot be read from offset ${offset}: ${error.message}`, advice);
}

export function isDenial(error: unknown): error is CommandError {
  return error instanceof CommandError && error.failure.code === 'UNAUTHORIZED';
}

/**
 * Throws unless Kafka's error code is 0. `action` completes "Kafka cannot". Any code but a denial counts as transient, because
 * a stalled import ends with its last failure anyway.
 */
export function checkKafka(errorCode: number, action: string, permission: string): void {
  if (errorCode === errorCodes.NONE) return;
  const name = errorNames.get(errorCode) ?? `error ${errorCode}`;
  if (!name.endsWith('AUTHORIZATION_FAILED')) throw new DomainError('NOT_AVAILABLE', `Kafka cannot ${action}: ${name}`);
  throw new CommandError({
    exitCode: exitCode.denied,
    code: 'UNAUTHORIZED',
    message: `Kafka does not allow this user to ${action}`,
    advice: `grant it the operation ${permission} with kafka-acls.sh`,
  });
}
