/** An operator who creates the topic, transfers leadership and reassigns replicas through the admin API. */
import type { Client } from '@fleetmq/client';
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { apiVersion } from '@fleetmq/metadata';
import { ControllerCalls } from '@fleetmq/metadata/link';
import type { Random } from '@fleetmq/shared';
import { callOptions } from '../controllers/world.ts';
import { SimProcess } from '../process.ts';
import type { Deletions } from './checks/deletions.ts';
import { GroupCalls } from './clients/group-calls.ts';
import { openClient, openCoordinatorCalls } from './clients/open-client.ts';
import { attempt, shuffledBrokers } from './operations.ts';
import type { FleetSeed } from './seed.ts';
import { clientAddress, type FleetWorld, outputName, type PartitionId, topicName } from './world.ts';

/** A client number that the workload does not use. */
const operatorClient = 40;

export class FleetOperator {
  readonly #world: FleetWorld;
  readonly #client: Client;
  readonly #calls: ControllerCalls;
  readonly #random: Random;
  readonly #deletions: Deletions;
  #moving: Promise<void> | undefined;

  constructor(world: FleetWorld, deletions: Deletions) {
    this.#world = world;
    this.#deletions = deletions;
    this.#random = world.random('operator');
    this.#client = openClient(world, operatorClient, true);
    const process = new SimProcess({ name: 'operator', time: world.scheduler.time });
    const { controllers, spares } = world.seed;
    const controllerIds = Array.from({ length: controllers + spares }, (_, index) => index + 1);
    const address = clientAddress + operatorClient + 1;
    this.#calls = new ControllerCalls(
      callOptions(world, { process, address, controllerIds, random: world.random('operator calls') }),
    );
  }

  async createTopic(): Promise<void> {
    const { partitions, firstPartitions, replicationFactor, minInsyncReplicas, logSegmentBytes } = this.#world.seed;
    const config = {
      'min.insync.replicas': String(minInsyncReplicas),
      'segment.bytes': String(logSegmentBytes),
      'max.message.bytes': '4096',
    };
    const options = { partitions, replicationFactor, timeoutMs: 30_000 };
    const { admin } = this.#client;
    await admin.topics.create(topicName, {
      ...options,
      partitions: Math.min(partitions, firstPartitions),
      config: { ...config, ...cleanupConfig(this.#world.seed) },
    });
    if (this.#world.seed.transforms) await admin.topics.create(outputName, { ...options, config });
  }

  /** Commits initial offsets, so that the group exists permanently and its epochs never restart. */
  async createGroup(): Promise<void> {
    const process = new SimProcess({ name: 'group operator', time: this.#world.scheduler.time });
    const calls = new GroupCalls(openCoordinatorCalls(this.#world, operatorClient, true, process));
    const { partitions, firstPartitions } = this.#world.seed;
    for (let partition = 0; partition < Math.min(partitions, firstPartitions); partition++) {
      await calls.commit({ memberId: '', memberEpoch: 0 }, { topic: topicName, partition }, 0);
    }
  }

  scheduleUpgrade(): void {
    const { seed, scheduler } = this.#world;
    if (seed.upgrade === undefined) return;
    scheduler.time.after(seed.upgrade.afterMs, () => {
      void this.#try('upgrade', () => this.#client.admin.features.update({ timeoutMs: 15_000 }));
    });
  }

  /** Tries to transfer a partition's leadership to a random broker or to its preferred leader. */
  transfer(topicPartition: PartitionId = this.#anyPlace()): void {
    const targetId = Math.floor(this.#random.next() * (this.#world.seed.brokers + 1));
    const request = { version: apiVersion, topicPartition, targetId };
    void this.#try('transfer', () =>
      this.#calls.unary(BrokerReplicationService.method.transferLeadership, request, { timeoutMs: 5_000 }),
    );
  }

  /** Deletes a random prefix of a partition's committed records. */
  deleteRecords({ topic, partition }: PartitionId, committedEnd: number): void {
    const start = this.#deletions.allowedStart({ topic, partition });
    const beforeOffset = start + Math.floor(this.#random.next() * (committedEnd - start + 1));
    void this.#try('delete records', async () => {
      this.#deletions.asked({ topic, partition }, beforeOffset);
      const ask = [{ topic, partition, beforeOffset }];
      const [answer] = await this.#client.admin.deleteRecords(ask, { timeoutMs: 5_000 });
      if (answer !== undefined) this.#deletions.answered({ topic, partition }, answer.offset);
    });
  }

  /**
   * Reassigns a partition to other brokers, or reorders its replicas. Only one request is in flight at a time, and some
   * reassignments are cancelled.
   */
  reassign(): void {
    const { partitions, replicationFactor } = this.#world.seed;
    const partition = Math.floor(this.#random.next() * partitions);
    const replicas = shuffledBrokers(this.#world, this.#random);
    const isCalledOff = this.#random.next() < 0.3;
    this.move(partition, replicas.slice(0, replicationFactor), isCalledOff);
  }

  /** Reassigns the partition to these brokers. Does nothing while another such request is in flight. */
  move(partition: number, replicas: readonly number[], isCalledOff = false): void {
    this.#moving ??= this.#try('reassign', async () => {
      const { reassignments } = this.#client.admin;
      const { id } = await reassignments.start([{ topic: topicName, partition, replicas }], { timeoutMs: 5_000 });
      if (isCalledOff && id !== '') await reassignments.cancel(id, { timeoutMs: 5_000 });
    }).finally(() => {
      this.#moving = undefined;
    });
  }

  /** `partitions` is the topic's new total. */
  addPartitions(partitions: number): void {
    void this.#try('add partitions', () =>
      this.#client.admin.topics.addPartitions(topicName, partitions, { timeoutMs: 5_000, force: true }),
    );
  }

  #anyPlace(): PartitionId {
    return { topic: topicName, partition: Math.floor(this.#random.next() * this.#world.seed.partitions) };
  }

  #try(what: string, work: () => Promise<unknown>): Promise<void> {
    return attempt(this.#world, `operator: ${what}`, work);
  }
}

function cleanupConfig({ cleanup, retentionBytes, retentionMs, tombstonesMs }: FleetSeed): Record<string, string> {
  switch (cleanup) {
    case 'bytes':
      return { 'retention.bytes': String(retentionBytes) };
    case 'age':
      return { 'retention.ms': String(retentionMs) };
    case 'compact':
      return { 'cleanup.policy': 'compact', 'delete.retention.ms': String(tombstonesMs) };
    default:
      return {};
  }
}
