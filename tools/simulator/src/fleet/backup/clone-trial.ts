/** The history trial in which a clone shares the store of a cluster with a tiered topic, and deletes whatever it can. */
import type { Random } from '@fleetmq/shared';
import { attempt, insist, oneOf } from '../operations.ts';
import { writePoints } from '../tiering/points.ts';
import { tieredConfig } from '../tiering/seed.ts';
import { type FleetWorld, topicName } from '../world.ts';
import { Site } from './site.ts';

export const cloneRetentionMs = 4_000;
export const smallTiered = { 'segment.bytes': '4096', 'max.message.bytes': '4096', ...tieredConfig({ bytes: 4_096 }) };
const rule = "a clone never deletes the original's old records";

export class CloneTrial {
  step = 'the original offloads';
  readonly #world: FleetWorld;
  readonly #sites: DisposableStack;
  readonly #random: Random;
  readonly #objects = new Map<string, Uint8Array>();

  constructor(world: FleetWorld, sites: DisposableStack) {
    this.#world = world;
    this.#sites = sites;
    this.#random = world.random('clone');
  }

  async run(): Promise<void> {
    const { scheduler, seed } = this.#world;
    const original = await this.#sites.use(new Site(this.#world, 'original', this.#objects)).start();
    await original.admin.topics.create(topicName, {
      partitions: 1,
      replicationFactor: seed.brokers,
      config: smallTiered,
    });
    for (let index = 0; index < 20; index++) await original.change('record', `original-${index}`.padEnd(900));
    while (!original.partition?.remote?.endOffset) await scheduler.time.pass(100);
    await original.sync();

    this.step = 'the clone deletes its records';
    const needed = this.#remoteKeys();
    const clone = await this.#sites.use(new Site(this.#world, 'clone', this.#objects, original.snapshot())).start();
    await this.#disturb(original, clone);
    const lost = needed.filter((key) => !this.#objects.has(key));
    if (lost.length > 0) return this.#world.fail('safety', rule, `${lost.length} objects are gone, such as ${lost[0]}`);
    const values = await original.values();
    if (values.join() !== original.content.join())
      return this.#world.fail('safety', rule, `it has ${values.length} records`);

    this.step = 'the original reclaims the store';
    clone.kill();
    await insist(this.#world, () => original.admin.backup.resume({ reclaim: true }));
    await original.admin.topics.delete(topicName);
    void writePoints(this.#world, original.admin);
    this.step = "the deleted topic's objects expire";
    while (this.#remoteKeys().length > 0) await scheduler.time.pass(500);
  }

  /** The original's store stays up, because a cluster that writes no heartbeats looks like one that has moved. */
  async #disturb(original: Site, clone: Site): Promise<void> {
    const world = this.#world;
    const { admin } = clone;
    const deletions = [
      () => admin.topics.delete(topicName),
      () => admin.deleteRecords([{ topic: topicName, partition: 0, beforeOffset: original.content.length }]),
      () => admin.topics.configure(topicName, { config: { 'retention.ms': '1' } }),
    ];
    const events = [
      () => attempt(world, 'clone: resumes', () => admin.backup.resume()),
      () => attempt(world, 'original: resumes', () => original.admin.backup.resume()),
      () => clone.restartCoordinator(),
      () => original.change('record'),
    ];
    await insist(world, oneOf(this.#random, deletions), 'TOPIC_NOT_FOUND');
    for (let left = 6; left > 0; left--) {
      if (this.#random.next() < 0.5) await oneOf(this.#random, events)();
      await clone.change('quota');
      await world.scheduler.time.pass(cloneRetentionMs * (0.5 + this.#random.next() / 2));
    }
  }

  #remoteKeys(): string[] {
    return [...this.#objects.keys()].filter((key) => key.includes('/remote/'));
  }
}
