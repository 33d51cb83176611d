/**
 * The directory of one log's key index. A file that a crash has left incomplete fails its checksums, so there are no
 * temporary names. Once `close` has resolved, nothing changes the directory any more, and it may be moved or removed.
 */
import { type Disk, DomainError, isDomainError } from '@fleetmq/shared';
import { fileName, offsetsOfKind } from '../files.ts';
import type { PageSink } from './merge.ts';
import type { KeyIndexResources } from './resources.ts';
import { encodeFooter, Run, type RunSummary } from './run.ts';

const directoryName = 'keys';
/** This empty file records that the partition has been read by key. */
const enabledName = 'enabled';

export async function hasKeyIndex(disk: Disk, logFolder: string): Promise<boolean> {
  return (await disk.list(`${logFolder}/${directoryName}`)).length > 0;
}

export class RunFiles {
  readonly #resources: KeyIndexResources;
  readonly #folder: string;
  readonly #jobs = new Set<Promise<unknown>>();
  #nextNumber = 0;
  #isEnabled = false;
  #isClosed = false;

  constructor(resources: KeyIndexResources, logFolder: string) {
    this.#resources = resources;
    this.#folder = `${logFolder}/${directoryName}`;
  }

  /** Returns the intact runs, which may overlap, and removes the other files. */
  load(): Promise<Run[]> {
    return this.#run(async () => {
      const names = await this.#resources.ports.disk.list(this.#folder);
      const runs: Run[] = [];
      this.#isEnabled = names.includes(enabledName);
      for (const number of offsetsOfKind(names, 'keys')) {
        const path = `${this.#folder}/${fileName(number, 'keys')}`;
        this.#nextNumber = number + 1;
        const run = await Run.open(this.#resources, path).catch((error: unknown) => {
          if (!isDomainError(error) || error.code === 'LIMIT_EXCEEDED') throw error;
          return undefined;
        });
        if (run === undefined) await this.#remove(path);
        else runs.push(run);
      }
      return runs;
    });
  }

  async enable(): Promise<void> {
    if (!this.#isEnabled) await this.#run(() => this.#enable());
  }

  /** `isDurable` is for a run that replaces others, because losing it would cost more than a short scan. */
  write(fill: (sink: PageSink) => Promise<RunSummary>, isDurable: boolean): Promise<Run> {
    const { disk, checksum, admitWrite } = this.#resources.ports;
    return this.#run(async () => {
      const path = `${this.#folder}/${fileName(this.#nextNumber++, 'keys')}`;
      let sizeBytes = 0;
      admitWrite(0);
      if (!this.#isEnabled) await this.#enable();
      try {
        const file = await disk.open(path, 'create');
        const sink: PageSink = async (bytes) => {
          this.#checkOpen();
          admitWrite(bytes.length);
          if (bytes.length > 0) await file.write([bytes], sizeBytes);
          sizeBytes += bytes.length;
        };
        try {
          const summary = await fill(sink);
          await sink(encodeFooter(summary, path, checksum));
          if (isDurable) await file.sync().then(() => disk.syncFolder(this.#folder));
          return new Run(this.#resources, summary, { path, sizeBytes });
        } finally {
          await file.close();
        }
      } catch (error) {
        // The directory may have been deleted.
        this.#isEnabled = false;
        await this.#remove(path);
        throw error;
      }
    });
  }

  /** Removes the file in the background. One that remains is removed when the index is next loaded. */
  remove(path: string): void {
    if (!this.#isClosed) void this.#run(() => this.#remove(path));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#jobs);
  }

  async #enable(): Promise<void> {
    const { disk } = this.#resources.ports;
    await disk.makeFolder(this.#folder);
    const file = await disk.open(`${this.#folder}/${enabledName}`, 'create');
    await file.close();
    await disk.syncFolder(this.#folder);
    this.#isEnabled = true;
  }

  async #remove(path: string): Promise<void> {
    const { disk, logger } = this.#resources.ports;
    try {
      await this.#resources.closeFile(path);
      await disk.remove(path);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      logger.warn({ path, reason: error.message }, 'could not remove a file of the key index');
    }
  }

  async #run<Result>(job: () => Promise<Result>): Promise<Result> {
    this.#checkOpen();
    const running = job();
    this.#jobs.add(running);
    try {
      return await running;
    } finally {
      this.#jobs.delete(running);
    }
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new DomainError('NOT_AVAILABLE', `the key index in ${this.#folder} is closed`);
  }
}
