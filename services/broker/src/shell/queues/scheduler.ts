/**
 * Appends the jobs of a queue's schedules when they are due, and retries until that succeeds. A job may be appended twice,
 * and the queue then drops the second by its ID.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { fateOf, type JobSchedule } from '@fleetmq/coordinator';
import { RecordSchema } from '@fleetmq/gen/common/types';
import { BatchBuilder } from '@fleetmq/record';
import { isDomainError, jobIdHeader, jobIdOfOccurrence, partitionOfKey } from '@fleetmq/shared';
import type { BoundedWall } from '../../domain/bounded-wall.ts';
import { Alarm } from '../alarm.ts';
import { newestWithId } from './backlog.ts';
import type { JobReaderOptions } from './job-reader.ts';
import type { RunningQueue } from './running-queue.ts';

interface SchedulerOptions
  extends Pick<JobReaderOptions, 'peers' | 'checksum' | 'clock' | 'timers' | 'logger' | 'signal'> {
  readonly wall: BoundedWall;
}

interface Failure {
  readonly reason: string;
  readonly count: number;
  readonly retryAtMs: number;
}

const inFlightMax = 16;
const retryMs = 500;
/** The runner's tick comes before anything that is further away. */
const alarmMaxMs = 5_000;

export class Scheduler {
  /** By schedule ID. */
  readonly failures: Map<string, Failure> = new Map();
  readonly #runner: RunningQueue;
  readonly #options: SchedulerOptions;
  readonly #inFlight = new Map<string, Promise<void>>();
  readonly #alarm: Alarm;

  constructor(runner: RunningQueue, options: SchedulerOptions) {
    this.#runner = runner;
    this.#options = options;
    this.#alarm = new Alarm({ ...options, onRing: (nowMs) => this.#startDue(nowMs) });
    options.signal.addEventListener('abort', () => this.#alarm[Symbol.dispose]());
  }

  get problem(): string | undefined {
    const [first] = this.failures;
    return first && `the schedule ${JSON.stringify(first[0])} cannot add its job: ${first[1].reason}`;
  }

  /** Call this about once a second, and when a schedule has changed. */
  wake(): void {
    if (!this.#options.signal.aborted) this.#alarm.at(this.#startDue(this.#options.clock.monotonicMs()));
  }

  /** Starts the appends that are due, and waits for them. */
  async catchUp(): Promise<void> {
    this.wake();
    await Promise.all(this.#inFlight.values());
  }

  /** Returns when to look again. */
  #startDue(nowMs: number): number {
    const { timetable } = this.#runner.queue;
    const wallMs = this.#options.wall.latestMs();
    timetable.correct(wallMs);
    const schedules = timetable.list();
    const due = new Set(schedules.filter(({ nextMs }) => nextMs <= wallMs).map(({ id }) => id));
    for (const id of this.failures.keys()) if (!due.has(id)) this.failures.delete(id);
    const timeOf = ({ id, nextMs }: JobSchedule): number =>
      this.failures.get(id)?.retryAtMs ?? nowMs + (nextMs - wallMs);
    const soon = schedules.filter((each) => !this.#inFlight.has(each.id) && timeOf(each) < nowMs + alarmMaxMs);
    for (const schedule of soon.sort((left, right) => timeOf(left) - timeOf(right))) {
      if (timeOf(schedule) > nowMs) return timeOf(schedule);
      if (this.#inFlight.size < inFlightMax) this.#inFlight.set(schedule.id, this.#add(schedule));
    }
    return Number.POSITIVE_INFINITY;
  }

  async #add(schedule: JobSchedule): Promise<void> {
    const { wall, clock, logger, signal } = this.#options;
    const { queue, topic, pager } = this.#runner;
    const { id, nextMs: atMs } = schedule;
    const count = this.failures.get(id)?.count ?? 0;
    try {
      // The schedule must be stored, and this broker must still be the coordinator.
      await this.#runner.commit();
      const skips = schedule.skipsIfPending && (await pager.withPages(() => this.#isLastPending(schedule)));
      if (!skips) await this.#append(schedule, count);
      if (!signal.aborted) queue.timetable[skips ? 'skip' : 'onAdded']({ id, atMs }, wall.latestMs());
      this.failures.delete(id);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      const reason = error.message;
      this.failures.set(id, { reason, count: count + 1, retryAtMs: clock.monotonicMs() + retryMs });
      if (count === 1)
        logger.warn({ queue: topic.name, schedule: id, reason }, 'a schedule cannot add its job, and keeps trying');
    }
    this.#inFlight.delete(id);
    this.#alarm.within(0);
  }

  async #isLastPending({ id, lastMs }: JobSchedule): Promise<boolean> {
    if (lastMs === undefined) return false;
    const runner = this.#runner;
    const jobId = jobIdOfOccurrence({ id, atMs: lastMs });
    const search = { signal: this.#options.signal, scans: true };
    const position = runner.queue.index.withId(jobId) ?? (await newestWithId(runner, jobId, search)).position;
    const fate = position && fateOf(runner.queue, position, runner.moment());
    return fate?.kind === 'unread' || (fate?.kind === 'unfinished' && fate.at.state === 'available');
  }

  /** Without a key, each retry tries the next partition. */
  async #append({ id, nextMs: atMs, record }: JobSchedule, retries: number): Promise<void> {
    const { peers, checksum } = this.#options;
    const { topicId, partitionCount } = this.#runner.topic;
    const { key, value, headers } = fromBinary(RecordSchema, record);
    const jobId = new TextEncoder().encode(jobIdOfOccurrence({ id, atMs }));
    const builder = new BatchBuilder({ initialBytes: record.length + 512 });
    builder.append(key, value, [...headers, { key: jobIdHeader, value: jobId }]);
    const partition = (partitionOfKey(key ?? jobId, partitionCount) + (key ? 0 : retries)) % partitionCount;
    await peers.add({ topicId, partition }, builder.build({}, checksum).bytes);
  }
}
