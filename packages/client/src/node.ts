/**
 * The client for Node. It speaks gRPC over HTTP/2, to a gateway or directly to the partition leaders, and uses native
 * codecs and checksums where they are installed.
 */
import { setImmediate } from 'node:timers';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { createRpcPool } from '@fleetmq/rpc/client';
import { DomainError } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/runtime/checksum';
import { oldNodeMessage } from '@fleetmq/shared/supported-node';
import { Client, whenReached } from './client.ts';
import { checkConnectOptions } from './client-options.ts';
import { explainClosed } from './node/closed-calls.ts';
import { ClusterGuard } from './node/cluster-guard.ts';
import { DiscoveredGateways } from './node/discovered-gateways.ts';
import { DownGateways } from './node/down-gateways.ts';
import { initialParts } from './node/initial-parts.ts';
import { laneChannel } from './node/lane-channel.ts';
import { TlsFailures } from './node/tls-failures.ts';
import { checkTls, tlsRule } from './node/tls-options.ts';
import { UnreachableWarning } from './node/unreachable-warning.ts';
import type { NodeConnectOptions } from './node-options.ts';
import { is } from './options/check-options.ts';
import { isInteractiveClient } from './options/defaults.ts';
import { parseAddresses } from './rpc/addresses.ts';
import { type Channel, createChannelPool } from './rpc/channel.ts';
import { intercept } from './rpc/interceptor.ts';

/** Response bytes that the transport may hold for one stream, beyond what its consumer has taken. */
const receiveBufferBytes = 2 * 1024 * 1024;
/** With the default `connectTimeoutMs`, detects a hung or disconnected server within 8 s, so that calls can be retried elsewhere. */
const keepaliveMs = 3000;
/** With several gateways, a silent one must be under suspicion by the time that the cluster fences its machine's broker. */
const earlyPingMs = 750;
/** Subscriptions to one server. */
const subscriptionsMax = 65_536;

/**
 * Connects to a cluster. One client serves any number of producers and consumers.
 *
 * @throws INVALID_CONFIG for an invalid or misspelled option, and on a Node that is too old.
 * @throws NOT_AVAILABLE or TIMEOUT if the cluster does not respond within `timeoutMs`, and NOT_AVAILABLE at once if TLS
 * fails.
 * @throws UNAUTHENTICATED if the cluster is secured and the credentials are missing or wrong.
 * @example
 * await using client = await connect({ url: 'localhost:7600' });
 * await client.producer().send('orders', 'one coffee');
 * @example
 * await using client = await connect({
 *   url: 'https://mq.example.com:7600',
 *   tls: { ca: await readFile('ca.pem') },
 *   auth: { username: 'billing', password: process.env.FLEETMQ_PASSWORD },
 * });
 */
export async function connect(options: NodeConnectOptions): Promise<Client> {
  const refusal = oldNodeMessage();
  if (refusal !== undefined) throw new DomainError('INVALID_CONFIG', refusal);
  const checked = checkConnectOptions(options, {
    url: is.anything,
    brokers: is.anything,
    tls: tlsRule,
    discoverGateways: is.boolean,
    ping: is.boolean,
    connectTimeoutMs: is.number(1),
  });
  const { url, brokers, discoverGateways, ping = true, timeoutMs, connectTimeoutMs = 5000, signal } = checked;
  if ((url === undefined) === (brokers === undefined)) {
    throw new DomainError('INVALID_CONFIG', 'connect() needs exactly one of url (a gateway) and brokers');
  }
  const tls = checked.tls && checkTls(checked.tls);
  const entrance = parseAddresses(url === undefined ? 'brokers' : 'url', url ?? brokers, tls !== undefined);
  const discovered =
    discoverGateways !== false && url !== undefined ? new DiscoveredGateways(entrance.urls) : undefined;
  const hasOthers = url !== undefined && (discoverGateways === true || entrance.urls.length > 1);
  const down = hasOthers ? new DownGateways(discovered ?? entrance) : undefined;
  const connecting = { connectTimeoutMs, keepalive: keepaliveOf(connectTimeoutMs, down), tls };
  const calls = createRpcPool({ ...connecting, limits: { receiveBufferBytes } });
  // Subscriptions have their own connections, so that they never use up the streams or the memory of other calls.
  const limits = { receiveBufferBytes, callsMax: subscriptionsMax };
  const subscriptions = createRpcPool({ ...connecting, limits, spreadCalls: true });
  const tlsFailures = new TlsFailures(entrance.urls);
  const unreachable = isInteractiveClient(checked) ? undefined : new UnreachableWarning(entrance.urls);
  const channelTo = (baseUrl: string): Channel =>
    laneChannel(
      baseUrl,
      () => calls.get(baseUrl),
      () => subscriptions.get(baseUrl),
    );
  const connectionTo = (baseUrl: string): object | undefined => calls.get(baseUrl).connectionId;
  const guard =
    hasOthers || discovered !== undefined
      ? new ClusterGuard({ gateways: discovered ?? entrance, channelTo, connectionTo, connectTimeoutMs })
      : undefined;
  let isClosed = false;
  const pool = createChannelPool(
    (baseUrl) =>
      intercept(
        channelTo(baseUrl),
        explainClosed(() => isClosed),
        unreachable?.watch(baseUrl),
        tlsFailures.watch(baseUrl),
        guard?.watch(baseUrl),
        discoverGateways === undefined ? discovered?.watch(() => client.admin) : undefined,
      ),
    async () => {
      isClosed = true;
      discovered?.stop();
      await Promise.all([calls.close(), subscriptions.close()]);
    },
  );
  const client: Client = new Client(checked, {
    entrance: discovered ?? entrance,
    pool,
    onPool: (channels) => down?.use(channels),
    codecs: nodeCodecs,
    checksum: nodeChecksum,
    later: setImmediate,
    parts: initialParts,
  });
  if (ping) await whenReached(client, { timeoutMs, signal });
  const learned = discoverGateways ? discovered?.follow(client.admin) : undefined;
  if (ping) await learned;
  return client;
}

/** An earlier PING gets a longer timeout, so that a gateway that is only busy has as much time. */
function keepaliveOf(timeoutMs: number, down: DownGateways | undefined) {
  if (down === undefined) return { intervalMs: keepaliveMs, timeoutMs };
  const isDown = (hosts: readonly string[]): Promise<boolean> => down.isDown(hosts);
  return { intervalMs: earlyPingMs, timeoutMs: Math.min(timeoutMs + keepaliveMs - earlyPingMs, 2 ** 31 - 1), isDown };
}

export * from './index.ts';
export type { Pem, TlsOptions } from './options/tls.ts';
export type { NodeConnectOptions };
