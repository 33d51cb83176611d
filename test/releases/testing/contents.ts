/** What the data directory of a release fixture contains. `write-release.ts` stores it, and the tests expect it. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

export const codecs = ['none', 'lz4', 'zstd', 'snappy'];

/** Nothing expires, so the fixture reads the same on any date. */
const keep = { 'retention.ms': '-1', 'segment.bytes': '4096' };

export const topics = {
  ...Object.fromEntries(codecs.map((codec) => [`codec-${codec}`, { partitions: 1, config: keep }])),
  compacted: {
    partitions: 1,
    config: { ...keep, 'cleanup.policy': 'compact', 'delete.retention.ms': String(Number.MAX_SAFE_INTEGER) },
  },
  transactions: { partitions: 1, config: keep },
};

export const settings = {
  controller: { 'data.confirm-migration': true },
  broker: {
    'groups.partitions': 1,
    'groups.offsets-retention-ms': Number.MAX_SAFE_INTEGER,
    'transactions.partitions': 1,
  },
};

/** The records of each `codec-*` topic, with null keys, empty values and headers among them. */
export const records = Array.from({ length: 120 }, (_, index) => ({
  key: index % 5 === 0 ? null : `key-${index}`,
  value: index % 17 === 0 ? '' : `value ${index} ${'é'.repeat(index)}`,
  headers: index % 3 === 0 ? { index: String(index) } : {},
  timestamp: Date.UTC(2026, 0, 1) + index,
}));

/** The writes to `compacted`, in offset order: ten keys are overwritten, one is deleted, and new keys follow. */
export const updates = [
  ...Array.from({ length: 100 }, (_, index) => ({ key: `key-${index % 10}`, value: `update ${index}`.padEnd(100) })),
  { key: 'key-3', value: null },
  ...Array.from({ length: 60 }, (_, index) => ({ key: `other-${index}`, value: 'x'.repeat(100) })),
];

/** The offsets of `updates` that survive compaction begin here. */
export const firstSurvivor = 90;

/** The group `readers` has committed this offset in `codec-none`. */
export const committedOffset = 42;

/** Since 0.2.0: a finished load into the topic `loaded`, whose checkpoint keeps a second run from storing it again. */
export const load = { text: 'name;rent\nKiosk;12,50\nBakery;7,25\n', options: { format: 'csv', loadId: 'shops.csv' } };

/** Since 0.2.0: the security metadata of `metadata.version` 6. */
export const user = { name: 'alice', password: 'correct horse battery' };
export const acl = { principal: 'User:alice', operation: 'READ', resourceType: 'topic', resourceName: 'codec-none' };
export const quota = { user: 'alice', consumeBytesPerSecond: 2e9 };

/** Since 0.3.0: the jobs of the paused queue `jobs`, in offset order. Each is named after its state, and has that as its ID. */
export const jobs = ['dead', 'completed', 'failed once', 'waiting'];

/** Since 0.3.0: the versions of the schema that the topic `json` enforces. */
export const jsonSchemas = [
  { type: 'object', properties: { n: { type: 'integer' } }, required: ['n'] },
  { type: 'object', properties: { n: { type: 'integer' } }, required: ['n'], title: 'Order' },
];

/** Since 0.3.0: the fields of the message that the topic `protobuf` enforces, and its record, in which `n` is 7. */
export const protobuf = { fields: 'int32 n = 1;', record: Uint8Array.of(8, 7) };

/** Since 0.3.0: the values of the topic `journaled`, which are in the broker's journal and not yet in a segment. */
export const journaled = ['first in the journal', 'second in the journal'];

/** Since 0.4.0, a second cluster has a store, and the data whose meaning depends on the time. */
export const storeSettings = (directory, broker = {}) => ({
  broker: {
    ...settings.broker,
    'backup.url': pathToFileURL(join(directory, 'store')).href,
    'backup.interval-ms': '200ms',
    'backup.chunk-bytes': '8 KiB',
    'broker.retention-check-ms': '100ms',
    ...broker,
  },
});
export const tieredValues = Array.from({ length: 40 }, (_, index) => `event ${index}`.padEnd(1000, '.'));
export const partitionAcl = { ...acl, resourceName: 'tiered', partitions: [0] };
export const timing = { cron: '30 6 1 6 *', timeZone: 'Europe/Berlin' };
export const rateLimit = { max: 50, perMs: 2000 };

/** Since 0.5.0, a third cluster was restored from a backup, and has the other data of `metadata.version` 20. */
export const subjectAcl = { ...acl, principal: 'User:CN=billing,O=shop', operation: 'ALTER_CONFIGS' };
export const wholeSegments = { 'cleanup.policy': 'compact,delete', 'retention.granularity': 'segment' };
export const published = { topic: 'orders', idempotencyKey: 'order-1', messages: [{ key: 'a', text: 'one tea' }] };
export const pulling = { topic: 'orders', group: 'waiters', asText: true };
export const taskSettings = { priorityLevels: 3, runningLimit: 1, keepDeadMs: 86_400_000 };

/** The jobs of the queue `tasks`, in offset order. */
export const tasks = [
  { value: 'last', priority: 3, attempts: 2, backoff: { type: 'fixed', delay: 1 } },
  { value: 'replaced', priority: 2, jobId: 'page', ifPending: 'replace' },
  { value: 'second', priority: 2, jobId: 'page', ifPending: 'replace' },
  { value: 'first', priority: 1, jobId: 'sync', ifPending: 'keep', key: 'ann/1' },
];

/** The queue `thinned` has finished this many jobs after a dead one, and compaction has removed most of them. */
export const finishedJobs = 400;

export const dayMs = 86_400_000;

/** Since 0.6.0, a fourth cluster has the queues of `metadata.version` 21, with more jobs than it keeps in memory. */
export const parkedSettings = { 'queues.memory-bytes': '8 MiB' };

/** The queue `parked` has this many dead, completed, delayed and waiting jobs, in that order. Each has its value as its ID. */
export const parkedCounts = { dead: 1_200, completed: 1_000, delayed: 3_000, waiting: 300 };
export const parkedValues = (state) => Array.from({ length: parkedCounts[state] }, (_, index) => `${state}-${index}`);
export const parkedQueueSettings = { keepDeadCount: 5_000, deduplicationMs: 7 * dayMs };

/** The dead jobs' errors make the queue's state too large to be stored in a restore's plan. */
export const failureOf = (value) => ({ message: value.padEnd(900, '.'), stack: value.padEnd(3_000, '.') });

/** The job `page` of the queue `debounced` has replaced another with these options. */
export const debounced = { jobId: 'page', ifPending: 'replace', delayMs: 10 * dayMs, maxWaitMs: dayMs };

/** Since 0.6.0, a fifth cluster is secured, and has rooms and imports. The topic `chat` is large enough for a key index on disk. */
export const chat = Array.from({ length: 300 }, (_, index) => ({
  key: `room-${index % 3}`,
  value: `message ${index}`.padEnd(1_000, '.'),
}));

/** In `chat`, this record and all of `room-2` have markers, but are still on the disk. The topic `erased` has applied its marker. */
export const erasedMessage = { key: 'room-0', offset: 3 };

/** The passwords of `user`, of which the previous one is kept for a day. */
export const passwords = { former: 'the first password', previous: 'the second password', current: user.password };

/** The topic `imported` is open, and `importing` is still closed. Both have these records, with gaps around them. */
export const importedRecords = [1_000, 1_007].map((offset) => ({
  offset,
  value: `imported ${offset}`,
  timestampMs: Date.UTC(2025, 0, 1) + offset,
}));
export const importedEnd = 1_010;

/**
 * Since 0.7.0, a sixth cluster has the queues of `metadata.version` 22, and the memory of `parkedSettings`. In the queue `results`,
 * these jobs have finished, and their results do not fit into that memory. The end user `ann` has added the first.
 */
export const resultIds = Array.from({ length: 1_000 }, (_, index) => `result-${index}`);
export const resultOf = (id) => id.padEnd(3_000, '.');
export const byAnn = { headers: { 'fleetmq-subject': 'ann' } };

/** The queue `changes` had these delayed jobs in one page. Then the first died, the second was cancelled and the third was promoted. */
export const changedIds = Array.from({ length: 100 }, (_, index) => `job-${index}`);

/** These jobs keep the coordinator from reading to the end of the queue `backlog`. */
export const backlogValues = Array.from({ length: 2_500 }, (_, index) => String(index));

/**
 * Since 0.7.0, a seventh cluster is secured, and has the other data of `metadata.version` 22. The topics `rewritten` and `marked` had these
 * messages, and then `ann` was erased. The backup has a rewritten chunk of the former, and the latter has only its markers so far.
 */
export const messagesOf = (topic) => [
  { topic, key: 'bob', value: `first in ${topic}` },
  { topic, value: `secret without a key in ${topic}`, ...byAnn },
  { topic, key: 'ann', value: `secret with a key in ${topic}`, ...byAnn },
  { topic, value: `last in ${topic}` },
];

/** The topics `late` and `interrupted` got this record after their import. For the latter, the metadata does not have the new position. */
export const lateRecord = { offset: importedEnd + 3, value: 'late', timestampMs: Date.UTC(2025, 0, 2) };
export const lateEnd = importedEnd + 5;

/** The topic `compacting` is still closed, and has these rows of two keys. It may be compacted below `compactableOffset`. */
export const importedRows = Array.from({ length: 8 }, (_, offset) => ({
  offset,
  key: `key-${offset % 2}`,
  value: `row ${offset}`.padEnd(4_096, '.'),
  timestampMs: Date.UTC(2025, 0, 1) + offset,
}));
export const compactableOffset = 4;

/** Since 0.7.0, an eighth cluster has three servers, whose directories remember these addresses. network.ts gives them to no other test. */
export const serversNetwork = '127.254.7.';
export const serverValues = Array.from({ length: 30 }, (_, index) => `order ${index}`);

/** Since 0.8.0, the servers that joined have inherited this setting from the first one. */
export const inheritedSettings = { 'backup.name': 'inherited' };

/** Since 0.8.0, a ninth cluster has the queues of `metadata.version` 23, and the least memory that a queue can be given. */
export const spilledSettings = { 'queues.memory-bytes': '1 MiB' };

/** The queue `payments` has completed a job with each of these IDs, and has moved the older IDs to disk. */
export const paymentIds = Array.from({ length: 5_000 }, (_, index) => `pay-${index}`);

/**
 * The queue `reports` has completed this many jobs of `ann`, and then the job `last`. The index of their results exceeded the memory, so
 * it dropped the oldest. Then `ann` was erased.
 */
export const reportCount = 26_000;

/** How long these queues are meant to keep IDs and results. */
export const keptMs = 30 * dayMs;

/** The job `question` of the queue `answers` has written these chunks to the topic `answers-output`, and has this result. */
export const streamed = { chunks: ['It ', 'is ', '42.'], result: 'answered' };

/**
 * Since 0.8.0, a tenth cluster has the other data of `metadata.version` 23. The topic `pruned` had these values in one batch. Those before
 * `prunedStart` were deleted, and then removed from the segment.
 */
export const prunedValues = ['deleted first', 'deleted second', 'kept first', 'kept second'];
export const prunedStart = 2;

/** The topic `beats` has these values, and is left out of the backup. */
export const beats = ['first beat', 'second beat'];

/**
 * Each of these transactional IDs has written to the topic of the same name. `named` was initialized by the client `former` and then
 * by `current`, whose records name it. `keyed` has a write with an idempotency key. Both are still open. `interrupted` was aborted by force.
 */
export const transactionalIds = ['named', 'keyed', 'interrupted'];

/** Since 0.8.0, an eleventh cluster is one secured server. Each of these users has created an invitation, and the last was then deleted. */
export const inviters = ['kept', 'deleted'];
export const inviterRuleOf = (name) => ({ principal: `User:${name}`, operation: 'ALTER', resourceType: 'cluster' });

/** Since 0.9.0, a twelfth cluster has the data of `metadata.version` 24. The topic `large` has these records, and so does the backup. */
export const largeRecords = [
  { value: 'large'.padEnd(4.5 * 2 ** 20, '.'), headers: [] },
  { value: 'many headers', headers: Array(1_500).fill(['attempt', '1']) },
];

/** This group has committed offset 1 of the topic `orders`, and its only member was reading through `Subscribe`. */
export const longGroupId = 'group'.padEnd(1_024, 'g');
export const orders = ['read', 'unread'];

/**
 * This producer has committed the first of `payments` to the topic `payments`, and has the second in an open transaction. Only its
 * records name the transaction, so it ends each one with its first epoch.
 */
export const longTransactionalId = 'transaction'.padEnd(1_024, 't');
export const payments = ['committed', 'open'];

/** The queue `answers` has forgotten one job of each of these keys. Only a header of their chunks in `answers-output` names that key. */
export const chunkOwners = ['ann', 'bob'];

export const expiringConfig = { 'cleanup.policy': 'compact,delete' };
export const ignoredAcls = [
  { principal: 'User:CN=billing,O=Example', operation: 'READ', resourceType: 'topic', resourceName: 'events' },
  { principal: 'User:builder', operation: 'CREATE', resourceType: 'cluster' },
];
