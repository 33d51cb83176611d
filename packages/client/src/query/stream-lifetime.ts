/** Lets a query or event feed be read once, and be closed at any time, even before the code that reads it has loaded. */

import { DomainError } from '@fleetmq/shared';
import { cancelled } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { unavailableMsDefault } from '../rpc/outages.ts';
import type { Part, Parts } from '../rpc/parts.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import type { StreamOptions } from './options.ts';

export interface StreamDeps {
  readonly metadata: Pick<Metadata, 'anyChannel'>;
  readonly clientId: string;
  readonly ports: ClientPorts;
  readonly parts: Parts;
  /** How long the first connection may take. */
  readonly timeoutMs: number;
  /** Runs when the stream has been closed. */
  readonly onClosed?: () => void;
}

export class StreamLifetime {
  readonly options: StreamOptions;
  readonly deps: StreamDeps;
  readonly #closing = new AbortController();
  /** Undefined for the default of a live stream, which leaves out the time offline. */
  readonly unavailableMs: number | undefined;
  #isTaken = false;

  constructor(options: StreamOptions, deps: StreamDeps, isLive = false) {
    this.unavailableMs = options.unavailableTimeoutMs ?? (isLive ? undefined : unavailableMsDefault);
    this.options = options;
    this.deps = deps;
  }

  /** Aborts when the stream is closed. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /**
   * Passes on the owner's results, and closes the stream when they end. It can be called only once. If `mustFinish`,
   * the results are incomplete when the stream is closed first, so that is an error.
   */
  async *run<Result>(results: AsyncIterable<Result>, mustFinish: boolean): AsyncGenerator<Result, void> {
    if (this.#isTaken) throw new DomainError('INVALID_REQUEST', 'a query or event feed can be read only once');
    this.#isTaken = true;
    const { signal } = this.options;
    const close = (): void => this.close();
    signal?.addEventListener('abort', close);
    try {
      if (signal?.aborted) close();
      for await (const result of results) {
        yield result;
        if (this.isClosed) break;
      }
      if (signal?.aborted) throw cancelled(signal.reason);
      if (this.isClosed && mustFinish) throw new DomainError('CANCELLED', 'the query was closed before it finished');
    } finally {
      signal?.removeEventListener('abort', close);
      close();
    }
  }

  /** Loads code that the owner needs. Returns undefined if the stream is closed first. */
  async load<Code extends object>(part: Part<Code>): Promise<Code | undefined> {
    try {
      return await this.deps.parts.loadWhenOnline(part, this.#closing.signal, this.unavailableMs);
    } catch (error) {
      if (this.isClosed) return undefined;
      throw error;
    }
  }

  close(): void {
    if (this.isClosed) return;
    this.#closing.abort();
    this.deps.onClosed?.();
  }
}
