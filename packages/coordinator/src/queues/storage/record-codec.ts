/**
 * Encodes a queue's records in the state log. proto/storage/queues.proto has the messages, and this file specifies the rest.
 *
 * `QueuePage.jobs` is a sequence of varints. Each job has its offset within the page, a word with its state (2 bits) and the
 * flags below, and its append time as a signed difference from the page's base time. The fields whose flags are set follow, in
 * the order of those flags. A text is stored as an index into `QueuePage.texts`. A backoff is stored as twice its delay, plus 1
 * if it is fixed.
 *
 * A slot may hold an *attachment* instead of a page. That begins with a zero byte, followed by its kind. No page begins with a
 * zero byte, so a release that predates attachments refuses one. The file that owns each kind describes the rest of it.
 *
 *     From metadata.version   Flags                      Other additions
 *     17                      those above `error`        attachments
 *     20                      from `keyText` upward      the tally
 *     21                      from `holdsQueue` upward   updated values
 *     22                      from `backlog` upward      versions, and change records (change-codec.ts)
 *     23                                                 spilled IDs and losses
 */
import { QueueCursorsField, QueueKeyField, QueuePageField } from '@fleetmq/gen/fields';
import {
  DomainError,
  readMessage,
  readText,
  readUint53,
  visitFields,
  WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import type { StoredRecord } from '../../groups/record-codec.ts';
import { createJob, type Job, type JobState, jobState, type QueueRecord } from '../values.ts';
import { encodeOrder, readOrder } from './order-codec.ts';
import { unzigzag, zigzag } from './zigzag.ts';

/** The number of consecutive offsets in one page. */
export const pageOffsets = 128;
export const cursorsSlot = 0;
export const attachmentKind = {
  rate: 1,
  results: 2,
  schedule: 3,
  cancelledId: 4,
  tally: 5,
  updatedValue: 6,
  change: 7,
  idBlock: 8,
  idSegment: 9,
  losses: 10,
} as const;
/** The most that an updated value's record takes, without the bytes of the value itself. */
export const updatedValueHeadBytes = 64;

export const pageOf = (offset: number): number => Math.floor(offset / pageOffsets);

/** The jobs of one page that the queue still keeps, sorted by offset. */
export interface Page {
  readonly partition: number;
  readonly number: number;
  readonly jobs: Job[];
  /** Orders the records of one page. It is 0 or absent below metadata.version 22. */
  readonly version?: number;
}

export const jobStates: readonly JobState[] = [jobState.pending, jobState.running, jobState.finished, jobState.dead];
const flag = {
  key: 4,
  due: 8,
  attempts: 16,
  id: 32,
  error: 64,
  stack: 128,
  postponed: 256,
  cancelled: 512,
  keyText: 1_024,
  priority: 2_048,
  attemptsMax: 4_096,
  backoff: 8_192,
  keepsPending: 16_384,
  replacesPending: 32_768,
  replaced: 65_536,
  holdsQueue: 131_072,
  firstAdded: 262_144,
  backlog: 524_288,
  subject: 1_048_576,
  erased: 2_097_152,
} as const;
const wordMax = 4_194_303;
/** The longest text that a page may have. It is generous, because the real limits are checked when a job or a request arrives. */
const textMax = 65_536;

export function encodeQueueRecord({ topicId, slot, value }: QueueRecord): StoredRecord {
  return {
    key: writeText(WireWriter.transient(64), QueueKeyField.topicId, topicId)
      .varintField(QueueKeyField.slot, slot)
      .finish(),
    value,
  };
}

/**
 * Returns undefined for a record without a topic ID, which a coordinator writes only to confirm its leadership. The value is
 * copied but not decoded, because a replay overwrites most values.
 */
export function decodeQueueRecord({ key, value }: StoredRecord): QueueRecord | undefined {
  let [topicId, slot] = ['', 0];
  visitFields(new WireReader(key), (field, reader) => {
    if (field === QueueKeyField.topicId) topicId = readText(reader, 'topic_id', textMax);
    else if (field === QueueKeyField.slot) slot = readUint53(reader, 'slot');
  });
  return topicId === '' ? undefined : { topicId, slot, value: value && new Uint8Array(value) };
}

export function attachmentWriter(kind: number, bytes = 512): WireWriter {
  return WireWriter.transient(bytes).byte(0).varint(kind);
}

/** Returns an attachment's kind and a reader for the rest of it, or undefined if the value is a page. */
export function openAttachment(value: Uint8Array): { readonly kind: number; readonly reader: WireReader } | undefined {
  if (value[0] !== 0) return undefined;
  const reader = new WireReader(value, 1);
  const kind = reader.varint();
  if (kind > attachmentKind.losses) refuse('has an unknown attachment; a newer release may have written it');
  return { kind, reader };
}

export function encodeCursors(cursors: readonly number[]): Uint8Array {
  const packed = WireWriter.transient(8 * cursors.length);
  for (const cursor of cursors) packed.varint(cursor);
  const writer = WireWriter.transient(packed.length + 8);
  writer.bytesField(QueueCursorsField.offsets, packed.finish());
  return writer.finish();
}

export function decodeCursors(value: Uint8Array): number[] {
  const cursors: number[] = [];
  visitFields(new WireReader(value), (field, reader) => {
    if (field !== QueueCursorsField.offsets) return;
    for (const packed = readMessage(reader, 'cursors'); !packed.done;) cursors.push(packed.varint());
  });
  return cursors;
}

export function encodePage({ partition, number, jobs, version = 0 }: Page): Uint8Array {
  const baseMs = jobs[0]?.addedMs ?? 0;
  const page = WireWriter.transient(128 + 12 * jobs.length);
  page.varintField(QueuePageField.partition, partition);
  page.varintField(QueuePageField.number, number);
  page.varintField(QueuePageField.version, version);
  page.varintField(QueuePageField.baseTimeMs, baseMs);
  const texts = new Map<string, number>();
  const indexOf = (text: string): number => {
    if (!texts.has(text)) {
      texts.set(text, texts.size);
      page.textField(QueuePageField.texts, text);
    }
    return texts.get(text) as number;
  };
  const run = WireWriter.transient(32 + 12 * jobs.length);
  for (const job of jobs) {
    const { offset, state, key, id, addedMs, dueMs, attempt, expirations, error, lease } = job;
    const flags = flagsOf(job) | optionFlagsOf(job);
    run.varint(offset % pageOffsets).varint(jobStates.indexOf(state) | flags);
    run.varint(zigzag(addedMs - baseMs));
    if (flags & flag.key) run.varint(key);
    if (flags & flag.due) run.varint(zigzag(dueMs - addedMs));
    if (flags & flag.attempts) run.varint(attempt).varint(expirations);
    if (flags & flag.id) run.varint(indexOf(id));
    if (flags & flag.error) run.varint(indexOf(error));
    if (job.stack) run.varint(indexOf(job.stack));
    if (job.postponements) run.varint(job.postponements);
    if (job.keyText) run.varint(indexOf(job.keyText));
    if (job.priority) run.varint(job.priority);
    if (job.attemptsMax) run.varint(job.attemptsMax);
    if (job.backoff) run.varint(2 * job.backoff.delayMs + Number(job.backoff.isFixed));
    if (job.firstAddedMs) run.varint(zigzag(addedMs - job.firstAddedMs));
    if (job.backlog) run.varint(indexOf(job.backlog));
    if (job.subject !== undefined) run.varint(indexOf(job.subject));
    if (lease !== undefined) run.varint(indexOf(lease.workerId)).varint(lease.requestId);
  }
  page.bytesField(QueuePageField.jobs, run.finish());
  const order = encodeOrder(jobs);
  if (order !== undefined) page.bytesField(QueuePageField.order, order);
  return page.finish();
}

function flagsOf({ key, keyText, dueMs, attempt, id, error, stack = '', postponements = 0, isCancelled }: Job): number {
  return (
    (key === 0 ? 0 : flag.key) |
    (dueMs === 0 ? 0 : flag.due) |
    (attempt === 0 ? 0 : flag.attempts) |
    (id === '' ? 0 : flag.id) |
    (error === '' ? 0 : flag.error) |
    (stack === '' ? 0 : flag.stack) |
    (postponements === 0 ? 0 : flag.postponed) |
    (isCancelled ? flag.cancelled : 0) |
    (keyText ? flag.keyText : 0)
  );
}

function optionFlagsOf({
  priority,
  attemptsMax,
  backoff,
  ifPending,
  isReplaced,
  holdsQueue,
  firstAddedMs,
  backlog,
  subject,
  isErased,
}: Job): number {
  return (
    (priority ? flag.priority : 0) |
    (attemptsMax ? flag.attemptsMax : 0) |
    (backoff ? flag.backoff : 0) |
    (ifPending === 'keep' ? flag.keepsPending : 0) |
    (ifPending === 'replace' ? flag.replacesPending : 0) |
    (isReplaced ? flag.replaced : 0) |
    (holdsQueue ? flag.holdsQueue : 0) |
    (firstAddedMs ? flag.firstAdded : 0) |
    (backlog ? flag.backlog : 0) |
    (subject === undefined ? 0 : flag.subject) |
    (isErased ? flag.erased : 0)
  );
}

/** Decodes a page. Its leases expire at time 0, until the caller renews them. Throws INVALID_REQUEST if it is malformed. */
export function decodePage(value: Uint8Array): Page {
  let [partition, number, baseMs, version] = [0, 0, 0, 0];
  let run = new WireReader(value, 0, 0);
  let order = new WireReader(value, 0, 0);
  const texts: string[] = [];
  visitFields(new WireReader(value), (field, reader) => {
    if (field === QueuePageField.partition) partition = readUint53(reader, 'partition');
    else if (field === QueuePageField.number) number = readUint53(reader, 'page');
    else if (field === QueuePageField.baseTimeMs) baseMs = readUint53(reader, 'base_time');
    else if (field === QueuePageField.texts) texts.push(readText(reader, 'text', textMax));
    else if (field === QueuePageField.jobs) run = readMessage(reader, 'jobs');
    else if (field === QueuePageField.order) order = readMessage(reader, 'order');
    else if (field === QueuePageField.version) version = readUint53(reader, 'version');
  });
  const jobs: Job[] = [];
  while (!run.done) jobs.push(readJob(run, { partition, baseOffset: number * pageOffsets, baseMs, texts }));
  readOrder(order, jobs);
  return { partition, number, jobs, version };
}

/** Reads only the fields that say which page this is. Throws INVALID_REQUEST. */
export function readPageName(reader: WireReader): Required<Omit<Page, 'jobs'>> {
  const name = { partition: 0, number: 0, version: 0 };
  while (!reader.done) {
    const field = reader.next();
    if (field === QueuePageField.partition) name.partition = readUint53(reader, 'partition');
    else if (field === QueuePageField.number) name.number = readUint53(reader, 'page');
    else if (field === QueuePageField.version) name.version = readUint53(reader, 'version');
    else break;
  }
  return name;
}

interface PageHead {
  readonly partition: number;
  readonly baseOffset: number;
  readonly baseMs: number;
  readonly texts: readonly string[];
}

function readJob(run: WireReader, { partition, baseOffset, baseMs, texts }: PageHead): Job {
  const text = (): string => texts[run.varint()] ?? refuse('refers to a missing text');
  const offset = baseOffset + run.varint();
  const word = run.varint();
  if (word > wordMax) refuse('has unknown flags; a newer release may have written it');
  const addedMs = baseMs + unzigzag(run.varint());
  const key = word & flag.key ? run.varint() : 0;
  const dueMs = word & flag.due ? addedMs + unzigzag(run.varint()) : 0;
  const attempt = word & flag.attempts ? run.varint() : 0;
  const expirations = word & flag.attempts ? run.varint() : 0;
  const id = word & flag.id ? text() : '';
  const job = createJob({ partition, offset, key, id, addedMs, dueMs, error: word & flag.error ? text() : '' });
  job.state = jobStates[word & 3] as JobState;
  job.attempt = attempt;
  job.expirations = expirations;
  if (word & flag.stack) job.stack = text();
  if (word & flag.postponed) job.postponements = run.varint();
  if (word & flag.cancelled) job.isCancelled = true;
  if (word & flag.keyText) job.keyText = text();
  if (word >= flag.priority) readOptions(run, word, job);
  if (word & flag.backlog) job.backlog = text();
  if (word & flag.subject) job.subject = text();
  if (word & flag.erased) job.isErased = true;
  if (job.state === jobState.running) job.lease = { workerId: text(), requestId: run.varint(), expiresAtMs: 0 };
  return job;
}

function readOptions(run: WireReader, word: number, job: Job): void {
  if (word & flag.priority) job.priority = run.varint();
  if (word & flag.attemptsMax) job.attemptsMax = run.varint();
  if (word & flag.backoff) {
    const backoff = run.varint();
    job.backoff = { delayMs: Math.floor(backoff / 2), isFixed: backoff % 2 === 1 };
  }
  if (word & flag.keepsPending) job.ifPending = 'keep';
  if (word & flag.replacesPending) job.ifPending = 'replace';
  if (word & flag.replaced) job.isReplaced = true;
  if (word & flag.holdsQueue) job.holdsQueue = true;
  if (word & flag.firstAdded) job.firstAddedMs = job.addedMs - unzigzag(run.varint());
}

function refuse(why: string): never {
  throw new DomainError('INVALID_REQUEST', `the stored state of a queue ${why}`);
}
