/**
 * A cluster with three brokers that hold all partitions, and one spare. While clients write, it can wipe a follower's
 * disk, reassign replicas to the spare, or restart all brokers.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import type { DriverSpec } from '../client/driver.ts';
import { ClientProcess } from '../client-process.ts';
import { forgetChild, rememberChild } from '../processes.ts';
import { benchWait } from '../waiting.ts';
import { plainWorkload, type Workload } from '../workload.ts';

const brokers = [1, 2, 3, 4];
const stock = 'stock';
const stockWorkload: Workload = { ...plainWorkload, size: 64 << 10, partitions: 12, replication: 3 };
const loadPartitions = 6;
/** The interval between checks for completion. */
const pollMs = 100;

/** The rate at which a broker sends to out-of-sync followers, in bytes per second. 0 means no limit. */
interface CatchUpLimit {
  bytesPerSecond: number;
}

export class MovingFleet implements AsyncDisposable {
  readonly driver: DriverSpec;
  readonly #fleet: TestFleet;
  readonly #limit: CatchUpLimit;
  /** Brokers that hold the partitions; the other one is the spare. */
  #holders = brokers.slice(0, 3);
  #topics: string[] = [stock];
  #loads = 0;

  private constructor(fleet: TestFleet, limit: CatchUpLimit) {
    this.#fleet = fleet;
    this.#limit = limit;
    this.driver = { kind: 'fleetmq', gateway: fleet.url, brokers: fleet.brokers, topicConfig: {} };
  }

  /** Starts the cluster and writes `stockBytes` to a topic that every holder replicates. */
  static async start(folder: string, stockBytes: number): Promise<MovingFleet> {
    const limit = { bytesPerSecond: 0 };
    await using stack = new AsyncDisposableStack();
    const fleet = stack.use(
      await startTestFleet({
        controllers: 1,
        brokers: brokers.length,
        dataFolder: folder,
        flags: { broker: () => [`--replica.catch-up-bytes-per-second=${limit.bytesPerSecond}`] },
        onStarted(child) {
          rememberChild(child);
          void child.ended.then(() => forgetChild(child));
        },
      }),
    );
    const moving = new MovingFleet(fleet, limit);
    await moving.#createTopic(stock, stockWorkload.partitions);
    await using client = await ClientProcess.open(moving.driver);
    const count = Math.ceil(stockBytes / stockWorkload.size);
    await client.produce({ topic: stock, workload: stockWorkload, count });
    await client.close();
    stack.move();
    return moving;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#fleet[Symbol.asyncDispose]();
  }

  get dataFolder(): string {
    return this.#fleet.processes.dataFolder;
  }

  /** Runs `work` with a new topic on the holders, and then deletes it. All operations include its replicas. */
  async withTopic<Result>(work: (topic: string) => Promise<Result>): Promise<Result> {
    const topic = `load-${++this.#loads}`;
    await this.#createTopic(topic, loadPartitions);
    this.#topics = [stock, topic];
    const result = await work(topic);
    this.#topics = [stock];
    await this.#fleet.client.admin.deleteTopic(topic);
    return result;
  }

  /** Sets the catch-up limit, and restarts the brokers if it has changed. */
  async limitCatchUp(bytesPerSecond: number): Promise<void> {
    if (this.#limit.bytesPerSecond === bytesPerSecond) return;
    this.#limit.bytesPerSecond = bytesPerSecond;
    await this.restartBrokers();
  }

  /** Stops a holder and deletes its data. */
  async emptyHolder(): Promise<void> {
    const id = this.#holders[0] as number;
    await this.#fleet.processes.kill('broker', id, 'SIGTERM');
    rmSync(join(this.dataFolder, `broker-${id}`), { recursive: true });
  }

  /** Restarts that holder, and resolves when all its replicas are in sync. */
  async refillHolder(): Promise<void> {
    await this.#fleet.processes.restart('broker', this.#holders[0] as number);
    await this.#healthy();
  }

  /** Reassigns all replicas of one holder to the spare broker, which replaces it. */
  async replaceHolder(bytesPerSecondMax: number): Promise<void> {
    const { admin } = this.#fleet.client;
    const [leaving, ...staying] = this.#holders;
    const arriving = brokers.find((id) => !this.#holders.includes(id)) as number;
    const described = await Promise.all(this.#topics.map((topic) => admin.describeTopic(topic)));
    const wanted = described.flatMap(({ topic: { name, partitions } }) =>
      partitions.map(({ partition, replicas }) => {
        return { topic: name, partition, replicas: replicas.map((id) => (id === leaving ? arriving : id)) };
      }),
    );
    const { id } = await admin.reassignments.start(wanted, { bytesPerSecondMax });
    await waitFor(
      'the replicas to have moved',
      async () => {
        const { progress } = await admin.reassignments.list();
        return progress.find(({ reassignmentId }) => reassignmentId === id)?.endTime;
      },
      { ...benchWait, intervalMs: pollMs },
    );
    this.#holders = [...staying, arriving];
  }

  /** Performs a rolling restart, as docs/operating/upgrades.md describes. */
  async restartBrokers(): Promise<void> {
    for (const id of brokers) {
      await this.#fleet.processes.kill('broker', id, 'SIGTERM');
      await this.#fleet.processes.restart('broker', id);
      await this.#healthy();
    }
  }

  /** Spreads leaders and followers evenly over the holders. */
  async #createTopic(topic: string, partitions: number): Promise<void> {
    const count = this.#holders.length;
    const assignments = Array.from({ length: partitions }, (_, partition) =>
      this.#holders.map((_, place) => this.#holders[(partition + place) % count] as number),
    );
    await this.#fleet.client.admin.createTopic(topic, { assignments });
  }

  async #healthy(): Promise<void> {
    await waitFor(
      'all brokers to be in service and all replicas in sync',
      async () => {
        const cluster = await this.#fleet.client.admin.describeCluster();
        const isWhole = cluster.offlinePartitionCount + cluster.underReplicatedPartitionCount === 0;
        return isWhole && cluster.brokers.every(({ state }) => state === BrokerState.ACTIVE);
      },
      { ...benchWait, intervalMs: pollMs },
    );
  }
}
