/**
 * Validates the partitions, positions and offsets that callers pass to a consumer, and names the argument that is
 * wrong. A partition may carry other properties, because records and batches are passed as partitions.
 */
import { DomainError, isDomainError } from '@fleetmq/shared';
import { checkValue, is, type Rule, wholeNumber } from '../options/check-options.ts';
import { type PartitionRef, type Position, toStartPosition } from '../rpc/offsets.ts';

export const nonEmptyString: Rule = is.rule('a non-empty string', (value) => is.string.accepts(value) && value !== '');

const partitionObject = is.rule('{ topic, partition }', (value) => typeof value === 'object' && value !== null);
const partitionList = is.rule('a list of { topic, partition }', Array.isArray);

/** Throws INVALID_REQUEST unless the value follows the rule. */
export function checkArgument(name: string, value: unknown, rule: Rule): void {
  checkValue(name, value, rule, 'INVALID_REQUEST');
}

export function notAssigned(name: string): DomainError {
  return new DomainError('INVALID_REQUEST', `${name} is not assigned to this consumer`);
}

export function checkPartition(name: string, ref: PartitionRef): void {
  checkArgument(name, ref, partitionObject);
  checkArgument(`${name}.topic`, ref.topic, nonEmptyString);
  checkArgument(`${name}.partition`, ref.partition, wholeNumber);
}

export function checkPartitions(name: string, refs: readonly PartitionRef[]): void {
  checkArgument(name, refs, partitionList);
  for (const [index, ref] of refs.entries()) checkPartition(`${name}[${index}]`, ref);
}

/** Throws INVALID_REQUEST, or OFFSET_OUT_OF_RANGE for a number that is not a valid offset. */
export function checkPosition(name: string, position: Position): void {
  try {
    toStartPosition(position);
  } catch (error) {
    throw isDomainError(error) ? new DomainError(error.code, `${name}: ${error.message}`) : error;
  }
}
