/**
 * Keeps a client with several addresses from a server that has lost its disk and founded a cluster of its own. That server would
 * acknowledge writes which the real cluster never gets. Each new connection is therefore asked for its cluster before it carries a call.
 *
 * Only a lone server that was not restored from a backup is ever refused, and only for a cluster of several. Any other change of cluster
 * is followed, because an application may list a standby, or keep running while its cluster is recreated.
 */
import { AuthService, type ListLoginMethodsResponse } from '@fleetmq/gen/client/auth';
import { DomainError } from '@fleetmq/shared';
import type { Channel } from '../rpc/channel.ts';
import { toClientError } from '../rpc/errors.ts';
import type { Interceptor } from '../rpc/interceptor.ts';
import type { Entrance } from '../rpc/metadata.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';

export interface ClusterGuardOptions {
  readonly gateways: Pick<Entrance, 'urls'>;
  /** Returns a channel that this guard does not watch. */
  readonly channelTo: (url: string) => Channel;
  /** Identifies the open connection to an address, if there is one. */
  readonly connectionTo: (url: string) => object | undefined;
  readonly connectTimeoutMs: number;
}

type Identity = Pick<ListLoginMethodsResponse, 'clusterId' | 'serverCount' | 'restored'>;

/** How long the other addresses have to contradict a lone server. */
const othersMs = 2_000;
/** A proxy that refuses the call reveals nothing. */
const unknown: Identity = { clusterId: '', restored: false };

export class ClusterGuard {
  readonly #options: ClusterGuardOptions;
  /** The cluster of the last connection that was admitted. */
  #current: Identity = unknown;
  #hasWarned = false;

  constructor(options: ClusterGuardOptions) {
    this.#options = options;
  }

  watch(url: string): Interceptor {
    const { timers, clock } = ambientPorts;
    let admitted: object | undefined;
    let checking: Promise<void> | undefined;
    // With a single address, nothing could contradict its server.
    const isAdmitted = (): boolean =>
      this.#options.gateways.urls.length === 1 ||
      (admitted !== undefined && admitted === this.#options.connectionTo(url));
    const check = async (): Promise<void> => {
      try {
        admitted = await this.#admit(url);
      } finally {
        checking = undefined;
      }
    };
    const untilAdmitted = (bounds: Parameters<typeof withDeadline>[3]): Promise<void> => {
      checking ??= check();
      return withDeadline(checking, `connecting to ${new URL(url).host}`, timers, bounds);
    };
    return {
      unary: (next) => (request) => {
        if (isAdmitted()) return next(request);
        const { call } = request;
        const endMs = clock.monotonicMs() + call.timeoutMs;
        const leftMs = (): number => Math.max(1, Math.floor(endMs - clock.monotonicMs()));
        return untilAdmitted(call).then(() => next({ ...request, call: { ...call, timeoutMs: leftMs() } }));
      },
      stream: (next) => {
        async function* later(request: Parameters<typeof next>[0]): AsyncGenerator<Uint8Array> {
          await untilAdmitted({ signal: request.call.signal });
          yield* next(request);
        }
        return (request) => (isAdmitted() ? next(request) : later(request));
      },
      // The caller then makes a unary call, which waits.
      hasRoomForBidi: (next) => () => isAdmitted() && next(),
    };
  }

  /** Returns the connection, or undefined if it must be asked again. Throws NOT_AVAILABLE, which makes the client fail over. */
  async #admit(url: string): Promise<object | undefined> {
    const { connectionTo, connectTimeoutMs } = this.#options;
    const own = await this.#ask(url, 2 * connectTimeoutMs);
    const connection = connectionTo(url);
    if (own.serverCount === undefined) return connection;
    if (own.clusterId === '') return undefined;
    const isNewcomer = own.serverCount === 1 && !own.restored && own.clusterId !== this.#current.clusterId;
    const rival = isNewcomer && (await this.#rivalOf(url, own));
    if (rival) throw this.#refusal(url, own, rival);
    this.#current = own;
    return connection;
  }

  /** Returns the cluster of several servers to which the other addresses belong, or last did. */
  async #rivalOf(url: string, own: Identity): Promise<Identity | undefined> {
    const others = this.#options.gateways.urls.filter((each) => each !== url);
    const asked = others.map((each) => this.#ask(each, othersMs).catch(() => this.#current));
    const isRival = ({ clusterId, serverCount = 0 }: Identity): boolean =>
      serverCount > 1 && clusterId !== own.clusterId;
    return (await Promise.all(asked)).find(isRival);
  }

  async #ask(url: string, timeoutMs: number): Promise<Identity> {
    try {
      return await this.#options.channelTo(url).unary(AuthService.method.listLoginMethods, {}, { timeoutMs });
    } catch (thrown) {
      const { code, retriable } = toClientError(thrown);
      if (retriable || code === 'TIMEOUT' || code === 'CANCELLED') throw thrown;
      return unknown;
    }
  }

  #refusal(url: string, own: Identity, rival: Identity): DomainError {
    const problem = `${new URL(url).host} is a lone server of cluster ${own.clusterId}, but the other addresses belong to cluster ${rival.clusterId}`;
    const text = `${problem}, so it is not used: if it has lost its disk, stop it and let it join again`;
    if (!this.#hasWarned) process.emitWarning(text, { code: 'FLEETMQ_WRONG_CLUSTER' });
    this.#hasWarned = true;
    return new DomainError('NOT_AVAILABLE', text);
  }
}
