/**
 * Runs tiered storage for the partitions that this broker leads (services/broker/src/shell/tiering/README.md), and keeps what went
 * wrong. Each partition has its own task, so one that fails or has a large backlog does not hold up the others.
 */

import { hasRemoteRecords, type RemoteLog } from '@fleetmq/metadata';
import { type Clock, DomainError, type Offset, Semaphore, SupervisedTask } from '@fleetmq/shared';
import type { LeaderState } from '../../domain/leader.ts';
import { borrowedSpans } from '../../domain/tiering/borrowing.ts';
import { LogAges } from '../maintenance/log-ages.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { HistoryCopies } from './history-copies.ts';
import { RemoteAudit } from './remote-audit.ts';
import type { RemoteReader } from './remote-reader.ts';
import { TieredLeader, type TieredLeaderOptions } from './tiered-leader.ts';

export interface TieringOptions extends Omit<TieredLeaderOptions, 'workers' | 'localAges' | 'totalAges' | 'signal'> {
  readonly partitions: Pick<Partitions, 'all'>;
  readonly reader: Pick<RemoteReader, 'problemOf'> & Partial<Pick<RemoteReader, 'lossOf'>>;
  readonly clock: Clock;
}

export interface TieringStatus {
  readonly remoteBytes: number;
  /** Why records stay on the disks, or cannot be read from the store. */
  readonly problem: string | undefined;
  /** Describes records that are missing from the store. It may be the `problem`. */
  readonly loss?: string | undefined;
  /** Whether a restore has yet to copy some of its records. */
  readonly isBorrowing?: boolean | undefined;
  /** How long there has been a problem. It is 0 if tiered storage has merely not been set up. */
  readonly failingMs: number;
}

interface Task {
  readonly leader: TieredLeader;
  readonly steps: SupervisedTask;
}

const workers = 3;

export class Tiering implements AsyncDisposable {
  readonly copies: HistoryCopies;
  readonly #options: TieringOptions & TieredLeaderOptions;
  readonly #audit: RemoteAudit;
  readonly #tasks = new WeakMap<LeaderState, Task>();
  readonly #failingSinceMs = new WeakMap<LeaderState, number>();
  readonly #running = new Set<Promise<void>>();
  readonly #stopping = new AbortController();

  constructor(options: TieringOptions) {
    this.#options = {
      ...options,
      workers: new Semaphore(workers),
      localAges: new LogAges(options.clock),
      totalAges: new LogAges(options.clock),
      signal: this.#stopping.signal,
    };
    this.#audit = new RemoteAudit(this.#options);
    this.copies = new HistoryCopies({
      ...this.#options,
      alter: (replica, leader, change) => this.#taskOf(replica, leader).leader.alter(change),
    });
  }

  /** Retention and compaction must leave the replica's records from this offset on. */
  removableEnd(replica: Replica): number {
    return this.#isTiered(replica) ? (replica.remote?.endOffset ?? 0) : this.#options.backup.removableEnd(replica);
  }

  /** Call this periodically, and when the backup has advanced. */
  tick(): void {
    this.#audit.task.tick();
    this.copies.prune();
    for (const replica of this.#options.partitions.all()) {
      if (!this.#isTiered(replica)) continue;
      this.copies.of(replica)?.task.tick();
      this.#timeFailure(replica, this.#problemOf(replica));
      const { leader } = replica.state;
      if (leader?.servable) this.#taskOf(replica, leader).steps.tick();
    }
  }

  /** Resolves once nothing more is due to leave the replica's disk. It does nothing unless the replica leads. */
  async catchUp(replica: Replica): Promise<void> {
    const { leader } = replica.state;
    if (!leader?.servable || !this.#isTiered(replica)) return;
    await this.#taskOf(replica, leader).steps.run();
  }

  /** Advances the start of a leader's whole log, whether or not it is tiered. */
  async deleteBefore(replica: Replica, offset: number, signal?: AbortSignal): Promise<void> {
    const { leader } = replica.state;
    if (leader === undefined) throw new DomainError('NOT_AVAILABLE', `${replica.name} is changing its leader`);
    if (this.#isTiered(replica)) return this.#taskOf(replica, leader).leader.deleteBefore(offset, signal);
    await replica.openLog().advanceStartOffset(offset as Offset);
    replica.onLogStartMoved();
  }

  /** Gives a partition that is being restored its first remote log, unless it has one already. */
  async borrow(replica: Replica, borrowed: RemoteLog): Promise<void> {
    const { leader } = replica.state;
    if (leader === undefined) throw new DomainError('NOT_AVAILABLE', `${replica.name} is changing its leader`);
    await this.#taskOf(replica, leader).leader.alter(({ endOffset }) => (endOffset === 0 ? borrowed : undefined));
  }

  /** Returns undefined unless the topic asks for tiered storage. Only a leader knows of all problems. */
  statusOf(replica: Replica): TieringStatus | undefined {
    const { remote, config } = replica;
    if (config.localRetention === undefined && !hasRemoteRecords(remote)) return undefined;
    const problem = this.#problemOf(replica);
    const remoteBytes = remote ? remote.endBytes - remote.startBytes : 0;
    return {
      remoteBytes,
      problem,
      loss: this.#options.reader.lossOf?.(replica) ?? this.copies.of(replica)?.loss ?? this.#audit.lossOf(replica),
      isBorrowing: borrowedSpans(remote).length > 0,
      failingMs: this.#timeFailure(replica, problem),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the broker is stopping'));
    await Promise.allSettled([...this.#running, this.#audit.task.stop(), this.copies.stop()]);
  }

  async #run(replica: Replica, state: LeaderState, { leader, steps }: Task): Promise<void> {
    const { signal } = this.#options;
    try {
      for (let hasMore = true; hasMore && !signal.aborted;) {
        hasMore = await leader.step();
        steps.progressed();
        steps.reset();
      }
    } catch (error) {
      // A change of leader is not a failure of the store.
      if (signal.aborted || replica.state.leader !== state) void steps.stop();
      throw error;
    }
  }

  /** Notes whether a leader has a problem, and returns how long it has had one. */
  #timeFailure(replica: Replica, problem: string | undefined): number {
    const { leader } = replica.state;
    if (leader === undefined) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    if (problem === undefined || !this.#isTiered(replica)) this.#failingSinceMs.delete(leader);
    else if (!this.#failingSinceMs.has(leader)) this.#failingSinceMs.set(leader, nowMs);
    return nowMs - (this.#failingSinceMs.get(leader) ?? nowMs);
  }

  #problemOf(replica: Replica): string | undefined {
    const { backup, reader } = this.#options;
    const { remote, state } = replica;
    if (!backup.isOn) {
      return hasRemoteRecords(remote)
        ? `old records cannot be read, because the broker has no backup.url: they are in ${remote?.store}`
        : 'all records stay on the disks, because the broker has no backup.url';
    }
    let cause = state.leader && this.#tasks.get(state.leader)?.steps.problem;
    if (backup.isBehind) cause ??= 'the backup is behind (see "fleetmq backup status")';
    return (
      reader.problemOf(replica) ??
      (cause && `old records stay on the disks: ${cause}`) ??
      this.copies.of(replica)?.problem ??
      this.#audit.lossOf(replica)
    );
  }

  #isTiered({ remote, config }: Replica): boolean {
    if (hasRemoteRecords(remote)) return true;
    return config.localRetention !== undefined && this.#options.backup.isOn;
  }

  #taskOf(replica: Replica, leader: LeaderState): Task {
    const known = this.#tasks.get(leader);
    if (known !== undefined) return known;
    const { clock, logger } = this.#options;
    const options = {
      clock,
      logger: logger.child({ partition: replica.name }),
      name: 'moving old records to the store',
    };
    const task: Task = {
      leader: new TieredLeader(replica, leader, this.#options),
      steps: new SupervisedTask(options, () => {
        const running = this.#run(replica, leader, task).finally(() => this.#running.delete(running));
        this.#running.add(running);
        return running;
      }),
    };
    this.#tasks.set(leader, task);
    return task;
  }
}
