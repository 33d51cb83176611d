/** Runs controllers for tests in this process, with real sockets on free ports and their own data directories. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DescService, MessageInitShape } from '@bufbuild/protobuf';
import { type Client, createClient } from '@connectrpc/connect';
import {
  type BrokerHeartbeatRequestSchema,
  type BrokerHeartbeatResponse,
  ControllerBrokerService,
} from '@fleetmq/gen/controller/cluster';
import { supportedFeatures } from '@fleetmq/metadata';
import { createRpcPool, type RpcPool } from '@fleetmq/rpc';
import { DomainError, type ErrorName } from '@fleetmq/shared';
import { freePorts } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type ControllerConfig, controllerSchema } from '../config.ts';
import { type Controller, type ControllerPorts, createController } from '../controller.ts';

export interface TestClusterOptions {
  /** The number of initial voters. */
  readonly count: number;
  /** The number of additional controllers to reserve ports for. `startJoiner` starts them. */
  readonly joiners?: number;
  readonly snapshotEntries?: number;
  readonly sessionTimeoutMs?: number;
  readonly ports?: Partial<ControllerPorts>;
}

export class TestCluster implements AsyncDisposable {
  readonly #options: TestClusterOptions;
  readonly #root: string;
  readonly #ports: readonly number[];
  readonly #running = new Map<number, Controller>();
  readonly #joiners = new Set<number>();
  readonly pool: RpcPool = createRpcPool();

  private constructor(options: TestClusterOptions, root: string, ports: readonly number[]) {
    this.#options = options;
    this.#root = root;
    this.#ports = ports;
  }

  /** Starts all initial voters, without waiting for a leader. */
  static async start(options: TestClusterOptions): Promise<TestCluster> {
    const root = await mkdtemp(join(tmpdir(), 'fleetmq-controllers-'));
    const { controllers } = await freePorts({ controllers: options.count + (options.joiners ?? 0), brokers: 0 });
    const cluster = new TestCluster(
      options,
      root,
      controllers.map(({ internal }) => internal),
    );
    await Promise.all(cluster.ids.map((id) => cluster.startOne(id)));
    return cluster;
  }

  get ids(): readonly number[] {
    return Array.from({ length: this.#options.count }, (_, position) => position + 1);
  }

  get running(): readonly Controller[] {
    return [...this.#running.values()];
  }

  one(id: number): Controller {
    const controller = this.#running.get(id);
    if (controller === undefined) throw new Error(`controller ${id} does not run`);
    return controller;
  }

  /** Starts a controller that, if its data directory is empty, waits to be added. */
  startJoiner(id: number): Promise<Controller> {
    this.#joiners.add(id);
    return this.startOne(id);
  }

  /** `port` overrides the configured listener port. */
  async startOne(id: number, { port }: { port?: number } = {}): Promise<Controller> {
    const config = this.config(id);
    if (port !== undefined) config.listen.internal.port = port;
    const controller = await createController(config, this.#options.ports);
    this.#running.set(id, controller);
    return controller;
  }

  /** `kill` stops the controller without a leadership transfer. */
  async stopOne(id: number, how: 'kill' | 'stop'): Promise<void> {
    const controller = this.one(id);
    this.#running.delete(id);
    await controller.stop({ handOver: how === 'stop' });
  }

  /** Deletes a stopped controller's data directory, so that it restarts with a new disk. */
  async wipe(id: number): Promise<void> {
    await rm(this.folderOf(id), { recursive: true });
  }

  folderOf(id: number): string {
    return join(this.#root, `controller-${id}`);
  }

  addressOf(id: number): { controllerId: number; host: string; port: number } {
    return { controllerId: id, host: '127.0.0.1', port: this.#ports[id - 1] as number };
  }

  config(id: number): ControllerConfig {
    const peers = this.ids.map((each) => `${each}@127.0.0.1:${this.#ports[each - 1]}`).join(',');
    return controllerSchema.parse({
      node: { id },
      data: { folder: this.folderOf(id) },
      security: { mode: 'open' },
      listen: { internal: { port: this.#ports[id - 1] }, ops: { port: 0 } },
      quorum: { peers, join: this.#joiners.has(id) },
      raft: {
        'election-timeout-ms': 300,
        'heartbeat-ms': 30,
        'snapshot-entries': this.#options.snapshotEntries ?? 10_000,
        'segment-bytes': 4_096,
      },
      broker: { 'session-timeout-ms': this.#options.sessionTimeoutMs ?? 60_000, 'heartbeat-ms': 50 },
      balance: {},
      limits: {},
      log: {},
    });
  }

  client<Service extends DescService>(service: Service, id: number): Client<Service> {
    return createClient(service, this.pool.get(`http://127.0.0.1:${this.#ports[id - 1]}`));
  }

  /** Waits until one controller leads and is ready. */
  leader(): Promise<Controller> {
    return waitFor('a leader', () => this.running.find((each) => each.node.leadership.isReady));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.stopOne(id, 'kill')));
    await this.pool.close();
    await rm(this.#root, { recursive: true, force: true });
  }
}

export interface TestBroker {
  readonly brokerEpoch: bigint;
  readonly life: { readonly brokerId: number; readonly brokerEpoch: bigint };
  heartbeat(fields?: MessageInitShape<typeof BrokerHeartbeatRequestSchema>): Promise<BrokerHeartbeatResponse>;
  /** Sends a heartbeat every 100 ms until the result is disposed of. */
  heartbeats(): Disposable;
}

/** Registers a broker with the leader and brings it into service. It stops waiting once `hasCrashed` returns true. */
export async function registerBroker(
  cluster: TestCluster,
  brokerId: number,
  hasCrashed = () => false,
): Promise<TestBroker> {
  const call = async <Result>(use: (client: Client<typeof ControllerBrokerService>) => Promise<Result>) => {
    const leader = await waitFor('a leader', () => {
      assert.ok(!hasCrashed(), 'the controller has crashed');
      return cluster.running.find(({ node }) => node.leadership.isReady);
    });
    return use(cluster.client(ControllerBrokerService, leader.node.controllerId));
  };
  const registration = {
    brokerId,
    incarnationId: `incarnation-${brokerId}`,
    diskId: `disk-${brokerId}`,
    endpoints: [{ listener: 'client', host: '127.0.0.1', port: 7_000 + brokerId }],
    features: Object.fromEntries(supportedFeatures),
  };
  const retry = { retryErrors: true };
  const register = async () => hasCrashed() || (await call((client) => client.registerBroker(registration)));
  const registered = await waitFor(`broker ${brokerId} to register`, register, retry);
  assert.ok(registered !== true, 'the controller has crashed');
  const { brokerEpoch } = registered;
  const heartbeat: TestBroker['heartbeat'] = (fields = {}) =>
    call((client) => client.heartbeatBroker({ brokerId, brokerEpoch, metadataVersion: brokerEpoch, ...fields }));
  await waitFor(`broker ${brokerId} to be in service`, async () => hasCrashed() || !(await heartbeat()).fenced, retry);
  return {
    brokerEpoch,
    life: { brokerId, brokerEpoch },
    heartbeat,
    heartbeats: () => {
      // Ignore failures, which are expected while the cluster is closing.
      const timer = setInterval(() => void heartbeat().catch(() => undefined), 100);
      return { [Symbol.dispose]: () => clearInterval(timer) };
    },
  };
}

export function rejectsWith(call: Promise<unknown>, code: ErrorName, text: RegExp = /./): Promise<void> {
  return assert.rejects(call, (error) => {
    assert.ok(error instanceof DomainError, String(error));
    assert.equal(error.code, code, error.message);
    assert.match(error.message, text);
    return true;
  });
}
