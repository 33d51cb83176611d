/**
 * A cluster with three controller processes and the other services that a part needs. It can call the quorum as brokers
 * and gateways do, or connect to an individual controller.
 */
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { ControllerCalls, parseAddress } from '@fleetmq/metadata/link';
import { createRpcPool, type RpcPool } from '@fleetmq/rpc';
import { nodeClock, nodeRandom, nodeTimers } from '@fleetmq/shared/runtime';
import type { ServiceProcess } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { benchWait } from '../waiting.ts';
import { probeStalls, readMetric } from './process-figures.ts';

export interface ControllerFleetOptions {
  readonly folder: string;
  /** Default 1; at least 1. */
  readonly brokers?: number;
  readonly controllerFlags?: readonly string[];
}

export class ControllerFleet implements AsyncDisposable {
  readonly fleet: TestFleet;
  readonly pool: RpcPool = createRpcPool();
  /** Calls the controllers directly, as brokers and gateways do. */
  readonly calls: ControllerCalls;

  private constructor(fleet: TestFleet) {
    this.fleet = fleet;
    this.calls = this.callsTo(fleet.processes.ports.controllers.map(({ internal }) => internal));
  }

  static async start({ folder, brokers = 1, controllerFlags = [] }: ControllerFleetOptions): Promise<ControllerFleet> {
    probeStalls();
    const flags = { controller: controllerFlags };
    return new ControllerFleet(await startTestFleet({ controllers: 3, brokers, dataFolder: folder, flags }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pool.close();
    await this.fleet[Symbol.asyncDispose]();
  }

  get controllers(): readonly ServiceProcess[] {
    return this.fleet.processes.members.filter(({ role }) => role === 'controller');
  }

  /** Calls the node on these ports that is the leader or, like a gateway, forwards to it. */
  callsTo(ports: readonly number[], pool: RpcPool = this.pool): ControllerCalls {
    return new ControllerCalls({
      controllers: ports.map(
        (port) => parseAddress(`127.0.0.1:${port}`) as NonNullable<ReturnType<typeof parseAddress>>,
      ),
      transportOf: ({ host, port }) => pool.get(`http://${host}:${port}`),
      clock: nodeClock,
      timers: nodeTimers,
      random: nodeRandom,
    });
  }

  /** Waits until one of the running controllers leads. */
  async leader(): Promise<ServiceProcess> {
    return await waitFor(
      'a leader of the controllers',
      async () => {
        for (const controller of this.controllers) {
          if (!controller.isRunning) continue;
          if ((await readMetric(controller, 'fleetmq_raft_is_leader').catch(() => 0)) === 1) return controller;
        }
        return undefined;
      },
      benchWait,
    );
  }

  /** Waits until every controller has applied what the leader has committed now. */
  async caughtUp(controllers: readonly ServiceProcess[] = this.controllers): Promise<void> {
    const commit = await readMetric(await this.leader(), 'fleetmq_raft_commit_index');
    for (const controller of controllers) {
      await waitFor(
        `${controller.name} to catch up`,
        async () => {
          const applied = await readMetric(controller, 'fleetmq_raft_applied_index').catch(() => 0);
          return applied >= commit;
        },
        benchWait,
      );
    }
  }

  /** Permanently removes the real broker, leaving only simulated ones. */
  async dismissBroker(brokerId: number): Promise<void> {
    await this.fleet.processes.kill('broker', brokerId);
    await waitFor(
      `broker ${brokerId} to be unregistered`,
      async () => {
        try {
          await this.calls.unary(ControllerBrokerService.method.unregisterBroker, { brokerId });
          return true;
        } catch {
          return undefined; // It is not fenced yet.
        }
      },
      benchWait,
    );
  }
}
