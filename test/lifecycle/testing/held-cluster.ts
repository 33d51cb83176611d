/** A controller, a broker and a gateway in this process, which a test can hold at the steps of their start and stop. */
import { pathToFileURL } from 'node:url';
import { prepareLocalSecurity } from '@fleetmq/certificates';
import { createGateway, nodePorts } from '@fleetmq/gateway';
import { silentLogger } from '@fleetmq/shared';
import { FleetPlan, freePorts } from '@fleetmq/shared/runtime/fleet';
import { RamDisk, RamSpace } from '../../../packages/testkit/src/fleet/ram-disk.ts';
import { Seat } from '../../../packages/testkit/src/fleet/seat.ts';
import { configsOf } from '../../../packages/testkit/src/fleet/settings.ts';
import { fleetSecurityOf } from '../../../packages/testkit/src/security.ts';
import { temporaryFolder } from '../../../packages/testkit/src/temporary-folder.ts';
import { createBroker } from '../../../services/broker/src/broker.ts';
import { createController } from '../../../services/controller/src/controller.ts';

/** A step at which a node waits for as long as the test holds it. */
class Step {
  #reached = Promise.withResolvers<void>();
  #released: PromiseWithResolvers<void> | undefined;

  /** Resolves when the node has arrived. */
  hold(): Promise<void> {
    this.#reached = Promise.withResolvers();
    this.#released = Promise.withResolvers();
    return this.#reached.promise;
  }

  release(): void {
    this.#released?.resolve();
  }

  async pass(): Promise<void> {
    this.#reached.resolve();
    await this.#released?.promise;
  }
}

class BrokerDisk extends RamDisk {
  readonly listingLogs = new Step();
  readonly writing = new Step();

  override async open(...args: Parameters<RamDisk['open']>) {
    const file = await super.open(...args);
    const write = file.write.bind(file);
    file.write = async (...values) => {
      await this.writing.pass();
      return write(...values);
    };
    return file;
  }

  override async list(path: string) {
    if (path === 'partitions') await this.listingLogs.pass();
    return super.list(path);
  }
}

export type HeldCluster = Awaited<ReturnType<typeof planHeldCluster>>;

const size = { controllers: 1, brokers: 1 };
const brokerDefaults = {
  'broker.drain-ms': '5m',
  'groups.partitions': 1,
  'transactions.partitions': 1,
};

/** No node runs yet. */
export async function planHeldCluster(
  mode: 'open' | 'secured',
  { overrides, gatewaySettings, brokerSettings, server } = {},
) {
  const stack = new AsyncDisposableStack();
  const files = mode === 'secured' ? await prepareLocalSecurity(temporaryFolder(stack), size) : undefined;
  const ports = await freePorts(size);
  const plan = new FleetPlan({ ports, dataFolder: 'memory', security: files });
  const space = new RamSpace(2 ** 30);
  const disks = { controller: new RamDisk(space), broker: new BrokerDisk(space) };
  const backup = { 'backup.url': pathToFileURL(temporaryFolder(stack)).href };
  const steps = { applying: new Step(), listingLogs: disks.broker.listingLogs, writing: disks.broker.writing };
  const localLanes = new Map();

  const controller = new Seat('controller', () =>
    createController(configsOf.controller(plan.flagsOf('controller', 1)), {
      disk: disks.controller,
      server,
      isBrokerRunning: () => broker.isRunning,
      failpoint: (point) => (point === 'before-apply' ? steps.applying.pass() : undefined),
    }),
  );
  const brokerConfig = configsOf.broker(plan.flagsOf('broker', 1), { ...brokerDefaults, ...brokerSettings, ...backup });
  const broker = new Seat('broker', (stopping) =>
    createBroker(brokerConfig, { stopping, disk: disks.broker, localLanes, ...overrides }),
  );
  const gatewayConfig = configsOf.gateway(plan.flagsOf('gateway', 1), { 'limits.drain-ms': '1m', ...gatewaySettings });
  const gateway = new Seat('gateway', () => createGateway(gatewayConfig, { ...nodePorts(silentLogger), ...overrides }));
  const localGateway = new Seat('gateway', () =>
    createGateway(gatewayConfig, { ...nodePorts(silentLogger), localLanes }),
  );
  stack.defer(async () => {
    for (const step of Object.values(steps)) step.release();
    for (const seat of [localGateway, gateway, broker, controller]) await seat.kill();
  });

  const urlOf = (port: number): string => `${files === undefined ? 'http' : 'https'}://127.0.0.1:${port}`;
  return {
    controller,
    broker,
    /** Its start resolves as soon as it listens. */
    gateway,
    /** Takes the place of `gateway`, and calls the running broker without a socket, as in `fleetmq server`. */
    localGateway,
    steps,
    disks,
    security: files && fleetSecurityOf(files),
    opsPorts: { controller: ports.controllers[0].ops, broker: ports.brokers[0].ops, gateway: ports.gateway.ops },
    /** By the listeners' names in docs/reference/rpcs.md. */
    urls: {
      gateway: plan.url,
      broker: urlOf(ports.brokers[0].client),
      'broker-internal': urlOf(ports.brokers[0].internal),
      controller: urlOf(ports.controllers[0].internal),
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}
