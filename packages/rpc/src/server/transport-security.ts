/**
 * Applies `security.tls` to all of a node's connections. Composition roots open their listeners and pools through it, so
 * nothing else in a service knows about TLS. With a certificate, which secured mode requires:
 * - Internal listeners require a certificate from the cluster's CA, and client listeners verify one if it is presented.
 * - Pools dial every address with mutual TLS, and accept only a node whose certificate covers that address.
 * - Changed files apply to new connections. Calls in flight finish on their old ones.
 */

import { X509Certificate } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import type { Logger } from '@fleetmq/shared';
import { type Finding, type Subject, taskFailing } from '@fleetmq/shared';
import type { MetricsRegistry } from '@fleetmq/shared/node';
import { type CommonSecuritySettings, nodeTlsFiles } from '@fleetmq/shared/node';
import { describeNode, type NodeIdentity, nodeIdentityOf } from '@fleetmq/shared/runtime/identity';
import { type ClientTls, checkHost } from '../lane/client-socket.ts';
import { createRpcPool, type RpcPool, type RpcPoolOptions } from '../lane/pool.ts';
import { dateFindings, type Validity, validitiesOf } from './certificate-dates.ts';
import { createHostGuard, type HostGuard, type HostGuardOptions } from './host-guard.ts';
import { checkNodeCertificate, type ExpectedNode } from './node-certificate.ts';
import { type RpcServer, type RpcServerOptions, startRpcServer } from './rpc-server.ts';
import { loadTlsFiles, type ServerTls, type TlsFiles, type TlsMaterial, type TlsWatch, watchTlsFiles } from './tls.ts';

export interface TransportSecurityOptions {
  readonly settings: CommonSecuritySettings;
  readonly node: ExpectedNode;
  /** What the client listener serves instead of the node's certificate. Files also apply to a node without one. */
  readonly clientListener?: TlsFiles | 'plaintext' | undefined;
  readonly logger: Logger;
}

type Listener = 'client' | 'kafka' | 'internal';
type ListenOptions = Omit<RpcServerOptions, 'tls' | 'hostGuard'> & Pick<HostGuardOptions, 'allowsOrigin'>;

/** @throws DomainError INVALID_CONFIG for missing or contradictory settings, and for a certificate that peers would reject. */
export async function openTransportSecurity(options: TransportSecurityOptions): Promise<TransportSecurity> {
  using stack = new DisposableStack();
  const security = stack.use(new TransportSecurity(options));
  await security.load();
  stack.move();
  return security;
}

export class TransportSecurity implements Disposable {
  readonly #options: TransportSecurityOptions;
  readonly #watchers = new DisposableStack();
  readonly #servers = new Map<RpcServer, Listener>();
  /** By certificate file. */
  readonly #reloads = new Map<string, TlsWatch>();
  /** Undefined without TLS. */
  #node: TlsMaterial | undefined;
  #parsed = new Map<TlsMaterial['cert'], readonly Validity[]>();
  #outgoing: ClientTls | undefined;
  #forClients: TlsMaterial | undefined;

  constructor(options: TransportSecurityOptions) {
    this.#options = options;
  }

  /** Reads the files and starts watching them. `openTransportSecurity` calls it. */
  async load(): Promise<void> {
    const { settings, node, clientListener } = this.#options;
    const files = nodeTlsFiles(settings);
    if (files !== undefined) {
      await this.#follow(files, async (material) => {
        await checkNodeCertificate(material, files, node);
        this.#node = material;
        this.#outgoing = { ...material, checkServerIdentity: (host, peer) => checkPeer(node, host, peer) };
      });
    }
    if (typeof clientListener === 'object') {
      await this.#follow(clientListener, (material) => {
        this.#forClients = material;
      });
    }
  }

  async listen(listener: Listener, { allowsOrigin, ...options }: ListenOptions): Promise<RpcServer> {
    const tls = this.#serverTls(listener);
    const isOpen = tls === undefined && this.#options.settings.mode === 'open';
    const hostGuard = isOpen ? this.hostGuard(options.listen.host, allowsOrigin) : undefined;
    const server = await startRpcServer({ ...options, tls, hostGuard });
    this.#servers.set(server, listener);
    // The files may have changed while the listener was starting.
    this.#reloadServers();
    return server;
  }

  /** The guard against DNS rebinding, for a listener with neither logins nor TLS. */
  hostGuard(listenHost: string, allowsOrigin?: HostGuardOptions['allowsOrigin']): HostGuard | undefined {
    return createHostGuard({ listenHost, allowsOrigin, allowedHosts: this.#options.settings['allowed-hosts'] });
  }

  /** A pool of connections to other nodes, whose `get` takes `http://host:port` with or without TLS. */
  createPool(options: RpcPoolOptions): RpcPool {
    return createRpcPool(
      this.#node === undefined ? options : { ...options, tls: () => this.#outgoing, forceTls: true },
    );
  }

  /** Adds the metrics of the listeners, and of the certificates that are in use. */
  addMetrics(metrics: MetricsRegistry): void {
    metrics.observed(
      {
        name: 'fleetmq_connections',
        help: 'Open incoming connections, by listener: client or internal.',
        labels: ['listener'],
      },
      () => [...this.#servers].map(([server, listener]) => ({ labels: [listener], value: server.openConnections })),
    );
    const help =
      'When a certificate (node, ca or client_listener) expires, in Unix time. For a file with several certificates, it is the earliest expiry.';
    metrics.sampled({ name: 'fleetmq_certificate_expiry_time_seconds', help, labels: ['certificate'] }, () => {
      return this.#chains.map(({ name, chain }) => ({
        labels: [name],
        value: Math.min(...chain.map(({ toMs }) => toMs)) / 1_000,
      }));
    });
  }

  /** Reports the certificates whose dates need attention, and the files that cannot be reloaded. */
  findings(node: Subject): Finding[] {
    const reloads = [...this.#reloads].flatMap(([file, { failure }]) =>
      taskFailing(node, `reloading the certificate ${file}`, failure),
    );
    return [
      ...this.#chains.flatMap(({ name, chain }) => dateFindings(node, name, chain, Date.now())),
      ...reloads.map((each) => ({ runbook: 'a-certificate-is-expiring', ...each })),
    ];
  }

  get #chains(): readonly { readonly name: string; readonly chain: readonly Validity[] }[] {
    const pems = { node: this.#node?.cert, ca: this.#node?.ca, client_listener: this.#forClients?.cert };
    const known = this.#parsed;
    const entries = Object.entries(pems).flatMap(([name, pem]) => {
      return pem === undefined ? [] : { name, pem, chain: known.get(pem) ?? validitiesOf(pem) };
    });
    this.#parsed = new Map(entries.map(({ pem, chain }) => [pem, chain]));
    return entries;
  }

  [Symbol.dispose](): void {
    this.#watchers.dispose();
  }

  async #follow(files: TlsFiles, use: (material: TlsMaterial) => void | Promise<void>): Promise<void> {
    const { settings, logger } = this.#options;
    const current = await loadTlsFiles(files);
    await use(current);
    const expiresAt = new X509Certificate(current.cert).validToDate.toISOString();
    logger.info({ certFile: files.certFile, expiresAt }, 'certificate loaded');
    const onChange = async (material: TlsMaterial): Promise<void> => {
      await use(material);
      this.#reloadServers();
    };
    const watch = watchTlsFiles(files, onChange, { current, pollMs: settings.tls['reload-ms'], logger });
    this.#reloads.set(files.certFile, this.#watchers.use(watch));
  }

  #reloadServers(): void {
    for (const [server, listener] of this.#servers) {
      const tls = this.#serverTls(listener);
      if (tls !== undefined) server.reloadTls(tls);
    }
  }

  #serverTls(listener: Listener): ServerTls | undefined {
    const node = this.#node;
    if (listener === 'internal') return node && { ...node, clientCertificate: 'required' };
    if (this.#options.clientListener === 'plaintext') return undefined;
    if (node === undefined) return this.#forClients;
    return { ...(this.#forClients ?? node), ca: node.ca, clientCertificate: 'if-presented' };
  }
}

/** Controllers call only controllers, and no node calls a gateway. */
function checkPeer(self: NodeIdentity, host: string, certificate: PeerCertificate): Error | undefined {
  const peer = nodeIdentityOf({ subjectAltName: certificate.subjectaltname });
  if (peer?.role === 'controller' || (peer?.role === 'broker' && self.role !== 'controller')) {
    return checkHost(host, certificate);
  }
  const expected = self.role === 'controller' ? 'a controller' : 'a controller or broker';
  const found = peer === undefined ? 'has no URI SAN that identifies a node' : `is for ${describeNode(peer)}`;
  return new Error(`expected ${expected}, but the server's certificate ${found}`);
}
