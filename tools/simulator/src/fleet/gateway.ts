/** A run's gateway. It is stateless, so a new one starts whenever it is killed. */
import {
  createGatewayNode,
  type GatewayNode,
  gatewayRoutes,
  gatewaySchema,
  inlineEvaluator,
  KafkaServer,
} from '@fleetmq/gateway/sim';
import { nodeTranscoding } from '@fleetmq/kafka/node';
import { silentLogger } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import type { Reference } from '../controllers/reference.ts';
import { SimProcess } from '../process.ts';
import { transportsOf } from './transports.ts';
import { configuredControllers, type FleetWorld, gatewayAddress } from './world.ts';

export interface KafkaListener {
  readonly process: SimProcess;
  readonly server: KafkaServer;
}

export class SimGateway {
  readonly address: number;
  readonly #name: string;
  readonly #world: FleetWorld;
  readonly #reference: Reference;
  #process: SimProcess | undefined;
  #node: GatewayNode | undefined;
  #kafka: KafkaListener | undefined;

  constructor(world: FleetWorld, reference: Reference, address: number = gatewayAddress) {
    this.address = address;
    this.#name = address === gatewayAddress ? 'gateway' : `gateway-${address}`;
    this.#world = world;
    this.#reference = reference;
  }

  /** Undefined while it is down. */
  get watch(): GatewayNode['watch'] | undefined {
    return this.#node?.watch;
  }

  /** Undefined while it is down. */
  get kafka(): KafkaListener | undefined {
    return this.#kafka;
  }

  /** Does nothing if the gateway is already running. */
  start(): void {
    if (this.#process !== undefined) return;
    const { scheduler, network, random, trace, seed } = this.#world;
    trace.note(`${this.#name} starts`);
    const process = new SimProcess({ name: this.#name, time: scheduler.time });
    this.#process = process;
    const config = gatewaySchema.parse({
      controllers: configuredControllers(this.#reference),
      security: { mode: seed.securityMode ?? 'open' },
      listen: { client: {}, ops: {} },
      cors: {},
      reflection: {},
      limits: {},
      log: {},
    });
    const transportAt = transportsOf(this.#world, process, this.address);
    const { clock, timers } = process;
    const node = createGatewayNode(config, {
      clock,
      timers,
      transportAt,
      subscriptionTransportAt: transportAt,
      evaluator: inlineEvaluator(clock),
      random: random(`${this.#name} ${scheduler.time.nowMs}`),
      checksum: nodeChecksum,
      logger: silentLogger,
    });
    network.listen(this.address, process, gatewayRoutes(node));
    node.start();
    node.conditions.node = `gateway ${this.address}`;
    node.reporter.start();
    this.#node = node;
    const transcoding = { ...nodeTranscoding, checksum: nodeChecksum };
    this.#kafka = { process, server: new KafkaServer({ node, transcoding }) };
  }

  kill(): void {
    const process = this.#process;
    if (process === undefined) return;
    this.#world.trace.note(`${this.#name} killed`);
    process.kill();
    this.#world.network.ended(process, false);
    this.#process = undefined;
    this.#node = undefined;
    this.#kafka = undefined;
  }
}
