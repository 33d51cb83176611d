/** The addresses and data directories of a local cluster, and the flags that configure each process with them. */
import * as path from 'node:path';
import type { NodeIdentity } from '../node-identity.ts';
import type { FleetPorts } from './fleet-ports.ts';
import type { FleetRole } from './service-process.ts';

/** The files of a secured cluster. */
export interface FleetSecurityFiles {
  /** In open mode, the cluster uses TLS without logins. Default: secured. */
  readonly mode?: 'open' | 'secured';
  readonly caFile: string;
  /** The first administrator. */
  readonly user: string;
  /** Empty if the cluster already has its administrator. */
  readonly passwordFile: string;
  filesOf(node: NodeIdentity): { readonly certFile: string; readonly keyFile: string };
}

export interface FleetPlanOptions {
  readonly ports: FleetPorts;
  /** Holds `controller-1`, `broker-1`, ... */
  readonly dataFolder: string;
  /** The host that a process listens on. Default 127.0.0.1. */
  readonly hostOf?: ((role: FleetRole, id: number) => string) | undefined;
  /** Default: open mode. */
  readonly security?: FleetSecurityFiles | undefined;
}

export class FleetPlan {
  readonly #options: FleetPlanOptions;

  constructor(options: FleetPlanOptions) {
    this.#options = options;
  }

  /** Base URL of the gateway. */
  get url(): string {
    const scheme = this.#options.security === undefined ? 'http' : 'https';
    return `${scheme}://${this.#host('gateway', 1)}:${this.#options.ports.gateway.client}`;
  }

  /** `host:port` of the brokers' client listeners. */
  get brokerAddresses(): readonly string[] {
    return this.#options.ports.brokers.map(({ client }, index) => `${this.#host('broker', index + 1)}:${client}`);
  }

  /** `host:port` of the controllers' internal listeners. */
  get controllerAddresses(): readonly string[] {
    return this.#options.ports.controllers.map(
      ({ internal }, index) => `${this.#host('controller', index + 1)}:${internal}`,
    );
  }

  /** `--key=value` for each setting that a process requires. */
  flagsOf(role: FleetRole, id: number): readonly string[] {
    const { gateway, brokers, controllers } = this.#options.ports;
    const peers = this.controllerAddresses.map((address, index) => `${index + 1}@${address}`);
    const addresses = this.controllerAddresses.join(',');
    const host = this.#host(role, id);
    const data = path.resolve(this.#options.dataFolder, `${role}-${id}`);
    const common = [...this.#securityFlags(role, id), `--listen.ops.host=${host}`];
    const listen = (listener: string, port: number): string[] => [
      `--listen.${listener}.host=${host}`,
      `--listen.${listener}.port=${port}`,
    ];
    if (role === 'controller') {
      const { internal, ops } = controllers[id - 1] as FleetPorts['controllers'][number];
      return [
        ...common,
        `--node.id=${id}`,
        `--data.folder=${data}`,
        `--quorum.peers=${peers.join(',')}`,
        ...listen('internal', internal),
        `--listen.ops.port=${ops}`,
      ];
    }
    if (role === 'broker') {
      const { client, internal, ops } = brokers[id - 1] as FleetPorts['brokers'][number];
      return [
        ...common,
        `--node.id=${id}`,
        `--data.folder=${data}`,
        `--controllers=${addresses}`,
        ...listen('client', client),
        ...listen('internal', internal),
        `--listen.ops.port=${ops}`,
      ];
    }
    return [
      ...common,
      `--controllers=${addresses}`,
      ...listen('client', gateway.client),
      `--listen.ops.port=${gateway.ops}`,
    ];
  }

  #securityFlags(role: FleetRole, id: number): readonly string[] {
    const { security } = this.#options;
    if (security === undefined) return ['--security.mode=open'];
    const { mode = 'secured', caFile, user, passwordFile } = security;
    const { certFile, keyFile } = security.filesOf(role === 'gateway' ? { role } : { role, id });
    const bootstrap = [`--security.bootstrap.user=${user}`, `--security.bootstrap.password-file=${passwordFile}`];
    return [
      `--security.mode=${mode}`,
      `--security.tls.ca=${caFile}`,
      `--security.tls.cert=${certFile}`,
      `--security.tls.key=${keyFile}`,
      ...(role === 'controller' && mode === 'secured' && passwordFile !== '' ? bootstrap : []),
    ];
  }

  #host(role: FleetRole, id: number): string {
    return this.#options.hostOf?.(role, id) ?? '127.0.0.1';
  }
}
