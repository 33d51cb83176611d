/** Everything about each error code, including its advice. `docs/reference/errors.md` is generated from this. */
import { type ErrorEntry, type ErrorName, errorCodes } from './codes.ts';
import { retriableCodes } from './errors.ts';

/** What the caller can do: an imperative sentence without its capital letter and period. */
const advice: Readonly<Record<ErrorName, string>> = {
  UNKNOWN_ERROR: 'find the error ID in the server log and report it as a bug',
  INVALID_REQUEST: 'correct the request as the message describes',
  NOT_LEADER: 'retry at the leader named in leader_hint, or refresh the metadata',
  NOT_AVAILABLE: 'retry after retry_after; a node is unreachable or a leader election is in progress',
  TIMEOUT: 'retry with the same producer ID and sequence number, because the request may have succeeded',
  DUPLICATE_REQUEST: 'use another ID, or a new idempotency key for new content; this one is already in use',
  STALE_EPOCH: 'refresh the metadata or rejoin the group; a newer epoch exists',
  UNAUTHORIZED: 'ask an administrator for the missing permission',
  TOPIC_NOT_FOUND: 'create the topic, or check its name',
  PARTITION_NOT_FOUND: "check the partition number against the topic's partition count",
  OFFSET_OUT_OF_RANGE: 'restart from the earliest or latest offset; this one was deleted or is past the end of the log',
  TOPIC_ALREADY_EXISTS: 'use the existing topic, or choose another name',
  CORRUPT_BATCH: 'rebuild the batch; its checksum or layout is invalid',
  RECORD_TOO_LARGE:
    "send smaller records or batches, or raise the topic's max.message.bytes or the limit that the message names",
  UNSUPPORTED_CODEC: 'use none, lz4, zstd or snappy',
  UNSUPPORTED_VERSION: 'use or upgrade to the version named in the message',
  INVALID_ACKS: 'use a defined acknowledgment level; ACK_CUSTOM needs a count from 1 to the replication factor',
  NOT_ENOUGH_REPLICAS: 'retry when more replicas are in sync; nothing was written',
  NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    'retry with the same producer ID and sequence number, because the batch may survive',
  OUT_OF_ORDER_SEQUENCE:
    'resend the missing earlier batch, then this one; if you cannot, abort the transaction or get a new producer ID',
  PRODUCER_FENCED: 'stop this producer; a newer one has the same ID',
  UNKNOWN_PRODUCER: 'get a new producer ID; the broker does not know this one',
  DISK_FULL: 'free disk space on the node, then retry; nothing was written',
  STORAGE_FAILED: 'retry after another replica takes over; this one closed its log after an I/O error',
  CORRUPT_LOG: 'retry at another replica and check the disk; stored data is corrupt or missing',
  LIMIT_EXCEEDED: 'slow down and retry after retry_after, or raise the limit',
  REQUEST_TOO_LARGE: 'split the request; it exceeds the size limit',
  BROKER_NOT_FOUND: 'check the broker ID against the list of brokers',
  STALE_BROKER_EPOCH: 'register again; a newer incarnation of this broker exists',
  WRONG_CLUSTER: 'check the controller addresses and the data directories of the controllers, and keep all data',
  WRONG_TARGET: 'check the configured addresses; the message was meant for another node',
  UNIMPLEMENTED: 'see /docs/reference/rpcs.md on a gateway for the calls that each listener serves',
  CANCELLED: 'call again if you still need the result; the caller canceled the call or closed its client',
  INVALID_CONFIG: 'correct the setting as the message describes',
  INVALID_REPLICATION_FACTOR: 'choose a replica count that fits the active brokers and min.insync.replicas',
  SHUTTING_DOWN: 'retry at another node',
  UNAUTHENTICATED: 'authenticate first',
  PROPOSAL_DROPPED: 'retry; the controllers had no leader that could accept the change',
  REASSIGNMENT_NOT_FOUND: 'check the ID against the list of running and recent reassignments',
  REASSIGNMENT_IN_PROGRESS: 'wait for the running reassignment to finish, or cancel it',
  GROUP_NOT_FOUND: 'check the group ID; the group has no members and no offsets',
  UNKNOWN_MEMBER: 'rejoin the group; this member was removed',
  GROUP_NOT_EMPTY: "stop the group's members first",
  TRANSACTION_ABORTED: 'call AbortTransaction to get the next epoch, then redo the transaction',
  TRANSACTION_COMMITTED: 'retry CommitTransaction to get the next epoch; the transaction can no longer be aborted',
  LAST_ADMINISTRATOR: 'allow another principal to ALTER the cluster first, or confirm the lockout',
  USER_NOT_FOUND: 'check the name against the list of users',
  REBALANCE_IN_PROGRESS: 'join the group again; a new generation is being formed',
  MEMBER_FENCED: 'stop this member; a newer one has the same instance ID',
  INCONSISTENT_PROTOCOL: 'use the same kind of client and an assignor that all members support, or another group',
  TRANSACTION_NOT_OPEN: 'add the partition or group to a transaction first',
  BACKUP_STORE_FAILED: 'check the backup store: its address, credentials and free space',
  BACKUP_NOT_FOUND: 'list the backups to see what can be restored',
  BACKUP_CORRUPT:
    'put the object back, restore an earlier time, or skip what is missing with a partial restore or a seek',
  OFFSET_CONFLICT: 'read the new records, then decide again; nothing was written',
  SCHEMA_NOT_FOUND: 'list the schemas to see which topics and versions have one',
  SCHEMA_INCOMPATIBLE: 'undo the changes that the message names, or force the new version',
  SCHEMA_VIOLATION: "correct the record so that it matches the topic's schema; its batch was not written",
  PARTITIONS_CHANGED: "choose the partition again, because the topic's partition count has changed",
  STALE_MEMBER_EPOCH: 'send the request again with the member epoch from the next heartbeat',
  INSTANCE_IN_USE: 'stop the member that has this instance ID, or wait for its session to time out',
  INVALID_PATTERN: 'correct or shorten the topic pattern, which must use RE2 syntax',
  PROCESSING_TIMEOUT: 'raise processing_timeout or lower max_messages; the last messages were not committed',
};

type Catalogue = {
  readonly [Name in ErrorName]: ErrorEntry & { readonly retriable: boolean; readonly advice: string };
};

/**
 * Describes every error code, by its name: its `number` on the wire, its gRPC `status`, whether it is `retriable` by
 * default, and `advice` on what the caller can do.
 *
 * @see docs/reference/errors.md
 */
export const errorCatalogue: Catalogue = /* @__PURE__ */ withAdvice();

function withAdvice(): Catalogue {
  const entries = Object.entries(errorCodes).map(([name, entry]) => [
    name,
    { ...entry, retriable: retriableCodes.includes(name as ErrorName), advice: advice[name as ErrorName] },
  ]);
  return Object.fromEntries(entries);
}
