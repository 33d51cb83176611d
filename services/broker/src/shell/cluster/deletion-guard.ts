/**
 * Pauses retention and compaction when this broker registers with controllers whose metadata is older than what it has
 * seen, because older topic settings could delete records that the current ones keep.
 *
 * A broker epoch is the log index of the registration, so it exceeds every earlier metadata version unless entries were
 * lost. The pause is a file, which survives restarts and which only an operator deletes.
 */
import { type Disk, type DomainError, isDomainError, type Logger } from '@fleetmq/shared';

const versionFile = 'metadata-version';
const pauseFile = 'deletion-paused';

const explanation: string =
  'retention and compaction are paused, because the controllers had older metadata than this broker: check the topics ' +
  `and their settings, then delete the file ${pauseFile} in the broker's data directory`;

export class DeletionGuard {
  /** Why the last checkpoint failed, if it did. */
  failure: DomainError | undefined;
  readonly #disk: Disk;
  readonly #logger: Logger;
  #savedVersion = 0;
  #isPaused = false;

  constructor(disk: Disk, logger: Logger) {
    this.#disk = disk;
    this.#logger = logger;
  }

  /** Why nothing may be deleted, or undefined. */
  get problem(): string | undefined {
    return this.#isPaused ? explanation : undefined;
  }

  async onRegistered(brokerEpoch: number): Promise<void> {
    const seenVersion = Number(new TextDecoder().decode(await this.#disk.readFile(versionFile)));
    if (brokerEpoch <= seenVersion) await this.#write(pauseFile, explanation);
    this.#isPaused = (await this.#disk.readFile(pauseFile)) !== undefined;
    if (this.#isPaused) this.#logger.error({ brokerEpoch, seenVersion }, explanation);
  }

  /** Stores the version, and resumes if the operator has deleted the file. Call it periodically and at shutdown. */
  async checkpoint(version: number): Promise<void> {
    try {
      if (this.#isPaused && (await this.#disk.readFile(pauseFile)) === undefined) {
        this.#isPaused = false;
        this.#logger.info({}, 'retention and compaction resumed');
      }
      if (version > this.#savedVersion) {
        await this.#write(versionFile, String(version));
        this.#savedVersion = version;
      }
      this.failure = undefined;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.failure = error;
      this.#logger.warn({ code: error.code, reason: error.message }, 'could not save the metadata version');
    }
  }

  #write(name: string, text: string): Promise<void> {
    return this.#disk.writeFileAtomic(name, new TextEncoder().encode(`${text}\n`));
  }
}
