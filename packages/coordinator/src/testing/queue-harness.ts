import { jobDelayHeader, jobIdHeader } from '@fleetmq/shared';
import { QueueCoordinator } from '../queues/coordinator.ts';
import { jobOfRecord } from '../queues/jobs/new-job.ts';
import { overviewOf } from '../queues/jobs/overview.ts';
import { replayedBytesMax } from '../queues/memory/memory.ts';
import { Queue } from '../queues/queue.ts';
import { foldPage, partNameOf } from '../queues/storage/change-codec.ts';
import { decodeQueueRecord, encodePage, encodeQueueRecord } from '../queues/storage/record-codec.ts';
import { defaultQueueLimits } from '../queues/values.ts';
import { needsOf } from './needs.ts';

export const bytes = (text) => new TextEncoder().encode(text);
export const offsetsOf = (jobs) => jobs.map(({ offset }) => offset);
export const defaults = { attempts: 3, backoffMs: 100, backoffMaxMs: 300, leaseMs: 5_000, deduplicationMs: 60_000 };

/** One queue, with a clock and a log that can be replayed. */
export class Harness {
  log = [];
  timeMs = 1_800_000_000_000;
  /** How far the coordinator's wall clock is ahead. */
  clockErrorMs = 0;
  /** Otherwise a replay treats every page like one with many keys, whose overdue jobs count as delayed. */
  replaysWithClock = false;
  events = [];
  #requestId = 0;

  constructor(settings = {}, limits = {}) {
    this.settings = { ...defaults, isPaused: false, keepResultsMs: 0, ...settings };
    this.limits = { ...defaultQueueLimits, ...limits };
    this.failOver();
  }

  get moment() {
    return {
      nowMs: this.timeMs,
      runningMs: this.timeMs,
      wallMs: this.timeMs + this.clockErrorMs,
      settings: this.settings,
      readUpToMs: this.readUpToMs,
      endOffsets: this.endOffsets,
      unreadFromMs: this.unreadFromMs,
    };
  }

  /** Loses whatever was not stored. */
  failOver() {
    this.coordinator = new QueueCoordinator(() => replayedBytesMax({ loadedBytes: this.limits.loadedBytes }), {
      evictsResults: true,
      wallMs: () => (this.replaysWithClock ? this.moment.wallMs : 0),
    });
    for (const [offset, stored] of this.log.entries()) this.coordinator.apply(decodeQueueRecord(stored), offset);
    for (const read of this.coordinator.reads('t')) this.finish(read);
    this.queue = new Queue(this.coordinator.open('t'), this.limits, this.moment, (event) => this.events.push(event));
  }

  /** Like `failOver`, but from the log that release 0.6.0 would have written: each page is whole, and has no version. */
  upgrade() {
    const latest = new Map(this.log.map(decodeQueueRecord).map((record) => [record.slot, record]));
    const live = [...latest.values()].filter(({ value }) => value !== undefined);
    const named = live.map((record) => ({ record, name: record.slot === 0 ? undefined : partNameOf(record.value) }));
    const changes = named.filter(({ name }) => name?.isChange).sort((a, b) => a.name.version - b.name.version);
    this.log = named.flatMap(({ record, name }) => {
      if (name === undefined) return encodeQueueRecord(record);
      if (name.isChange) return [];
      const isOwn = (each) =>
        each.partition === name.partition && each.number === name.number && each.version > name.version;
      const own = changes.filter((change) => isOwn(change.name)).map((change) => change.record.value);
      return encodeQueueRecord({ ...record, value: encodePage({ ...foldPage(record.value, own), version: 0 }) });
    });
    this.failOver();
  }

  store(records = this.queue.table.changes()) {
    for (const record of records) {
      const length = this.log.push(encodeQueueRecord(record));
      this.coordinator.apply(record, length - 1);
    }
  }

  load(slot) {
    this.finish(this.queue.loads.read(slot));
  }

  finish({ logOffsets, finish }) {
    finish(logOffsets.map((offset) => this.log[offset].value));
  }

  /** Loads what the operation is missing, and returns its result. */
  run(operation) {
    const results = [];
    const noting = operation.andThen((result) => results.push(result));
    for (let [slot] = noting.attempt(); slot !== undefined; [slot] = noting.attempt()) this.load(slot);
    return results[0];
  }

  /** Returns the queue once nothing is missing that `needed` names. */
  loaded(needed) {
    const needs = needsOf(this.queue);
    for (let [slot] = needed(needs); slot !== undefined; [slot] = needed(needs)) this.load(slot);
    return this.queue;
  }

  /** Returns the queue once it has this job in memory. */
  having(position) {
    return this.loaded((needs) => needs.job(position));
  }

  /** Loads every page, and returns its jobs. */
  allJobs() {
    const { table } = this.loaded((needs) => [...this.queue.table.pages()].flatMap((page) => needs.page(page)));
    return [...table.from({ partition: 0, offset: 0 })];
  }

  pass(ms) {
    this.timeMs += ms;
    this.queue.advance(this.moment);
  }

  /** `time` is a delay header that precedes `delay`, and `sentMs` is the record's own timestamp. */
  add({ key, time, delay, sentMs, id, partition = 0, addedMs = this.timeMs, owner, ...options } = {}) {
    const offset = this.queue.table.cursor(partition);
    const headers = [
      [jobDelayHeader, time],
      [jobDelayHeader, delay],
      [jobIdHeader, id],
    ]
      .concat(Object.entries(options).map(([name, value]) => [`fleetmq-job-${name}`, String(value)]))
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => ({ key: name, value: bytes(value) }));
    const record = { offset, key: key && bytes(key), headers, hasTimestamp: sentMs !== undefined, timestampMs: sentMs };
    const fields = { ...jobOfRecord(partition, record, addedMs, this.settings), ...owner };
    const job = this.run(this.queue.operations.add(fields));
    this.queue.table.setCursor(partition, offset + 1);
    return job;
  }

  /** Returns receipts. */
  lease(count = 100, workerId = 'w', sizeOf = () => 10) {
    const requestId = ++this.#requestId;
    return this.queue
      .lease({ workerId, requestId }, count, this.moment, sizeOf)
      .map(({ partition, offset, attempt }) => ({ partition, offset, attempt, workerId, leaseRequestId: requestId }));
  }

  report(receipt, outcome, more = {}) {
    return this.queue.report(receipt.workerId, { ...receipt, outcome, error: '', ...more }, this.moment);
  }

  fate(offset) {
    return this.run(this.queue.operations.lookup({ partition: 0, offset }, this.moment)).fate;
  }

  get counts() {
    return overviewOf(this.queue, this.timeMs).counts;
  }
}
