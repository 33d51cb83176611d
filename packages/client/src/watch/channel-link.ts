/** The full client's link to a gateway, over its channels. A backend can have more feeds than one Watch takes, so it may open several. */
import { type DescMethodUnary, fromBinary } from '@bufbuild/protobuf';
import { JobStateSchema, MessageService, type WatchResponse } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, feedsPerStreamMax, whenAborted } from '@fleetmq/shared';
import { encodeRequest } from '../rpc/channel.ts';
import { toClientError, toDuration } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { awaitRetry, withDeadline } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import type { Link } from './link.ts';
import { type Feeds, type Update, Watch } from './watch.ts';

export interface LinkDeps {
  readonly metadata: Metadata;
  readonly clientId: string;
  readonly disconnecting?: AbortSignal;
}

const { watch, updateWatch, history, setPresence } = MessageService.method;
const methods = { History: history, SetPresence: setPresence };
const backoff = { baseMs: 20, maxMs: 1_000 };
/** A feed with more keys counts as several, which keeps a request near half of nginx's default limit. */
const keyBytesPerFeed = 512;
const feedsByClient = new WeakMap<Metadata, Feeds>();

/** Views, presences and job streams share the result, although their code is loaded separately. */
export function feedsOf(deps: LinkDeps): Feeds {
  const feeds = feedsByClient.get(deps.metadata) ?? new WatchPool(linkOf(deps));
  feedsByClient.set(deps.metadata, feeds);
  return feeds;
}

class WatchPool implements Feeds {
  readonly link: Link;
  readonly #watches: { readonly watch: Watch; free: number }[] = [];

  constructor(link: Link) {
    this.link = link;
  }

  async *follow(...[build, signal, from, keys = []]: Parameters<Feeds['follow']>): AsyncGenerator<Update> {
    const keyBytes = keys.reduce((sum, { length }) => sum + length, 0);
    let weight = Math.min(1 + Math.floor(keyBytes / keyBytesPerFeed), feedsPerStreamMax);
    const found = this.#watches.find(({ free }) => free >= weight);
    const entry = found ?? { watch: new Watch(this.link), free: feedsPerStreamMax };
    if (found === undefined) this.#watches.push(entry);
    entry.free -= weight;
    const release = (): void => {
      entry.free += weight;
      weight = 0;
    };
    // This must not depend on the generator being resumed.
    const stopListening = whenAborted(signal, release);
    try {
      yield* entry.watch.follow(build, signal, from);
    } finally {
      stopListening();
      release();
    }
  }
}

function linkOf({ metadata, clientId, disconnecting = new AbortController().signal }: LinkDeps): Link {
  const { ports, timeoutMs } = metadata;
  return {
    closing: disconnecting,
    asText: false,
    denials: ports.denials,
    duration: toDuration,
    call: (name, build, bounds) =>
      metadata
        .call(bounds, (channel, call) =>
          channel.unary(methods[name] as DescMethodUnary, { ...build(), clientId }, call),
        )
        .catch((thrown: unknown) => Promise.reject(explain(thrown))) as Promise<never>,
    async *watch(request, call) {
      const encoded = encodeRequest(watch.input, { ...request, clientId } as never);
      try {
        for await (const bytes of metadata.anyChannel().rawServerStream(watch, encoded, call))
          yield decodeResponse(bytes);
      } catch (thrown) {
        throw explain(thrown);
      }
    },
    // The call's own deadline would count as an outage, although the stream may be healthy.
    updateWatch: (request, waitMs, outer) =>
      withSignal([outer], (signal) => {
        const sent = metadata.anyChannel().unary(updateWatch, { ...request, clientId } as never, { timeoutMs, signal });
        return withDeadline(sent, 'UpdateWatch', ports.timers, { timeoutMs: waitMs });
      }),
    // It rejects only if the signal has aborted, which its caller checks.
    backOff: (attempt, error, signal) =>
      awaitRetry(error, { attempt, deadlineMs: Infinity, backoff, signal }, ports).catch(() => undefined),
    isCrowded: () => ports.tabsOf?.(metadata.anyChannel().address)?.isCrowded(1) === true,
  };
}

function decodeResponse(bytes: Uint8Array): WatchResponse {
  const response = fromBinary(watch.output, bytes);
  for (const { outcome } of response.updates)
    if (outcome !== undefined) Object.assign(outcome, { state: JobStateSchema.value[outcome.state]?.name });
  return response;
}

function explain(thrown: unknown): DomainError {
  const cause = toClientError(thrown);
  if (cause.code !== 'UNIMPLEMENTED') return cause;
  return new DomainError(cause.code, 'views, presence and job streams need the url of a gateway', { cause });
}
