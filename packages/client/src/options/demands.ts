/**
 * Recognizes a demand: a key that asks a call for a condition, a transaction, a later start or a time limit, under our
 * name or that of NATS, Redis, BullMQ, pg-boss, SQS, RabbitMQ or a database driver. A call that cannot meet an evident
 * demand refuses it, and only warns of a key that may be the application's own. One of our own transactions is also
 * refused beside such keys, because a write outside it would survive its abort.
 *
 * Many of these names are also ordinary words. They count for less in an object that has other keys of the
 * application's, because that is probably a row or a configuration that was spread into it.
 *
 * The list of names is closed, because a new one could stop a working program. A strict client does not guess.
 */

export type DemandKind = 'condition' | 'deduplication' | 'transaction' | 'delay' | 'schedule' | 'expiry' | 'timeout';

export interface DemandSettings {
  /**
   * What the object is: the options of one `write`, a `record` that may be a spread row, `settings` that may be shared
   * between calls, or such settings for a `read`, which can ignore everything but a time limit.
   */
  readonly role: 'write' | 'record' | 'settings' | 'read';
  /** Refuses every demand. Only a call that no release has had without this may set it. */
  readonly refusesAll?: boolean;
  /** What to do instead, if the default advice does not fit the call. */
  readonly advice?: Readonly<Partial<Record<DemandKind, string>>>;
}

type Certainty = 'certain' | 'likely' | 'possible';
type Test = (value: unknown) => boolean;
type Row = readonly [kind: DemandKind, certainty: Certainty, asks: Test, names: string];

const isTrue: Test = (value) => value === true;
const isFalse: Test = (value) => value === false;
/** A condition on revision 0 is still a condition. */
const isGiven: Test = (value) => value !== undefined && value !== null && value !== false && value !== '';
const isRevision: Test = (value) => typeof value === 'bigint' || Number.isInteger(value);
const isObject: Test = (value) => typeof value === 'object' && value !== null && Object.values(value).some(isGiven);
const isPredicate: Test = (value) =>
  typeof value === 'function' || (typeof value === 'string' && /^(NX|XX|IFEQ|IFNE)$/i.test(value));

/** Zero, a negative number and Infinity all mean "none". An object is a Date, or has parts as in `{ seconds: 5 }`. */
function isTime(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return isAmount(value);
  return 'getTime' in value || Object.values(value).some(isAmount);
}

function isAmount(value: unknown): boolean {
  if (typeof value === 'string') return /^(in |PT?)?[0.:]*[1-9]/.test(value);
  return (typeof value === 'number' || typeof value === 'bigint') && value > 0 && value < Number.POSITIVE_INFINITY;
}

const transactionMethods = ['commitOffsets', 'sendBatch', 'commit', 'rollback', 'commitTransaction', 'executeSql'];

/** A payment or its ID has none of these methods, and neither has a connection pool or a user's session. */
function isTransaction(value: unknown, methods: readonly string[] = transactionMethods): boolean {
  return methods.some((name) => typeof Object(value)[name] === 'function');
}

const mayBeTransaction: Test = (value) =>
  value === true || isTransaction(value, ['send', 'exec', 'query', '$queryRaw']);

const rows: readonly Row[] = [
  ['transaction', 'certain', isTransaction, 'transaction tx txn trx transacting db session'],
  ['transaction', 'likely', mayBeTransaction, 'transaction tx txn trx transacting multi'],
  ['transaction', 'possible', isTrue, 'transactional atomic'],
  ['transaction', 'possible', isGiven, 'transactionalId'],
  [
    'condition',
    'certain',
    isGiven,
    `expectedOffset expectedRevision expectedSeq expectedSequence expectedLastSequence expectedLastSubjectSequence
    previousSeq lastSubjectSequence ifMatch ifNoneMatch ifVersion ifRevision ifOffset ifValue ifEq ifEquals
    conditionExpression retainedOffset`,
  ],
  ['condition', 'certain', isTrue, 'nx xx ifNotExists ifAbsent onlyIfAbsent onlyIfNew createOnly'],
  ['condition', 'likely', isTrue, 'ifExists ifPresent onlyIfExists mustExist'],
  ['condition', 'likely', isGiven, 'expectedVersion previousRevision cas compareAndSet onlyIf'],
  ['condition', 'likely', isObject, 'expect'],
  ['condition', 'likely', isPredicate, 'condition if unless'],
  ['condition', 'possible', isRevision, 'revision lastSequence'],
  ['condition', 'possible', isGiven, 'expected expectedValue prevValue'],
  ['condition', 'possible', isFalse, 'overwrite upsert'],
  ['deduplication', 'certain', isGiven, 'deduplication deduplicationId messageDeduplicationId singletonKey'],
  ['deduplication', 'certain', isTime, 'singletonSeconds singletonMinutes singletonHours'],
  ['deduplication', 'possible', isGiven, 'msgID idempotencyKey dedupeId jobKey debounce'],
  ['delay', 'certain', isTime, 'startAfter deliverAfter delayUntil scheduledEnqueueTimeUtc'],
  ['delay', 'likely', isTime, 'delay delayMs delaySeconds runAt runAfter deliverAt notBefore processAt processIn'],
  ['delay', 'possible', isTime, 'startAt sendAt scheduleAt scheduledAt scheduledFor scheduleTime availableAt'],
  ['schedule', 'likely', isObject, 'repeat'],
  ['schedule', 'possible', isGiven, 'cron'],
  ['schedule', 'possible', isTime, 'every everyMs'],
  ['expiry', 'certain', isTime, 'exat pxat expirationTtl messageTtl msgTtl markerTTL'],
  [
    'expiry',
    'likely',
    isTime,
    `ttl ttlMs ttlSeconds timeToLive ex px expire expires expiry expiration expireAt expiresAt expireIn expiresIn
    expiresInMs expiresInSeconds expireAfter expireAfterMs expireAfterSeconds keepUntil retentionMs retentionSeconds
    retentionMinutes retentionHours retentionDays messageRetentionPeriod`,
  ],
  ['expiry', 'possible', isTime, 'maxAge maxAgeMs lifetimeMs retention'],
  ['timeout', 'certain', isTime, 'expireInSeconds expireInMinutes expireInHours visibilityTimeout'],
  [
    'timeout',
    'possible',
    isTime,
    `timeout timeoutMs timeoutSeconds deadline deadlineMs timeLimit timeLimitMs maxTimeMS requestTimeout
    requestTimeoutMs deliveryTimeoutMs transactionTimeout transactionTimeoutMs`,
  ],
  ['timeout', 'possible', (value) => typeof Object(value).aborted === 'boolean', 'signal abortSignal'],
];

/** The certainties that still count in an object that has keys of the application's. */
const amongOwnKeys: Readonly<Record<DemandSettings['role'], readonly Certainty[]>> = {
  write: ['certain', 'likely'],
  record: ['certain'],
  settings: [],
  read: [],
};

/** For each kind: our options that provide it, and the advice for a call that has none of them. */
const kinds: Readonly<Record<DemandKind, readonly [options: readonly string[], advice: string]>> = {
  condition: [['expectedOffset', 'expectedVersion', 'ifNotExists'], 'it cannot check a condition'],
  deduplication: [['jobId', 'loadId'], "it cannot deduplicate by ID, as a queue's add() does with jobId"],
  transaction: [['transaction'], 'it cannot be part of a transaction'],
  delay: [['delayMs', 'at'], "it cannot start later, as a queue's add() does with delayMs"],
  schedule: [['cron'], "it cannot repeat, as a queue's schedule() does"],
  expiry: [['lifetimeMs'], "only the topic's setting retention.ms makes records expire"],
  timeout: [['timeoutMs', 'timeMaxMs', 'deliveryTimeoutMs', 'signal'], 'it has no time limit'],
};

/** BullMQ and pg-boss nest the options of a listed job. */
const nestingNames = ['opts', 'options'];

const lettersOf = (name: string): string => name.toLowerCase().replace(/(?!^)[._-]/g, '');

const rowsByName = new Map<string, readonly Row[]>(nestingNames.map((name) => [name, []]));
for (const row of rows) {
  for (const name of row[3].split(/\s+/).map(lettersOf)) rowsByName.set(name, [...(rowsByName.get(name) ?? []), row]);
}

/** Whether some value would make this key a demand, in an object with or without keys of the application's. */
export function mayDemand(key: string, role: DemandSettings['role'], hasOwnKeys: boolean): boolean {
  return hasOwnKeys ? rowsOf(key, role, true).length > 0 : rowsByName.has(lettersOf(key));
}

function rowsOf(key: string, role: DemandSettings['role'], hasOwnKeys: boolean): readonly Row[] {
  return (rowsByName.get(lettersOf(key)) ?? []).filter(
    ([kind, certainty]) =>
      (role !== 'read' || kind === 'timeout') && (!hasOwnKeys || amongOwnKeys[role].includes(certainty)),
  );
}

/** Yields the demands among the `unknown` keys of `given`. `offered` has the names of the call's options. */
export function* findDemands(
  given: Readonly<Record<string, unknown>>,
  unknown: readonly string[],
  offered: readonly string[],
  { role, advice, refusesAll = false }: DemandSettings,
): Generator<{ readonly key: string; readonly advice: string; readonly isRefused: boolean }> {
  const hasOwnKeys = unknown.some((key) => !mayDemand(key, role, false));
  const keys = unknown.flatMap((key) => {
    if (!nestingNames.includes(key) || (hasOwnKeys && role !== 'write')) return { key, name: key, owner: given };
    const owner: typeof given = Object(dataOf(given, key));
    return Object.keys(owner).map((name) => ({ key: `${key}.${name}`, name, owner }));
  });
  for (const { key, name, owner } of keys) {
    const row = rowsOf(name, role, hasOwnKeys).find(([, , asks]) => asks(dataOf(owner, name)));
    if (row === undefined) continue;
    const [kind] = row;
    const [options, otherwise] = kinds[kind];
    const candidates = /signal$/i.test(name) ? ['signal', ...options] : options;
    const usable = candidates.filter((each) => offered.includes(each));
    const [option] = usable;
    // The caller has translated the key itself. One condition does not stand for another, though.
    if (kind !== 'condition' && usable.some((each) => isGiven(given[each]))) continue;
    const refusal = refusalOf(row, role, dataOf(owner, name), given);
    const isRefused = refusesAll || refusal === 'always' || (refusal === 'alone' && !hasOwnKeys);
    yield { key, isRefused, advice: advice?.[kind] ?? (option === undefined ? otherwise : `use ${option}`) };
  }
}

/** The application's getter may throw, which must not fail a call that ignores the key. */
function dataOf(owner: Readonly<Record<string, unknown>>, key: string): unknown {
  try {
    return owner[key];
  } catch {
    return undefined;
  }
}

/** When a key is refused. `alone` means in an object without keys of the application's. */
export type Refusal = 'always' | 'alone' | 'never';

function refusalOf([kind, certainty]: Row, role: DemandSettings['role'], value: unknown, given: object): Refusal {
  if (kind === 'transaction' && isTransaction(value, ['commitOffsets'])) return 'always';
  // A call that ignores a time limit still gives the right result.
  if (kind === 'timeout') return 'never';
  // Options with a key may be the row that is being written.
  const actual = role === 'write' && 'key' in given ? 'record' : role;
  return amongOwnKeys[actual].includes(certainty) || (actual === 'write' && kind === 'condition') ? 'alone' : 'never';
}

export type RefusalTest = (owner: object) => Refusal;

/** Returns a test that looks only at this key's value, or undefined if the key itself cannot be a demand. */
export function refusalTestOf(key: string, role: DemandSettings['role']): RefusalTest | undefined {
  const candidates = rowsOf(key, role, false);
  if (candidates.length === 0) return undefined;
  return (owner) => {
    const value = dataOf(owner as Record<string, unknown>, key);
    const row = candidates.find(([, , asks]) => asks(value));
    return row === undefined ? 'never' : refusalOf(row, role, value, owner);
  };
}
