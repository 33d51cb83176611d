/**
 * Classifies an error as either "the change was certainly not made" or "unknown". It never assumes more than
 * docs/reference/errors.md and the error's own fields guarantee, so a code with no guarantee is unknown.
 */
import type { DomainError, ErrorName } from '@fleetmq/shared';

/**
 * These codes mean that the request was rejected before it had any effect, or was certainly dropped (see `Proposals` in
 * services/controller/src/shell/raft/propose.ts).
 */
const nothingHappened: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'NOT_LEADER',
  'NOT_AVAILABLE',
  'PROPOSAL_DROPPED',
  'LIMIT_EXCEEDED',
  'DISK_FULL',
  'INVALID_REQUEST',
  'INVALID_CONFIG',
  'INVALID_REPLICATION_FACTOR',
  'STALE_EPOCH',
  'TOPIC_NOT_FOUND',
  'TOPIC_ALREADY_EXISTS',
]);

export function outcomeOf({ code, outcomeUnknown }: DomainError): 'fail' | 'info' {
  if (outcomeUnknown) return 'info';
  // The deadline passed before the call was sent.
  if (code === 'TIMEOUT') return 'fail';
  return nothingHappened.has(code) ? 'fail' : 'info';
}
