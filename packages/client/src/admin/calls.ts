/**
 * How admin calls are made: through a gateway, within their timeout, and with retries where those are harmless.
 *
 * Reads and idempotent changes are retried freely. A deletion or addition is retried too. If an earlier attempt had an
 * unknown outcome, a response that the change has already been made then counts as success.
 */

import { DomainError, type ErrorName } from '@fleetmq/shared';
import type { CheckMode } from '../check-options.ts';
import type { CallBounds, Metadata } from '../metadata.ts';
import type { Parts } from '../parts/loader.ts';
import type { ClientPorts } from '../ports.ts';
import type { Channel, UnaryCall } from '../rpc/channel.ts';
import { toClientError } from '../rpc/errors.ts';

export interface AdminDeps extends CheckMode {
  readonly metadata: Metadata;
  readonly parts: Parts;
  readonly clientId: string;
  readonly timeoutMs: number;
}

export type Run<Result> = (channel: Channel, call: UnaryCall) => Promise<Result>;

export class AdminCalls implements CheckMode {
  readonly #metadata: Metadata;
  readonly #timeoutMs: number;
  readonly clientId: string;
  readonly isStrict: boolean | undefined;

  constructor({ metadata, clientId, timeoutMs, isStrict }: AdminDeps) {
    this.isStrict = isStrict;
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
  idempotent<Result>(options: CallBounds, run: Run<Result>): Promise<Result> {
    this.#assertGateway();
    return this.#metadata.call(this.bounds(options), run);
  }

  /** Makes a change that is not idempotent, as `orDone` describes. */
  async change<Result>(
    doneCode: ErrorName,
    options: CallBounds,
    run: Run<Result>,
    isDone?: Run<boolean>,
  ): Promise<Result | undefined> {
    this.#assertGateway();
    return await this.#metadata.call(this.bounds(options), orDone(doneCode, run, isDone));
  }

  #assertGateway(): void {
    if (this.#metadata.viaGateway) return;
    throw new DomainError('UNIMPLEMENTED', 'brokers do not serve admin calls: connect to a gateway with { url }');
  }
}

/**
 * Wraps the attempts of one change. The result is undefined if an earlier attempt, whose response was lost, made the
 * change: a retry then fails with `doneCode`. If that code has other causes too, `isDone` must confirm the state.
 */
export function orDone<Result>(doneCode: ErrorName, run: Run<Result>, isDone?: Run<boolean>): Run<Result | undefined> {
  let mayBeDone = false;
  return async (channel, call) => {
    try {
      return await run(channel, call);
    } catch (thrown) {
      const error = toClientError(thrown);
      if (mayBeDone && error.code === doneCode && (await isDone?.(channel, call)) !== false) return undefined;
      // A server that is shutting down may already have forwarded the call.
      mayBeDone ||= error.outcomeUnknown || error.code === 'SHUTTING_DOWN';
      throw error;
    }
  };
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
