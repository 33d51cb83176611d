/**
 * An in-memory object store with slow requests, failures and outages. A write takes effect independently of its
 * response, so it may be applied despite an error, and may land long after its broker was killed or deposed.
 */
import type { ListOptions, ObjectStore, StoredObject } from '@fleetmq/broker/sim';
import { concatBytes, DomainError, type Random } from '@fleetmq/shared';
import { FaultTimes } from '../../fault-times.ts';
import type { SimProcess } from '../../process.ts';
import { oneOf } from '../operations.ts';
import type { BackupSeed } from '../seed.ts';
import type { FleetWorld } from '../world.ts';

export type Objects = ReadonlyMap<string, Uint8Array>;

export interface StoreWatcher {
  onSent(key: string, bytes: Uint8Array): void;
  onStored?(key: string, bytes: Uint8Array): void;
  onDeleted?(keys: readonly string[]): void;
}

const lateMaxMs = 10_000;
const outageEveryMs = 15_000;

export class SimStore {
  readonly objects: Map<string, Uint8Array>;
  /** The keys of the objects that differ from what was written. */
  readonly damaged: Set<string> = new Set();
  watcher: StoreWatcher | undefined;
  isReadOnly = false;
  /** Fails every request, whatever the seed says. */
  isCutOff = false;
  /** Replaces the seed's damage to a remote log's objects. It returns what is stored, or undefined to drop the write. */
  alterRemote: ((key: string, bytes: Uint8Array) => Uint8Array | undefined) | undefined;
  readonly #world: FleetWorld;
  readonly #seed: BackupSeed;
  readonly #random: Random;
  readonly #times: FaultTimes;
  readonly #lastWriters = new Map<string, SimProcess>();
  #isFaulty = false;
  #isDown = false;
  #hasDamaged = false;

  constructor(world: FleetWorld, seed: BackupSeed, objects: Map<string, Uint8Array> = new Map()) {
    this.objects = objects;
    this.#world = world;
    this.#seed = seed;
    this.#random = world.random('store');
    this.#times = new FaultTimes(world, this.#random);
  }

  /** Starts the faults. */
  start(): void {
    this.#isFaulty = true;
    if (this.#seed.hasOutages) this.#planOutage();
  }

  rest(): void {
    this.#times.end();
    [this.#isFaulty, this.#isDown] = [false, false];
  }

  portOf(process: SimProcess): ObjectStore {
    const direct = storeOf(this.objects);
    return {
      put: (key, pieces, signal) => {
        const bytes = new Uint8Array(concatBytes(pieces));
        this.watcher?.onSent(key, bytes);
        this.#lastWriters.set(directoryOf(key), process);
        if (this.isReadOnly) return refuse();
        return this.#request(process, signal, async () => {
          if (!process.isAlive) this.#world.counts.add('store: puts that outlived their broker');
          const stored = key.includes('/remote/') ? this.#damage(key, bytes, process) : bytes;
          if (stored === undefined) return;
          if (stored !== bytes) this.damaged.add(key);
          this.objects.set(key, stored);
          this.#world.trace.note('stored', [bytes.length], () => key);
          this.watcher?.onStored?.(key, stored);
        });
      },
      get: (key, signal, range) => this.#request(process, signal, () => direct.get(key, signal, range)),
      list: (prefix, signal, options) => this.#request(process, signal, () => direct.list(prefix, signal, options)),
      delete: (keys, signal) =>
        this.isReadOnly
          ? refuse()
          : this.#request(process, signal, async () => {
              for (const key of keys) this.objects.delete(key);
              this.#world.trace.note('deleted', [keys.length], () => keys.join(' '));
              this.watcher?.onDeleted?.(keys);
            }),
    };
  }

  #damage(key: string, bytes: Uint8Array, writer: SimProcess): Uint8Array | undefined {
    if (this.alterRemote !== undefined) return this.alterRemote(key, bytes);
    // A former leader's damaged object would hide its successor's intact one until an operator deleted it.
    if (!writer.isAlive || this.#lastWriters.get(directoryOf(key)) !== writer) return bytes;
    const { damageRate = 0, damagesFirst } = this.#seed;
    const isForced = damagesFirst && !this.#hasDamaged;
    if (!isForced && (!this.#isFaulty || this.#random.next() >= damageRate)) return bytes;
    this.#hasDamaged = true;
    this.#world.counts.add('store: writes dropped or damaged');
    const at = Math.floor(this.#random.next() * bytes.length);
    return oneOf(this.#random, [undefined, bytes.subarray(0, at), bytes.with(at, (bytes[at] as number) ^ 1)]);
  }

  #request<Result>(process: SimProcess, signal: AbortSignal, work: () => Promise<Result>): Promise<Result> {
    const { counts, scheduler } = this.#world;
    const { latencyMs, errorRate, lateRate, retentionMs } = this.#seed;
    const chance = (rate: number): boolean => this.#isFaulty && this.#random.next() < rate;
    const isDown = this.#isDown || this.isCutOff;
    const hasFailed = isDown || chance(errorRate);
    const hasEffect = !hasFailed || (!isDown && chance(0.5));
    const isLate = chance(hasFailed ? 0.5 : lateRate);
    // A point that lands after the retention has passed may name objects that have expired.
    const effectMs = this.#random.next() * (isLate ? Math.min(lateMaxMs, retentionMs / 2) : latencyMs);
    const { suspendedMs } = scheduler.time;
    const returnMs = this.#random.next() * latencyMs;
    if (hasFailed) counts.add(`store: failures ${hasEffect ? 'with' : 'without'} effect`);
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const onAbort = (): void => reject(signal.reason);
      signal.addEventListener('abort', onAbort, { once: true });
      const respond = (settle: () => void): void => {
        process.after(returnMs, () => {
          signal.removeEventListener('abort', onAbort);
          settle();
        });
      };
      if (hasFailed) respond(() => reject(new DomainError('BACKUP_STORE_FAILED', 'the store has failed')));
      if (!hasEffect) return;
      scheduler.time.after(effectMs, () => {
        if ((hasFailed || !process.isAlive) && scheduler.time.suspendedMs !== suspendedMs) return;
        const result = work();
        if (!hasFailed) respond(() => resolve(result));
      });
    });
  }

  #planOutage(): void {
    this.#times.after(this.#times.exponential(outageEveryMs), () => {
      this.#world.counts.add('fault: store outage');
      this.#isDown = true;
      this.#times.undoLater(() => {
        this.#isDown = false;
        this.#planOutage();
      });
    });
  }
}

/** Returns a read-only store that responds at once. */
export function storeOf(objects: Objects): ObjectStore {
  return {
    put: refuse,
    delete: refuse,
    get: async (key, _signal, range) => objects.get(key)?.slice(range?.start, range && range.start + range.length),
    list: async (prefix, _signal, options) => list(objects, prefix, options),
  };
}

function directoryOf(key: string): string {
  return key.slice(0, key.lastIndexOf('/'));
}

function refuse(): Promise<void> {
  return Promise.reject(new DomainError('BACKUP_STORE_FAILED', 'the store is read-only'));
}

function list(objects: Objects, prefix: string, { after = '', limit }: ListOptions = {}): StoredObject[] {
  const sizes = new Map<string, number>();
  for (const [key, { length }] of objects) {
    if (!key.startsWith(prefix)) continue;
    const slash = key.indexOf('/', prefix.length);
    sizes.set(slash < 0 ? key : key.slice(0, slash + 1), slash < 0 ? length : 0);
  }
  const keys = [...sizes.keys()].filter((key) => key > after).sort();
  return keys.slice(0, limit).map((key) => ({ key, size: sizes.get(key) as number }));
}
