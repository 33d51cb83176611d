/**
 * Appends the jobs of a queue's schedules when they are due, and retries until that succeeds. A job may be appended twice,
 * and the queue then drops the second by its ID. Each schedule has its own task, so that one that fails holds up no other.
 */

import { fromBinary } from '@bufbuild/protobuf';
import type { JobSchedule } from '@fleetmq/coordinator';
import { jobState } from '@fleetmq/coordinator';
import { RecordSchema } from '@fleetmq/gen/common/types';
import { BatchBuilder } from '@fleetmq/record';
import { jobIdHeader, jobIdOfOccurrence, partitionOfKey, Semaphore, SupervisedTask } from '@fleetmq/shared';
import type { BoundedWall } from '../../domain/bounded-wall.ts';
import { jobWithId, newestWithId } from './backlog.ts';
import type { JobReaderOptions } from './job-reader.ts';
import type { RunningQueue } from './running-queue.ts';

interface SchedulerOptions
  extends Pick<JobReaderOptions, 'peers' | 'checksum' | 'clock' | 'timers' | 'logger' | 'signal'> {
  readonly wall: BoundedWall;
}

const inFlightMax = 16;
const backoff = { baseMs: 500, maxMs: 500 };
/** A schedule has a task only while it is due within this time. The runner's tick comes before anything that is further away. */
const soonMs = 5_000;

export class Scheduler {
  readonly #runner: RunningQueue;
  readonly #options: SchedulerOptions;
  /** By schedule ID. */
  readonly #tasks = new Map<string, SupervisedTask>();
  readonly #turns = new Semaphore(inFlightMax);

  constructor(runner: RunningQueue, options: SchedulerOptions) {
    this.#runner = runner;
    this.#options = options;
  }

  /** The IDs of the schedules that are due and cannot add their jobs. */
  get failingIds(): string[] {
    return [...this.#tasks.keys()].filter((id) => this.problemOf(id) !== undefined);
  }

  get problem(): string | undefined {
    const [id] = this.failingIds;
    return id && `the schedule ${JSON.stringify(id)} cannot add its job: ${this.problemOf(id)}`;
  }

  /** The wall-clock time at which a schedule is next due, or Infinity. */
  get nextMs(): number {
    return Math.min(...this.#runner.queue.timetable.list().map(({ nextMs }) => nextMs));
  }

  problemOf(id: string): string | undefined {
    return this.#dueInMs(id) <= 0 ? this.#tasks.get(id)?.problem : undefined;
  }

  /** Call this every second from shortly before `nextMs`, and when a schedule has changed. */
  wake(): void {
    const { timetable } = this.#runner.queue;
    if (this.#options.signal.aborted) return;
    const wallMs = this.#options.wall.latestMs();
    timetable.correct(wallMs);
    const soon = timetable.list().filter(({ nextMs }) => nextMs < wallMs + soonMs);
    for (const { id, nextMs } of soon.sort((left, right) => left.nextMs - right.nextMs)) {
      const task = this.#tasks.get(id) ?? this.#startTask(id);
      if (nextMs <= wallMs) task.tick();
      else task.wake(nextMs - wallMs);
    }
  }

  /** Starts the appends that are due, and waits for them. */
  async catchUp(): Promise<void> {
    this.wake();
    const due = [...this.#tasks].filter(([id]) => this.#dueInMs(id) <= 0);
    await Promise.allSettled(due.map(([, task]) => task.run()));
  }

  /** Waits for any append that a schedule had begun before it was removed. */
  async finishRemoved(): Promise<void> {
    const removed = [...this.#tasks].filter(([id]) => this.#runner.queue.timetable.get(id) === undefined);
    await Promise.allSettled(removed.map(([, task]) => task.run()));
  }

  /** Infinity if the schedule has been removed. */
  #dueInMs(id: string): number {
    const nextMs = this.#runner.queue.timetable.get(id)?.nextMs ?? Number.POSITIVE_INFINITY;
    return nextMs - this.#options.wall.latestMs();
  }

  #startTask(id: string): SupervisedTask {
    const { clock, timers, logger, signal } = this.#options;
    const options = { name: "adding a schedule's job", clock, logger: logger.child({ schedule: id }), signal, backoff };
    const task: SupervisedTask = new SupervisedTask(options, () => this.#round(id, task));
    this.#tasks.set(id, task);
    return task.start({ timers, delayMs: () => Math.min(this.#dueInMs(id), soonMs) });
  }

  async #round(id: string, task: SupervisedTask): Promise<void> {
    if (this.#dueInMs(id) < soonMs) return this.#turns.run(() => this.#add(id, task.failureCount), this, task.signal);
    this.#tasks.delete(id);
    void task.stop();
  }

  async #add(id: string, retries: number): Promise<void> {
    const { wall, signal } = this.#options;
    const { queue } = this.#runner;
    const schedule = queue.timetable.get(id);
    if (schedule === undefined || schedule.nextMs > wall.latestMs()) return;
    // The schedule must be stored, and this broker must still be the coordinator.
    await this.#runner.commit();
    const skips = schedule.skipsIfPending && (await this.#isLastPending(schedule));
    if (!skips) await this.#append(schedule, retries);
    if (!signal.aborted) queue.timetable[skips ? 'skip' : 'onAdded']({ id, atMs: schedule.nextMs }, wall.latestMs());
  }

  async #isLastPending({ id, lastMs }: JobSchedule): Promise<boolean> {
    if (lastMs === undefined) return false;
    const runner = this.#runner;
    const jobId = jobIdOfOccurrence({ id, atMs: lastMs });
    const search = { signal: this.#options.signal, scans: true };
    const position = (await jobWithId(runner, jobId)) ?? (await newestWithId(runner, jobId, search)).position;
    if (position === undefined) return false;
    const { table } = runner.queue;
    const state = table.stateOf(position);
    return state === jobState.pending || (state === undefined && position.offset >= table.cursor(position.partition));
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
