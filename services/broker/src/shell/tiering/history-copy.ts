/**
 * Copies one restored partition's borrowed objects into its own remote log, oldest first, during one leader epoch. Its
 * progress is in the metadata, so the next leader continues it.
 *
 * It stops at lost offsets and keeps trying them. It skips them only in a partial restore, after it has reported them.
 */
import { noRemoteLog, type RemoteLog } from '@fleetmq/metadata';
import { type Clock, DomainError, type Semaphore, SupervisedTask } from '@fleetmq/shared';
import { type BorrowedSpan, borrowedSpans, type Copied, withCopy } from '../../domain/tiering/borrowing.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Missing } from '../store/range-reader.ts';
import { isLenderMounted } from '../store/remote-objects.ts';
import type { BackupPort } from './backup-port.ts';
import { readBorrowed } from './borrowed-object.ts';
import { ObjectWriter, type ObjectWriterOptions } from './object-writer.ts';

export interface HistoryCopyOptions extends ObjectWriterOptions {
  readonly backup: Pick<BackupPort, 'archive' | 'writableArchive'>;
  readonly clock: Clock;
  /** Limits the broker's objects in flight. */
  readonly workers: Semaphore;
  /** Commits a change to the remote log, as this leader. */
  readonly alter: (change: (remote: RemoteLog) => RemoteLog | undefined) => Promise<void>;
  readonly onCopied: () => void;
}

export interface CopyRequest {
  readonly partial: boolean;
  /** Tries lost offsets again at once. */
  readonly retry: boolean;
}

interface Loss {
  readonly missing: readonly Missing[];
  /** False if the source's whole store is empty or not configured. */
  readonly isCertain: boolean;
  /** The number of polls of a partial restore that have returned it. */
  reports: number;
}

export class HistoryCopy {
  readonly task: SupervisedTask;
  readonly #replica: Replica;
  readonly #leader: Replica['state']['leader'];
  readonly #options: HistoryCopyOptions;
  readonly #writer: ObjectWriter;
  /** The series of the last copy, and the end of the span that it came from. */
  #last: { readonly series: number; readonly spanEnd: number } | undefined;
  /** An object that waits for the controllers, so that their outage does not fill the store with copies. */
  #uncommitted: Copied | undefined;
  #loss: Loss | undefined;
  #isPartial = false;

  constructor(replica: Replica, options: HistoryCopyOptions) {
    const logger = options.logger.child({ partition: replica.name });
    const name = 'copying restored records';
    this.task = new SupervisedTask({ clock: options.clock, logger, name }, () => this.#run());
    this.#replica = replica;
    this.#leader = replica.state.leader;
    this.#options = options;
    this.#writer = new ObjectWriter(replica, options);
  }

  get problem(): string | undefined {
    const { problem } = this.task;
    return problem && `restored records cannot be copied: ${problem}`;
  }

  /** Describes the lost offsets at which the copy has stopped. */
  get loss(): string | undefined {
    const [missing] = this.#missing;
    return missing && this.#loss?.isCertain ? this.#describe(missing) : undefined;
  }

  /** Returns the lost offsets that block the restore, or that a partial one skips. */
  poll({ partial, retry }: CopyRequest): readonly Missing[] {
    this.#isPartial = partial;
    if (retry) this.#loss = undefined;
    const loss = this.#loss;
    if (partial && loss?.isCertain) loss.reports++;
    if (retry || loss?.reports === 2) this.task.reset();
    this.task.tick();
    return partial && !loss?.isCertain ? [] : this.#missing;
  }

  async #run(): Promise<void> {
    const { workers, alter, onCopied, signal } = this.#options;
    const isLeading = (): boolean => !signal.aborted && this.#replica.state.leader === this.#leader;
    try {
      while (isLeading() && this.#next !== undefined) {
        this.#uncommitted ??= await workers.run(async () => (isLeading() ? this.#copyNext() : undefined));
        const copied = this.#uncommitted;
        if (copied !== undefined) await alter((remote) => withCopy(remote, copied));
        this.#uncommitted = undefined;
        this.task.reset();
        onCopied();
      }
    } catch (error) {
      // A change of leader is not a failure of the store.
      if (!isLeading()) void this.task.stop();
      throw error;
    }
  }

  async #copyNext(): Promise<Copied | undefined> {
    const { backup, random, signal } = this.#options;
    const { topicId, partition, remote = noRemoteLog } = this.#replica;
    const span = this.#next;
    if (span === undefined) return undefined;
    const [archive, target] = [backup.archive(), backup.writableArchive()];
    const log = { topicId, partition, remote };
    const read = await readBorrowed({ archive, log, span, skipsUnreadable: this.#isPartial, signal });
    const { endOffset, earlier, aborted, missing } = read;
    if (missing.length > 0) this.#assertSkippable(missing, await isLenderMounted(archive, span.source, signal));
    else this.#loss = undefined;

    // A write that failed may still land unverified, so its series is never used again.
    const series = this.#last?.spanEnd === span.endOffset ? this.#last.series : Math.floor(random.next() * 2 ** 32);
    this.#last = undefined;
    const parts = read.parts.map((part) => ({ ...part, topicId, partition, series }));
    await this.#writer.rewrite(target, earlier, { from: span.startOffset, parts, aborted });
    // The garbage collector would let many of these pile up.
    read.buffer?.transfer(0);
    this.#last = { series, spanEnd: span.endOffset };
    for (const each of missing)
      this.#options.logger.error({ partition: this.#replica.name, ...each }, 'the restore skips offsets');
    return { startOffset: span.startOffset, endOffset, series };
  }

  /** The coordinator has recorded a loss by the time that it polls again. */
  #assertSkippable(missing: readonly Missing[], isCertain: boolean): void {
    const known = this.#loss;
    const isKnown = missing.every(({ startOffset, endOffset }) =>
      known?.missing.some((each) => each.startOffset <= startOffset && each.endOffset === endOffset),
    );
    const reports = isKnown && isCertain ? (known?.reports ?? 0) : 0;
    this.#loss = { missing, isCertain, reports };
    if (reports < 2) throw new DomainError('BACKUP_CORRUPT', this.#describe(missing[0] as Missing));
  }

  #describe({ startOffset, endOffset, reason }: Missing): string {
    return `cannot restore offsets ${startOffset} to ${endOffset - 1} of ${this.#replica.name}: ${reason}`;
  }

  /** Lost offsets stop counting once they have been skipped or deleted. */
  get #missing(): readonly Missing[] {
    const from = this.#next?.startOffset ?? Number.POSITIVE_INFINITY;
    return this.#loss?.missing.filter(({ endOffset }) => endOffset > from) ?? [];
  }

  get #next(): BorrowedSpan | undefined {
    return borrowedSpans(this.#replica.remote)[0];
  }
}
