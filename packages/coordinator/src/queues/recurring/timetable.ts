/**
 * Keeps a queue's schedules, which add jobs repeatedly. An occurrence stays due until its job is known to be in the queue's log.
 * The next occurrence is the first one after that time, so an outage that misses several occurrences adds only one job.
 *
 * A schedule is stored as a `fleetmq.storage.v1.QueueSchedule`.
 */

import { QueueScheduleField } from '@fleetmq/gen/fields';
import {
  DomainError,
  jobResultBytesMax,
  LimitExceeded,
  type Occurrence,
  readBytes,
  readText,
  readUint53,
  visitFields,
  type WireReader,
  writeText,
} from '@fleetmq/shared';
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, attachmentWriter } from '../storage/record-codec.ts';
import { firstOccurrence, occurrenceAfter, type Timing } from './timing.ts';

export interface NewSchedule extends Timing {
  readonly id: string;
  /** The encoded `Record` that each occurrence appends. */
  readonly record: Uint8Array;
  /** Whether an occurrence is skipped while the last job is waiting or delayed. */
  readonly skipsIfPending?: boolean;
}

export interface JobSchedule extends NewSchedule {
  readonly slot: number;
  readonly nextMs: number;
  /** When `nextMs` was chosen. */
  readonly plannedMs: number;
  /** The last occurrence that added a job. It is stored only with `skipsIfPending`. */
  readonly lastMs?: number;
}

const schedulesMax = 1_000;
/** The limit of all schedules' records together, so that they fit into one response. */
const totalBytesMax = 2 * 1_048_576;
/** A job's ID contains its schedule's ID, and this limit keeps it within `jobIdBytesMax`. */
const idBytesMax = 150;
/** If `plannedMs` is further in the future than this, the clock that set it was wrong. */
const clockErrorMaxMs = 3_600_000;

export class Timetable {
  readonly #table: JobTable;
  readonly #schedules = new Map<string, JobSchedule>();

  constructor(table: JobTable) {
    this.#table = table;
    for (const { slot, reader } of table.take(attachmentKind.schedule)) {
      const schedule = decode(slot, reader);
      this.#schedules.set(schedule.id, schedule);
    }
  }

  get(id: string): JobSchedule | undefined {
    return this.#schedules.get(id);
  }

  list(): JobSchedule[] {
    return [...this.#schedules.values()];
  }

  /** Creates or replaces a schedule, which keeps its next time unless its timing changes. Throws if it is invalid. */
  set(wanted: NewSchedule, wallMs: number): JobSchedule {
    const { id, everyMs } = wanted;
    const cron = wanted.cron.trim().split(/\s+/).join(' ');
    const timeZone = wanted.timeZone || (cron && 'UTC');
    const firstMs = firstOccurrence({ cron, timeZone, everyMs }, wallMs);
    this.#assertWithinLimits(wanted);
    const known = this.#schedules.get(id);
    const isSame = known?.cron === cron && known.timeZone === timeZone && known.everyMs === everyMs;
    const { nextMs, plannedMs } = isSame ? known : { nextMs: firstMs, plannedMs: wallMs };
    const slot = known?.slot ?? this.#table.newSlot();
    return this.#store({
      ...wanted,
      cron,
      timeZone,
      nextMs,
      plannedMs,
      slot,
      ...(known?.lastMs && { lastMs: known.lastMs }),
    });
  }

  /** Returns false if there is no such schedule. */
  remove(id: string): boolean {
    const known = this.#schedules.get(id);
    if (known !== undefined) this.#table.detach(known.slot);
    return this.#schedules.delete(id);
  }

  /**
   * Advances a schedule, because this occurrence's job was appended at `addedMs`. A second call for the same occurrence changes
   * nothing.
   */
  onAdded({ id, atMs }: Occurrence, addedMs: number): void {
    const known = this.#schedules.get(id);
    if (known?.nextMs === atMs)
      this.#plan(known.skipsIfPending ? { ...known, lastMs: atMs } : known, Math.max(atMs, addedMs));
  }

  /** Advances a schedule past an occurrence that adds no job. */
  skip({ id, atMs }: Occurrence, wallMs: number): void {
    const known = this.#schedules.get(id);
    if (known?.nextMs === atMs) this.#plan(known, Math.max(atMs, wallMs));
  }

  /** Computes the next time again for each schedule that was planned with a clock that was ahead. */
  correct(wallMs: number): void {
    for (const known of this.#schedules.values())
      if (known.plannedMs > wallMs + clockErrorMaxMs) this.#plan(known, wallMs);
  }

  #plan(known: JobSchedule, plannedMs: number): void {
    this.#store({ ...known, plannedMs, nextMs: occurrenceAfter(known, plannedMs, known.nextMs) });
  }

  #store(schedule: JobSchedule): JobSchedule {
    this.#schedules.set(schedule.id, schedule);
    this.#table.attach(schedule.slot, () => encode(schedule));
    return schedule;
  }

  #assertWithinLimits({ id, record }: NewSchedule): void {
    const idBytes = new TextEncoder().encode(id).length;
    if (idBytes < 1 || idBytes > idBytesMax)
      throw new DomainError(
        'INVALID_REQUEST',
        `the schedule's ID has ${idBytes} bytes; 1 to ${idBytesMax} are allowed`,
      );
    if (record.length > jobResultBytesMax)
      throw new DomainError(
        'RECORD_TOO_LARGE',
        `the schedule's job has ${record.length} bytes; the limit is ${jobResultBytesMax}`,
      );
    const others = this.list().filter((other) => other.id !== id);
    const bytes = others.reduce((sum, other) => sum + other.record.length, record.length);
    if (others.length < schedulesMax && bytes <= totalBytesMax) return;
    const text = `a queue can have ${schedulesMax} schedules, with 2 MiB of jobs in all: remove some, or use another queue`;
    throw new LimitExceeded(text, { retriable: false });
  }
}

function encode(schedule: JobSchedule): Uint8Array {
  const { id, cron, timeZone, everyMs, record, nextMs, plannedMs, skipsIfPending, lastMs = 0 } = schedule;
  const writer = attachmentWriter(attachmentKind.schedule).textField(QueueScheduleField.id, id);
  writeText(writer, QueueScheduleField.cron, cron);
  writeText(writer, QueueScheduleField.timeZone, timeZone);
  writer.varintField(QueueScheduleField.everyMs, everyMs).bytesField(QueueScheduleField.record, record);
  writer.varintField(QueueScheduleField.nextMs, nextMs).varintField(QueueScheduleField.plannedMs, plannedMs);
  if (skipsIfPending)
    writer.varintField(QueueScheduleField.skipsIfPending, 1).varintField(QueueScheduleField.lastMs, lastMs);
  return writer.finish();
}

function decode(slot: number, message: WireReader): JobSchedule {
  const schedule = { slot, id: '', cron: '', timeZone: '', everyMs: 0, nextMs: 0, plannedMs: 0 };
  const skipping: { skipsIfPending?: boolean; lastMs?: number } = {};
  let record: Uint8Array = new Uint8Array(0);
  visitFields(message, (field, reader) => {
    if (field === QueueScheduleField.id) schedule.id = readText(reader, 'id', totalBytesMax);
    else if (field === QueueScheduleField.cron) schedule.cron = readText(reader, 'cron', totalBytesMax);
    else if (field === QueueScheduleField.timeZone) schedule.timeZone = readText(reader, 'time_zone', totalBytesMax);
    else if (field === QueueScheduleField.everyMs) schedule.everyMs = readUint53(reader, 'interval');
    else if (field === QueueScheduleField.record) record = readBytes(reader, 'record');
    else if (field === QueueScheduleField.nextMs) schedule.nextMs = readUint53(reader, 'next_time');
    else if (field === QueueScheduleField.plannedMs) schedule.plannedMs = readUint53(reader, 'planning_time');
    else if (field === QueueScheduleField.skipsIfPending) skipping.skipsIfPending = readUint53(reader, 'skips') === 1;
    else if (field === QueueScheduleField.lastMs) skipping.lastMs = readUint53(reader, 'last_time');
  });
  return { ...schedule, ...skipping, record };
}
