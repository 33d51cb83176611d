/** Decodes the values that a command prints, and reports those that it cannot show in full, even with `--quiet`. */
import type { Client } from '@fleetmq/client';
import { RecordDecoder } from '@fleetmq/client/formats';
import { say } from '../output/notices.ts';
import type { Terminal } from '../terminal.ts';

export interface SchemaOption {
  /** False with `--no-schema`. */
  readonly schema?: boolean;
}

interface DecodingOptions extends SchemaOption {
  /** Whether the command may never end, so that the first notice of each kind cannot wait. */
  readonly isLive: boolean;
}

export class Decoding implements AsyncDisposable {
  readonly #terminal: Terminal;
  readonly #decoder: RecordDecoder | undefined;
  readonly #isLive: boolean;
  #reported: readonly string[] = [];

  constructor(terminal: Terminal, { admin }: Client, { schema, isLive }: DecodingOptions) {
    this.#terminal = terminal;
    this.#decoder = schema === false ? undefined : new RecordDecoder(admin, () => performance.now());
    this.#isLive = isLive;
  }

  /** Returns the JSON of each record that has one. */
  async decode(records: Parameters<RecordDecoder['decode']>[0]): Promise<readonly (string | undefined)[]> {
    if (this.#decoder === undefined) return [];
    const decoded = await this.#decoder.decode(records);
    if (this.#isLive && this.#decoder.tally.notices().length > this.#reported.length) await this.report();
    return decoded;
  }

  /** Prints the notices that have changed. */
  async report(): Promise<void> {
    const notices = this.#decoder?.tally.notices() ?? [];
    for (const notice of notices) if (!this.#reported.includes(notice)) await say(this.#terminal, {}, notice);
    this.#reported = notices;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.report();
  }
}
