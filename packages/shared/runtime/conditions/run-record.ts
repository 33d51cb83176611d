/**
 * Keeps the file `last-run.json`, from which a node learns at startup whether it had crashed, and which time its clock had
 * reached. The file only feeds conditions, so one that is missing, corrupt or unwritable never stops a node.
 */
import {
  ClockWatch,
  crashesAfter,
  crashFindings,
  type Disk,
  type Finding,
  isDomainError,
  type Logger,
  type Run,
  type Subject,
  SupervisedTask,
  taskFailing,
} from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '../ports/node-clock.ts';

interface StoredRun extends Run {
  readonly latestTimeMs: number;
}

const fileName = 'last-run.json';
const saveEveryMs = 600_000;
const taskName = `saving ${fileName}`;
/** The latest time that a Date can hold. */
const timeMaxMs = 8.64e15;

export class RunRecord implements AsyncDisposable {
  readonly clock: ClockWatch;
  readonly #disk: Disk;
  readonly #crashes: number;
  readonly #startedAtMs = nodeClock.monotonicMs();
  readonly #saving: SupervisedTask;
  readonly #lost: AbortSignal | undefined;
  #hasFailed = false;

  /**
   * Records the start of a run, which counts as crashed unless the record is disposed of. `lost` aborts when the data
   * directory is lost, after which nothing is written.
   */
  static async open(disk: Disk, logger: Logger, lost?: AbortSignal): Promise<RunRecord> {
    const record = new RunRecord(disk, logger, await readRun(disk), lost);
    const firstRound = record.#saving.nextRound();
    record.#saving.start({ timers: nodeTimers, delayMs: () => record.#delayMs() }).tick();
    await firstRound;
    return record;
  }

  private constructor(disk: Disk, logger: Logger, previous: StoredRun | undefined, lost: AbortSignal | undefined) {
    this.clock = new ClockWatch(nodeClock, previous?.latestTimeMs);
    this.#disk = disk;
    this.#lost = lost;
    this.#crashes = crashesAfter(previous);
    this.#saving = new SupervisedTask({ name: taskName, clock: nodeClock, logger, signal: lost }, () =>
      this.#save(false),
    );
  }

  /** Makes this run count as crashed, although the node closes its files. */
  markFailed(): void {
    this.#hasFailed = true;
  }

  findings(node: Subject): Finding[] {
    return [...crashFindings(node, this.#run(false)), ...taskFailing(node, taskName, this.#saving.failure)];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#saving.stop();
    if (this.#lost?.aborted) return;
    try {
      // A directory that was emptied must stay empty, or it could not be used again.
      if ((await readRun(this.#disk)) !== undefined) await this.#save(!this.#hasFailed);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      // On a full disk, the old file would make this stop look like a crash.
      if (!this.#hasFailed) await this.#disk.remove(fileName).catch(() => undefined);
    }
  }

  /** After a failure, the backoff alone decides. */
  #delayMs(): number {
    return this.#saving.failure === undefined ? saveEveryMs : 0;
  }

  #run(hasStopped: boolean): Run {
    return { crashes: this.#crashes, durationMs: Math.floor(nodeClock.monotonicMs() - this.#startedAtMs), hasStopped };
  }

  #save(hasStopped: boolean): Promise<void> {
    const run: StoredRun = { ...this.#run(hasStopped), latestTimeMs: this.clock.latestMs() };
    return this.#disk.writeFileAtomic(fileName, new TextEncoder().encode(`${JSON.stringify(run)}\n`));
  }
}

async function readRun(disk: Disk): Promise<StoredRun | undefined> {
  try {
    const run: Partial<StoredRun> | null = JSON.parse(new TextDecoder().decode(await disk.readFile(fileName)));
    const numbers = [run?.crashes, run?.durationMs, run?.latestTimeMs];
    const isValid = numbers.every((each) => typeof each === 'number' && each >= 0 && each <= timeMaxMs);
    return isValid ? (run as StoredRun) : undefined;
  } catch (error) {
    if (!isDomainError(error) && !(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
