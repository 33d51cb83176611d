/**
 * The differences that docs/reference/kafka-differences.md lists, by the titles of its rows. Add one only if it is harmless
 * or inherent, or if matching Kafka would refuse input that a release accepted with a right result. Fix any other.
 */
import type { Difference } from './compare.ts';

/** A string must be equal. */
type Pattern = string | RegExp;
/** `field` is the API's name, followed by the path in its response if the pattern is a regular expression. */
type Rule = readonly [inCase: Pattern, field: Pattern, kafka: Pattern, fleetmq: Pattern];

const any = /^/;
const number = /^\d+$/;
const longMax = '9223372036854775807';

/** A row without rules describes something that the suite does not compare. */
export const accepted: Readonly<Record<string, readonly Rule[]>> = {
  'One broker': [],
  'API versions': [[/^discovery/, /^ApiVersions .*maxVersion$/, number, number]],
  'Order of entries': [],
  'Request size': [],
  'Leader epochs': [
    [any, /^(Metadata|ListOffsets|OffsetFetch) .*[lL]eaderEpoch$/, '0', '-1'],
    ['entries/leader epoch', 'Fetch', 'UNKNOWN_LEADER_EPOCH', 'NONE'],
  ],
  'Internal topics': [
    ['metadata/offsets topic', 'Metadata', 'NONE', 'UNKNOWN_TOPIC_OR_PARTITION'],
    [/^listings.*with offsets/, /^DescribeTransactions .*\[__consumer_offsets\]$/, 'NONE', 'absent'],
  ],
  'What a rule implies': [],
  'ACL operations': [
    [any, /clusterAuthorizedOperations$/, '8096', '7584'],
    [any, /^DescribeGroups .*authorizedOperations$/, '3400', '328'],
  ],
  'Lenient requests': [
    ['discovery/invalid software name', 'ApiVersions', 'INVALID_REQUEST', 'NONE'],
    ['entries/repeated partition', 'ListOffsets', 'INVALID_REQUEST', 'NONE'],
    ['entries/position of a later version', 'ListOffsets', 'UNSUPPORTED_VERSION', 'NONE'],
    ['zstdVersions', 'Produce', 'UNSUPPORTED_COMPRESSION_TYPE', 'NONE'],
    ['malformed/base offset', 'Produce', 'INVALID_RECORD', 'NONE'],
    ['requests/repeated partition', /baseOffset$/, '0', /^0 and \d$/],
    ['initialization/half an identity', 'InitProducerId', 'INVALID_REQUEST', 'NONE'],
    ['wrongMembers/wrong protocol', 'SyncGroup', 'INCONSISTENT_GROUP_PROTOCOL', 'NONE'],
    ['mistakes/new/empty commit', 'EndTxn', 'INVALID_TXN_STATE', 'NONE'],
    [/write without the flag$/, 'Produce', 'INVALID_TXN_STATE', 'NONE'],
  ],
  'Lenient administration': [
    ['creation/colliding name', 'CreateTopics', 'INVALID_TOPIC_EXCEPTION', 'NONE'],
    ['creation/assignment and counts', 'CreateTopics', 'INVALID_REQUEST', 'NONE'],
    ['growth/empty assignment', 'CreatePartitions', 'INVALID_REPLICA_ASSIGNMENT', 'NONE'],
    ['deletion/name and ID', 'DeleteTopics', 'INVALID_REQUEST', 'NONE'],
    [/^changes\/(null value|repeated)/, /AlterConfigs /, 'INVALID_REQUEST', 'NONE'],
    ['compacted', 'DeleteRecords', 'POLICY_VIOLATION', 'NONE'],
  ],
  'Codes for malformed input': [
    [/^malformed\/(negative length|future magic)/, 'Produce', 'CORRUPT_MESSAGE', 'INVALID_RECORD'],
    ['malformed/unknown codec', 'Produce', 'UNKNOWN_SERVER_ERROR', 'UNSUPPORTED_COMPRESSION_TYPE'],
    ['malformed/invalid compressed data', 'Produce', 'UNKNOWN_SERVER_ERROR', 'INVALID_RECORD'],
    ['malformed/transactional flag', 'Produce', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED', 'INVALID_RECORD'],
    ['changes/unknown operation', 'IncrementalAlterConfigs', 'UNKNOWN_SERVER_ERROR', 'INVALID_CONFIG'],
  ],
  'Stricter batches': [
    [/\/(bytes after the batch|header name that is not UTF-8|negative epoch)$/, 'Produce', 'NONE', 'INVALID_RECORD'],
  ],
  'Batch limits': [
    ['boundaries/over 100,000 headers', 'Produce', 'NONE', 'INVALID_RECORD'],
    ['boundaries/over 4 MiB decompressed', 'Produce', 'NONE', 'MESSAGE_TOO_LARGE'],
  ],
  Durability: [],
  'Slow partitions': [],
  'Unknown producers': [],
  'Retried batches': [[/^(sequences|interleaved|forgotten)|retried write$/, /logAppendTimeMs$/, number, '-1']],
  'Missing timestamps': [[/^timestamps\/.*none/, /timestampMs$/, '-1', number]],
  'Old timestamps': [['timestamps/one too old', 'Produce', 'INVALID_TIMESTAMP', 'NONE']],
  'Fetched batches': [],
  'Fetch sessions': [['entries/new session', /sessionId$/, number, '0']],
  'Control records': [],
  'Newest timestamp': [['history/truncated/newest', /^ListOffsets .*(offset|timestamp)$/, number, /^-?\d+$/]],
  'Growing a compacted topic': [],
  Retention: [],
  'Automatic creation': [['metadata/automatic creation', 'Metadata', 'UNKNOWN_TOPIC_OR_PARTITION', 'NONE']],
  'Default settings': [
    ["boundaries/Kafka's default limit", 'Produce', 'NONE', 'MESSAGE_TOO_LARGE'],
    ['descriptions/defaults', /\[max.message.bytes\].value$/, '1048588', '1048576'],
    ['descriptions/defaults', /\[segment.bytes\].value$/, '1073741824', '268435456'],
    // The suite's Kafka has broker settings for these two.
    ['descriptions/defaults', /\[(min.insync.replicas|file.delete.delay.ms)\].configSource$/, /^[34]$/, '5'],
    ['descriptions/defaults', /\[file.delete.delay.ms\].value$/, '100', '60000'],
    [
      'descriptions/defaults',
      /\[(backup.enable|erasable|flush.interval.ms|flush.policy|retention.granularity|schema.compatibility|schema.enforce)\]$/,
      'absent',
      'NONE',
    ],
  ],
  'Reported settings': [
    [any, /\[preallocate\].value$/, 'FALSE', 'false'],
    [any, /\[retention.ms\].value$/, ' 5000 ', '5000'],
    [/^values\/flush/, /\[flush.policy\]$/, 'absent', 'NONE'],
    [any, /\[cleanup.policy\].value$/, /^delete, ?compact$/, 'compact,delete'],
    [any, /\.(ms|bytes)\].value$/, longMax, /^(-1|9007199254740991)$/],
    [any, /\[max.message.bytes\].value$/, /^(50000000|2147483647)$/, '15728640'],
    [any, /\[max.message.bytes\].value$/, '0', '1024'],
    [any, /\[segment.bytes\].value$/, '2147483647', '1073741824'],
    [any, /\[(segment|message.timestamp.\w+.max).ms\].value$/, /^(0|100)$/, '1000'],
    [any, /\[retention.(ms|bytes)\].value$/, '0', '1'],
    [any, /\[retention.bytes\].value$/, '-2', '-1'],
    [any, /\[min.insync.replicas\].value$/, '2', '1'],
  ],
  'Lenient settings': [
    [
      /(=7d|=Compact|after.max.ms=-1|segment.bytes=4096|remote.storage.enable=true)$/,
      'CreateTopics',
      'INVALID_CONFIG',
      'NONE',
    ],
  ],
  'Replaced settings': [
    [/unclean.leader.election.enable=true$/, /\[unclean.leader.election.enable\].value$/, 'true', 'false'],
    [/cleanup.policy=$/, /\[cleanup.policy\].value$/, '', 'delete'],
    [/cleanup.policy=$/, /\[retention.(ms|bytes)\]$/, 'absent', 'NONE'],
  ],
  'Refused settings': [],
  'Length of IDs': [
    [/^groupIds\/(empty|over 1,024 bytes)$/, 'OffsetCommit', 'NONE', 'INVALID_GROUP_ID'],
    ['initialization/over 1,024 bytes', 'InitProducerId', 'NONE', 'INVALID_REQUEST'],
  ],
  'Group limits': [['joins/many protocols', 'JoinGroup', 'NONE', 'INVALID_REQUEST']],
  Joining: [
    ['joins/first request', 'JoinGroup', 'MEMBER_ID_REQUIRED', 'NONE'],
    ['joins/short session timeout', 'JoinGroup', 'INVALID_SESSION_TIMEOUT', 'NONE'],
  ],
  'Empty groups': [
    ['lastMemberLeaves', /generationId$/, '3', '2'],
    ['emptiedGroup', /^(Describe|Delete)Groups /, /^(NONE|Empty)$/, /^(GROUP_ID_NOT_FOUND|Dead)$/],
    [
      /(missing group|unknown group|offsets of an unknown member)$/,
      /^(\w*OffsetCommit|ConsumerGroupHeartbeat) /,
      /^(ILLEGAL_GENERATION|GROUP_ID_NOT_FOUND)$/,
      'UNKNOWN_MEMBER_ID',
    ],
  ],
  'Group descriptions': [[any, /^(Describe|List)Groups .*protocolType$/, '', 'consumer']],
  'Rebalancing groups': [
    ['rebalances', /^ListGroups .*groupState$/, 'CompletingRebalance', 'PreparingRebalance'],
    ['rebalances', /^DescribeGroups .*memberAssignment$/, any, /^0 bytes/],
  ],
  'Static leaders': [
    ['staticRestart', /^JoinGroup leader$/, 'old', 'restarted'],
    ['staticRestart', /^JoinGroup members/, 'absent', 'NONE'],
  ],
  'Mixed groups': [['stableMember/classic member', 'JoinGroup', 'NONE', 'COORDINATOR_LOAD_IN_PROGRESS']],
  'Consumer protocol': [],
  'Unstable offsets': [],
  'Transaction markers': [
    ['listings/old/restarted', /lastSequence$/, '-1', number],
    ['mistakes/old/partition without records', /(highWatermark|lastStableOffset|position)$/, '4', '3'],
  ],
  'Evicted transactional IDs': [],
  'Transaction errors': [
    ['mistakes/old/late write', 'Produce', 'TRANSACTION_ABORTABLE', 'INVALID_TXN_STATE'],
    ['mistakes/old/commit after abort', 'EndTxn', 'INVALID_TXN_STATE', /^(INVALID_PRODUCER_EPOCH|PRODUCER_FENCED)$/],
    [/wrong producer$/, any, 'INVALID_PRODUCER_ID_MAPPING', /^(INVALID_PRODUCER_EPOCH|PRODUCER_FENCED)$/],
  ],
};

const matches = (pattern: Pattern, text: string) =>
  typeof pattern === 'string' ? pattern === text : pattern.test(text);

/** Returns the title of the row that lists the difference, if there is one. */
export function ruleFor(difference: Difference): string | undefined {
  const { api, path } = difference;
  const applies = ([inCase, field, kafka, fleetmq]: Rule) =>
    matches(inCase, difference.case) &&
    (field === api || matches(field, `${api} ${path}`)) &&
    matches(kafka, difference.kafka) &&
    matches(fleetmq, difference.fleetmq);
  return Object.keys(accepted).find((title) => accepted[title].some(applies));
}
