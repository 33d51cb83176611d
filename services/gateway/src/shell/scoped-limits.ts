/**
 * Keeps callers with scoped tokens within the gateway's limits on connections and on calls to brokers, so that backends always
 * have the reserve. It never refuses any other caller.
 */

import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { KeyService } from '@fleetmq/gen/client/keys';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { QueueService } from '@fleetmq/gen/client/queue';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import type { GateCall, PeerConnection, ServiceRoutes } from '@fleetmq/rpc';
import { retireConnection, whenClosed } from '@fleetmq/rpc';
import { ownerOf } from '@fleetmq/security';
import { callerOf, gateCallOf, type Handler, streamsResponses, wrapHandlers } from '@fleetmq/security/gate';
import { type Finding, type LimitLog, type MemoryBudget, type Relay, relaying, type Subject } from '@fleetmq/shared';
import type { GatewayConfig } from '../config.ts';
import { CountLimit } from './count-limit.ts';
import { isFeedKey } from './feeds/feed-stream.ts';

/** These hold no call to a broker of their own. `SharedUpstreams` and `KeyFeeds` limit those that they share, and the others use `admitBrokerCall`. */
const sharingMethods = new Set<GateCall['method']>([
  ConsumerService.method.subscribe,
  KeyService.method.subscribeKeys,
  FeedService.method.openFeeds,
  MessageService.method.watch,
  MessageService.method.updateWatch,
  MessageService.method.getJob,
  ...MetadataService.methods,
]);

/** The heap of a feed of one key, with its part of a stream that has 20 feeds. */
const feedBytes = 15 * 1024;
/** With TLS. */
const connectionBytes = 150_000;

export class ScopedLimits {
  readonly #counted = new WeakSet<PeerConnection>();
  readonly #connections: Readonly<Record<'scoped' | 'endUsers' | 'subject', CountLimit>>;
  readonly #calls: Readonly<Record<'scoped' | 'subject' | 'subjectStreams', CountLimit>>;
  /** The feeds of OpenFeeds and Watch. */
  readonly #feeds: Readonly<Record<'scoped' | 'subject', CountLimit>>;

  constructor({ limits }: GatewayConfig, log: LimitLog, memoryBudget: MemoryBudget) {
    const limit = (max: number, what: string, setting: string) => new CountLimit(log, max, what, setting);
    const { connections, 'end-user-connections': endUsers, 'calls-per-subject': perSubject } = limits;
    this.#connections = {
      scoped: limit(connections, 'connections of scoped tokens', 'limits.connections'),
      endUsers: limit(endUsers, 'connections of end users', 'limits.end-user-connections'),
      subject: limit(perSubject, 'connections of one subject', 'limits.calls-per-subject'),
    };
    this.#calls = {
      scoped: limit(limits['calls-per-broker'], 'open calls of scoped tokens', 'limits.calls-per-broker'),
      subject: limit(perSubject, 'open calls of one subject', 'limits.calls-per-subject'),
      subjectStreams: limit(perSubject, 'open streams of one subject', 'limits.calls-per-subject'),
    };
    this.#feeds = {
      scoped: limit(limits.feeds, 'feeds of scoped tokens', 'limits.feeds'),
      subject: limit(limits['feeds-per-subject'], 'feeds of one subject', 'limits.feeds-per-subject'),
    };
    this.#connections.endUsers.joinBudget(memoryBudget, 'end-user-connections', connectionBytes);
    this.#feeds.scoped.joinBudget(memoryBudget, 'feeds', feedBytes);
  }

  findings(node: Subject): Finding[] {
    const { scoped, endUsers } = this.#connections;
    return [scoped, endUsers, this.#calls.scoped, this.#feeds.scoped].flatMap((limit) => limit.findings(node));
  }

  /** The result belongs behind the gate, which identifies the caller. */
  applyTo(routes: ServiceRoutes): ServiceRoutes {
    return wrapHandlers(
      routes,
      (method, handler): Handler =>
        (input, context) => {
          if (callerOf(context)?.scope === undefined) return handler(input, context);
          const admit = (): Disposable => this.#admit(gateCallOf(method, context));
          const handle = (): unknown => handler(input, context);
          if (!streamsResponses(method)) return respondWithin(admit, handle);
          if (!('draining' in context) || context.onClose === undefined) return streamWithin(admit, handle);
          // This costs nothing for each response.
          const admitted = admit();
          context.onClose(() => admitted[Symbol.dispose]());
          return handle();
        },
    );
  }

  /** Counts one feed of a stream. Throws LIMIT_EXCEEDED. */
  admitFeed(call: GateCall): Disposable {
    using taken = new DisposableStack();
    if (callerOf(call)?.scope === undefined) return taken;
    taken.defer(this.#feeds.subject.take(subjectOwnerOf(call) ?? call.connection.address));
    taken.defer(this.#feeds.scoped.take());
    return taken.move();
  }

  /** Counts a call to a broker that the gateway makes for this caller. Throws LIMIT_EXCEEDED. */
  admitBrokerCall(call: GateCall): Disposable | undefined {
    if (callerOf(call)?.scope === undefined) return undefined;
    const owner = subjectOwnerOf(call);
    using taken = new DisposableStack();
    // A unary call counts against its subject already.
    if (owner !== undefined && streamsResponses(call.method)) taken.defer(this.#calls.subject.take(owner));
    taken.defer(this.#calls.scoped.take());
    return taken.move();
  }

  #admit(call: GateCall): Disposable {
    const caller = callerOf(call);
    const owner = subjectOwnerOf(call);
    if (!this.#counted.has(call.connection)) this.#count(call.connection, caller?.endUser !== undefined, owner);
    using taken = new DisposableStack();
    if (call.values.get(isFeedKey)) taken.use(this.admitFeed(call));
    else if (owner !== undefined) {
      // A page that leaks feeds can still write.
      const ownLimit = streamsResponses(call.method) ? this.#calls.subjectStreams : this.#calls.subject;
      taken.defer(ownLimit.take(owner));
    }
    const isSharedWait = caller?.endUser !== undefined && call.method === QueueService.method.awaitJobs;
    if (!sharingMethods.has(call.method) && !isSharedWait) taken.defer(this.#calls.scoped.take());
    return taken.move();
  }

  /** A connection counts for its first scoped caller. */
  #count(connection: PeerConnection, isEndUser: boolean, owner: string | undefined): void {
    const taken = new DisposableStack();
    try {
      taken.defer(this.#connections.scoped.take());
      if (isEndUser) taken.defer(this.#connections.endUsers.take());
      // Over HTTP/1.1, each call takes a connection, and a subject may have as many other calls as streams.
      const share = connection.protocol === 'http1' ? 1 / 2 : 1;
      if (owner !== undefined) taken.defer(this.#connections.subject.take(owner, share));
    } catch (error) {
      taken.dispose();
      retireConnection(connection);
      throw error;
    }
    this.#counted.add(connection);
    whenClosed(connection, () => taken.dispose());
  }
}

/** Anonymous visitors have none, because they may all have the same key grants, and so the same owner. */
function subjectOwnerOf(call: GateCall): string | undefined {
  const caller = callerOf(call);
  return caller?.endUser?.subject ? ownerOf(caller) : undefined;
}

async function respondWithin(admit: () => Disposable, handle: () => unknown): Promise<unknown> {
  using _admitted = admit();
  return await handle();
}

function streamWithin(admit: () => Disposable, handle: () => unknown): AsyncIterable<unknown> {
  return relaying((relay) => relayWithin(relay, admit, handle));
}

async function* relayWithin(
  relay: Relay<unknown>,
  admit: () => Disposable,
  handle: () => unknown,
): AsyncGenerator<undefined> {
  using _admitted = admit();
  yield* relay((handle() as AsyncIterable<unknown>)[Symbol.asyncIterator]());
}
