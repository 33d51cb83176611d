/** Announces this gateway's Kafka addresses to a few nodes every second, and learns those of the other gateways from them. */
import { durationMs } from '@bufbuild/protobuf/wkt';
import { type AnnounceGatewayResponse, GatewayDirectoryService } from '@fleetmq/gen/controller/gateways';
import { apiVersion, DomainError, type Timer } from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';
import { GatewayPeers, type Peer } from '../../domain/gateway-peers.ts';
import type { BrokerAddress, KafkaBrokers } from '../../domain/kafka-brokers.ts';
import { callNodes, nodesOf, nodeTimeoutMs, type Outcome } from '../conditions/nodes.ts';
import type { GatewayNode } from '../node.ts';

export type KafkaListener = 'client' | 'kafka';

const periodMs = 1_000;
const stopTimeoutMs = 300;
/** With these, gateways keep failing over while the controllers are down. */
const brokersMax = 2;

/** Returns undefined without `kafka.advertise.all-gateways`. Throws INVALID_CONFIG if other gateways could not name this one. */
export function createAnnouncer(node: GatewayNode): Announcer | undefined {
  checkAnnouncedHosts(node.config);
  return isAnnouncing(node.config) ? new Announcer(node) : undefined;
}

export function checkAnnouncedHosts(config: GatewayConfig): void {
  if (!isAnnouncing(config)) return;
  advertisedHostOf(config, 'client');
  if (config.listen.kafka.port !== undefined) advertisedHostOf(config, 'kafka');
}

function isAnnouncing({ kafka }: GatewayConfig): boolean {
  return kafka.enabled && kafka.advertise['all-gateways'];
}

function advertisedHostOf({ kafka, listen }: GatewayConfig, listener: KafkaListener): string {
  const host = kafka.advertise[listener].host ?? listen[listener].host;
  if (host !== '0.0.0.0' && host !== '::') return host;
  const text = `kafka.advertise.all-gateways needs the host at which clients reach this gateway: set kafka.advertise.${listener}.host`;
  throw new DomainError('INVALID_CONFIG', text);
}

export class Announcer implements AsyncDisposable {
  readonly #node: GatewayNode;
  readonly #peers: GatewayPeers;
  #addresses: Peer['addresses'] = [];
  #timer: Timer | undefined;
  #isStopping = false;

  constructor(node: GatewayNode) {
    this.#node = node;
    this.#peers = new GatewayPeers(node.reporter.incarnationId);
  }

  /** Call this once the gateway can serve. `ports` are those of its open listeners. Resolves when the peers are known. */
  async start(ports: Partial<Record<KafkaListener, { readonly port: number }>>): Promise<void> {
    const { config } = this.#node;
    if (this.#isStopping || this.#timer !== undefined) return;
    this.#addresses = (['client', 'kafka'] as const).flatMap((listener) => {
      const port = ports[listener] && (config.kafka.advertise[listener].port ?? ports[listener].port);
      return port === undefined ? [] : { listener, host: advertisedHostOf(config, listener), port };
    });
    this.#timer = this.#node.ports.timers.every(periodMs, () => void this.#announce(nodeTimeoutMs));
    await this.#announce(nodeTimeoutMs);
  }

  /** `reached` stands for this gateway until it has started. */
  brokers(listener: KafkaListener, reached: BrokerAddress): KafkaBrokers {
    const own = this.#addresses.find((each) => each.listener === listener) ?? reached;
    return this.#peers.brokers(listener, own, this.#isStopping, this.#node.ports.clock.monotonicMs());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true;
    this.#timer?.cancel();
    if (this.#timer !== undefined) await this.#announce(stopTimeoutMs);
  }

  async #announce(timeoutMs: number): Promise<void> {
    const { watch, ports, reporter } = this.#node;
    const { controller = [], broker = [] } = Object.groupBy(nodesOf(watch), ({ role }) => role);
    const sentAtMs = ports.clock.monotonicMs();
    const gateway = {
      incarnationId: reporter.incarnationId,
      addresses: [...this.#addresses],
      stopping: this.#isStopping,
      ...this.#peers.announce(sentAtMs, ports.clock.wallMs()),
    };
    const nodes = [...controller, ...broker.slice(0, brokersMax)];
    const method = GatewayDirectoryService.method.announceGateway;
    const calls = callNodes(nodes, ports.transportAt, method, { version: apiVersion, gateway }, { timeoutMs });
    const learn = ({ response }: Outcome<AnnounceGatewayResponse>): void => {
      const listed = response?.gateways.map((each) => ({ ...each, ageMs: each.age ? durationMs(each.age) : 0 }));
      if (listed !== undefined) this.#peers.onResponse(listed, sentAtMs);
    };
    await Promise.all(calls.map((call) => call.then(learn)));
  }
}
