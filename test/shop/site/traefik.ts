/**
 * A real Traefik with its default timeouts and the deployment guide's routes. As with its Docker
 * provider, a gateway is listed only while it is ready, and without any there is no HTTP route, so every request gets a 404.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { blocksToRun } from '../../docs/testing/guide.ts';
import { Daemon } from './daemon.ts';
import { replaceFile } from './replace-file.ts';
import { kafkaPort, proxyHost } from './settings.ts';

const routes = blocksToRun('docs/operating/deployment.md').find(({ text }) => text.includes('/etc/traefik'));

export class Traefik {
  readonly #allGateways: Set<string>;
  readonly #readyGateways = new Set<string>();
  #daemon: Daemon | undefined;

  constructor(gateways: readonly string[]) {
    this.#allGateways = new Set(gateways);
  }

  start(): void {
    this.configure();
    this.#daemon = new Daemon('traefik', [
      'traefik',
      '--global.checkNewVersion=false',
      '--global.sendAnonymousUsage=false',
      `--entryPoints.https.address=${proxyHost}:443`,
      `--entryPoints.kafka.address=${proxyHost}:${kafkaPort}`,
      '--providers.file.directory=traefik',
    ]);
  }

  async stop(): Promise<void> {
    await this.#daemon.stop('SIGTERM');
  }

  add(host: string): void {
    this.#allGateways.add(host);
    this.#readyGateways.add(host);
    this.configure();
  }

  remove(host: string): void {
    this.#readyGateways.delete(host);
    this.configure();
  }

  /** Traefik reloads the file whenever it changes. */
  configure(hosts: readonly string[] = [...this.#readyGateways]): void {
    const defaultCertificate = {
      certFile: readFileSync('certs/gateway.crt', 'utf8'),
      keyFile: readFileSync('certs/gateway.key', 'utf8'),
    };
    const tls = { stores: { default: { defaultCertificate } } };
    const { http, tcp } = parse(routes.text);
    http.services.fleetmq.loadBalancer.servers = hosts.map((host) => ({ url: `https://${host}:7600` }));
    tcp.services.kafka.loadBalancer.servers = [...this.#allGateways].map((host) => ({ address: `${host}:7600` }));
    mkdirSync('traefik', { recursive: true });
    replaceFile('traefik/fleetmq.yaml', stringify({ tls, tcp, ...(hosts.length > 0 && { http }) }));
  }
}
