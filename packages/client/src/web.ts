/**
 * The client for browsers, and for any other platform with `fetch`. It reaches a gateway through binary Connect or
 * gRPC-Web, using only unary calls and server streams. Its codecs and checksum are pure JavaScript.
 */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { webCodecs } from '@fleetmq/record/codecs/web';
import { tableChecksum } from '@fleetmq/shared';
import { Client, whenReached } from './client.ts';
import { type ClientOptions, checkConnectOptions } from './client-options.ts';
import { is } from './options/check-options.ts';
import { type Addresses, parseAddresses } from './rpc/addresses.ts';
import { browserLimits, limitsOf, onPageHide } from './rpc/browser-limits.ts';
import { type Channel, createChannelPool } from './rpc/channel.ts';
import { createFetchChannel } from './rpc/fetch-channel.ts';
import { handlersOf, intercept } from './rpc/interceptor.ts';
import { lookupTurns } from './rpc/lookup-turns.ts';
import { ambientPorts } from './rpc/ports.ts';
import { StreamSharing } from './rpc/stream-sharing.ts';
import { webProtocols } from './rpc/web-protocols.ts';

export interface WebConnectOptions extends ClientOptions {
  /**
   * The gateway, as `host:port` or an `http://` or `https://` URL, such as `location.origin`. A path is put before the
   * path of every call. Given several, as a list or separated by commas, the client fails over from one to the next.
   */
  readonly url: Addresses;
  /** The wire protocol. Default `connect`. */
  readonly protocol?: 'connect' | 'grpc-web' | undefined;
  /** Replaces the global `fetch`, for example to add headers for a proxy. */
  readonly fetch?: typeof globalThis.fetch | undefined;
  /** Whether `connect` waits until the cluster responds. Default true. */
  readonly ping?: boolean | undefined;
}

/**
 * Connects to a cluster through a gateway. One client serves any number of producers and consumers.
 *
 * @throws INVALID_CONFIG for an invalid or misspelled option.
 * @throws NOT_AVAILABLE or TIMEOUT if the gateway does not respond within `timeoutMs`, or CORS blocks the call.
 * @throws UNAUTHENTICATED if the cluster is secured and the credentials are missing or wrong.
 * @example
 * const client = await connect({ url: 'https://mq.example.com' });
 * await client.producer().send('clicks', location.pathname);
 * @example
 * const token = async () => (await fetch('/api/token', { method: 'POST' })).text();
 * const client = await connect({ url: 'https://mq.example.com', auth: { token } });
 */
export async function connect(options: WebConnectOptions): Promise<Client> {
  const checked = checkConnectOptions(options, {
    url: is.anything,
    protocol: is.oneOf('connect', 'grpc-web'),
    fetch: is.function,
    ping: is.boolean,
  });
  const { protocol = 'connect', ping = true, timeoutMs, signal } = checked;
  const entrance = parseAddresses('url', checked.url);
  const fetch: typeof globalThis.fetch = (input, init) => {
    // With `keepalive`, the request outlives the page.
    const keepalive = String(input).endsWith(`/${ConsumerService.method.leaveGroup.name}`);
    return (checked.fetch ?? globalThis.fetch)(input, keepalive ? { ...init, keepalive } : init);
  };
  const tabsOf = (url: string) => limitsOf(url)?.tabs();
  const sharings = new Map<string, StreamSharing>();
  const openChannel = (url: string): Channel => {
    const direct = createFetchChannel(url, webProtocols[protocol], fetch);
    const lookups = lookupTurns(ambientPorts.clock, () => tabsOf(url) !== undefined);
    const limited = intercept(direct, lookups, browserLimits(url));
    const sharing = new StreamSharing(direct, {
      ports: ambientPorts,
      open: handlersOf(limited).stream,
      isCrowded: () => tabsOf(url)?.isCrowded(1) === true,
      isLoading: lookups.isBusy,
    });
    sharings.set(url, sharing);
    return intercept(limited, sharing.interceptor);
  };
  const pool = createChannelPool(openChannel, async () => {
    for (const sharing of sharings.values()) sharing.close();
  });
  const client = new Client(checked, {
    entrance,
    pool,
    codecs: webCodecs,
    checksum: tableChecksum,
    // A browser sends on another thread, so there is no need to yield to the event loop.
    later: (run) => queueMicrotask(run),
    ports: { onExit: onPageHide, tabsOf, sharesStream: (url) => sharings.get(url)?.isAvailable === true },
    canGoOffline: true,
    canNavigate: 'document' in globalThis,
  });
  return ping ? await whenReached(client, { timeoutMs, signal }) : client;
}

export * from './index.ts';
