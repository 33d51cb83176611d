/** Reduces a response to what a client can rely on: error codes, entries by their keys, and values. */
import { crc32 } from 'node:zlib';
import { errorCodes } from '@fleetmq/kafka';

/** The codes that only Kafka returns. */
const kafkaCodes = {
  RECORD_LIST_TOO_LARGE: 18,
  CONCURRENT_TRANSACTIONS: 51,
  INVALID_FETCH_SESSION_EPOCH: 71,
  FENCED_LEADER_EPOCH: 74,
  UNKNOWN_LEADER_EPOCH: 75,
  MEMBER_ID_REQUIRED: 79,
  UNSTABLE_OFFSET_COMMIT: 88,
  MISMATCHED_ENDPOINT_TYPE: 114,
  UNSUPPORTED_ENDPOINT_TYPE: 115,
};
const errorNames = new Map(Object.entries({ ...kafkaCodes, ...errorCodes }).map(([name, code]) => [code, name]));

const words = (text: string) => text.trim().split(/\s+/);
/** Prose, addresses, sizes on disk, clock readings and opaque counters, which no two servers share. */
const ignored = new Set(
  words(`errorMessage batchIndexErrorMessage documentation throttleTimeMs host port clientHost clusterId nodeEndpoints
    logDir totalBytes usableBytes partitionSize transactionStartTimeMs lastTimestamp producerEpoch coordinatorEpoch`),
);
const nodeFields = new Set(words('nodeId brokerId leaderId controllerId replicaNodes isrNodes'));
/** The first of these that an entry has identifies it in its list. Other entries, such as records, keep their order. */
const keyFields = words(`name topic topicName topicId index partitionIndex batchIndex groupId memberId resourceName
  transactionalId producerId apiKey`);

function errorOf(entry): string | undefined {
  const code = entry.errorCode ?? entry.partitionErrorCode;
  return code ? (errorNames.get(code) ?? `ERROR_${code}`) : entry.error;
}

/** Returns the names of the errors anywhere in a response. */
export function errorsIn(value): string[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  return [errorOf(value) ?? [], ...Object.values(value).map(errorsIn)].flat();
}

/** Returns nested objects with strings as leaves. A list of entries becomes an object with keys like "[orders]". */
export function normalize(value, aliases: ReadonlyMap<unknown, string>, field = '') {
  if (value instanceof Uint8Array) return `${value.length} bytes with CRC ${crc32(value)}`;
  if (typeof value !== 'object' || value === null) {
    if (nodeFields.has(field) && value >= 0) return 'the broker';
    return ((typeof value === 'string' || field === 'producerId') && aliases.get(value)) || String(value);
  }
  if (Array.isArray(value)) {
    const entries = {};
    for (const [index, item] of value.entries()) {
      // A topic without partitions or an error says nothing.
      if ((item?.partitions ?? item?.partitionResponses ?? item?.resultsByPartition)?.length === 0 && !errorOf(item))
        continue;
      const keyField = keyFields.find((name) => Object.hasOwn(item ?? {}, name) && (item[name] ?? '') !== '');
      const entry = normalize(item, aliases, field);
      const position = typeof entry === 'string' ? entry : index;
      const key = `[${keyField ? normalize(item[keyField], aliases, keyField) : position}]`;
      entries[key] = merge(entries[key], entry);
    }
    return entries;
  }
  const error = errorOf(value);
  // Clients ignore the other fields of an entry that has failed.
  if (error) return { error, recordErrors: normalize(value.recordErrors ?? [], aliases) };
  const fields = Object.entries(value).filter(([name]) => !ignored.has(name));
  return Object.fromEntries(fields.map(([name, inner]) => [name, normalize(inner, aliases, name)]));
}

/** Clients put entries in a map, so neither their order nor a repetition matters. */
function merge(first, second) {
  if (first === undefined || second === undefined || first === second) return first ?? second;
  if (typeof first === 'string' || typeof second === 'string') return [first, second].sort().join(' and ');
  return Object.fromEntries(Object.keys({ ...first, ...second }).map((key) => [key, merge(first[key], second[key])]));
}
