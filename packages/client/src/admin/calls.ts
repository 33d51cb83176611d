/**
 * How admin calls are made: through a gateway, within their timeout, and with retries where those are harmless.
 *
 * Reads and idempotent changes are retried freely. A deletion or addition is retried too. If an earlier attempt had an
 * unknown outcome, a response that the change has already been made then counts as success.
 */

import { DomainError, type ErrorName } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { orDone, type Run } from '../rpc/or-done.ts';
import type { Parts } from '../rpc/parts.ts';
import type { ClientPorts } from '../rpc/ports.ts';

export interface AdminDeps {
  readonly metadata: Metadata;
  readonly parts: Parts;
  readonly clientId: string;
  readonly timeoutMs: number;
}

export class AdminCalls {
  readonly #metadata: Metadata;
  readonly #timeoutMs: number;
  readonly clientId: string;

  constructor({ metadata, clientId, timeoutMs }: AdminDeps) {
    this.#metadata = metadata;
    this.clientId = clientId;
    this.#timeoutMs = timeoutMs;
  }

  bounds({ timeoutMs, signal }: CallBounds): { readonly timeoutMs: number; readonly signal: AbortSignal | undefined } {
    return { timeoutMs: timeoutMs ?? this.#timeoutMs, signal };
  }

  get ports(): ClientPorts {
    return this.#metadata.ports;
  }

  /** Requires servers to have at least this metadata version for this client's later calls. */
  noteVersion(version: bigint): void {
    this.#metadata.noteVersion(version);
  }

  /** Retries freely: the call only reads, or a second attempt changes nothing more. */
  idempotent<Result>(options: CallBounds, run: Run<Result>, attemptMinMs = 2_000): Promise<Result> {
    this.assertGateway();
    return this.#metadata.call({ ...this.bounds(options), attemptMinMs }, run);
  }

  /** Makes a change that is not idempotent, as `orDone` describes. */
  async change<Result>(
    doneCode: ErrorName,
    options: CallBounds,
    run: Run<Result>,
    isDone?: Run<boolean>,
  ): Promise<Result | undefined> {
    this.assertGateway();
    return await this.#metadata.call(this.bounds(options), orDone(doneCode, run, isDone));
  }

  assertGateway(): void {
    if (this.#metadata.viaGateway) return;
    throw new DomainError('UNIMPLEMENTED', 'brokers do not serve admin calls: connect to a gateway with { url }');
  }
}

/** Fetches every page of a list in order, following the page tokens. */
export async function allPages<Page extends { readonly nextPageToken: string }>(
  ask: (pageToken: string) => Promise<Page>,
): Promise<readonly Page[]> {
  const pages: Page[] = [];
  let pageToken = '';
  do {
    const page = await ask(pageToken);
    pages.push(page);
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return pages;
}
