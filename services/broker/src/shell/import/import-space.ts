/**
 * Pauses imports before they use the disk space that other topics need. A follower must store whatever its leader has accepted,
 * so the leader asks the broker of every replica. A broker that does not report its space holds nothing up.
 */
import type { MetadataImage } from '@fleetmq/metadata';
import { type BrokerId, type Clock, DomainError, isDomainError } from '@fleetmq/shared';
import { type ImportRange, importFreeBytes } from '../../domain/import.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';

/** See `ImportSpace` in proto/client/import.proto. */
export interface BrokerSpace {
  readonly freeBytes: number;
  readonly usedBytes: number;
}

export interface ImportSpaceOptions {
  readonly localId: number;
  readonly image: Pick<MetadataImage, 'broker' | 'brokers'>;
  readonly partitions: Pick<Partitions, 'all'>;
  readonly budgets: { readonly disk: Pick<DiskHeadroom, 'measure' | 'freeBytes'> };
  readonly headroomBytes: number;
  readonly clock: Clock;
  readonly askPeer: (brokerId: BrokerId) => Promise<BrokerSpace | undefined>;
}

/** What this leader may write to one broker before it asks again. */
interface Allowance {
  bytes: number;
  inFlightBytes: number;
  untilMs: number;
  renewal?: Promise<void> | undefined;
}

const allowanceMs = 1_000;

export class ImportSpace {
  readonly #options: ImportSpaceOptions;
  readonly #allowances = new Map<number, Allowance>();

  constructor(options: ImportSpaceOptions) {
    this.#options = options;
  }

  /** Returns undefined if the broker is down or cannot measure its disk. */
  async of(brokerId: number): Promise<BrokerSpace | undefined> {
    const { localId, image, askPeer } = this.#options;
    try {
      if (brokerId === localId) return await this.#measure();
      return image.broker(brokerId as BrokerId)?.state === 'fenced' ? undefined : await askPeer(brokerId as BrokerId);
    } catch (error) {
      if (isDomainError(error)) return undefined;
      throw error;
    }
  }

  /** Throws DISK_FULL. Dispose of the result once the range is committed. A range without records is always admitted. */
  async reserve({ state }: Pick<Replica, 'state'>, { batches }: Pick<ImportRange, 'batches'>): Promise<Disposable> {
    const bytes = batches.reduce((sum, { records }) => sum + records.length, 0);
    using reserved = new DisposableStack();
    if (bytes === 0) return reserved.move();
    for (const brokerId of state.assignment?.replicas ?? []) reserved.use(await this.#take(brokerId, bytes));
    return reserved.move();
  }

  async #take(brokerId: number, bytes: number): Promise<Disposable> {
    const allowance = this.#allowances.get(brokerId) ?? { bytes: 0, inFlightBytes: 0, untilMs: 0 };
    this.#allowances.set(brokerId, allowance);
    if (allowance.bytes < bytes || allowance.untilMs <= this.#options.clock.monotonicMs()) {
      allowance.renewal ??= this.#renew(brokerId, allowance).finally(() => (allowance.renewal = undefined));
      await allowance.renewal;
    }
    if (allowance.bytes < bytes) {
      const text = `broker ${brokerId} needs the rest of its disk space for other topics`;
      // The command retries this itself, so that it can report the pause.
      throw new DomainError('DISK_FULL', text, { retriable: false });
    }
    allowance.bytes -= bytes;
    allowance.inFlightBytes += bytes;
    return { [Symbol.dispose]: () => (allowance.inFlightBytes -= bytes) };
  }

  /** Every broker may lead an import to the same disk, so each gets an equal share of what is free. */
  async #renew(brokerId: number, allowance: Allowance): Promise<void> {
    const { image, clock } = this.#options;
    const { inFlightBytes } = allowance;
    allowance.bytes = 0;
    const freeBytes = (await this.of(brokerId))?.freeBytes ?? Number.POSITIVE_INFINITY;
    allowance.bytes = freeBytes / image.brokers().length - inFlightBytes;
    allowance.untilMs = clock.monotonicMs() + allowanceMs;
  }

  async #measure(): Promise<BrokerSpace | undefined> {
    const { budgets, partitions, headroomBytes } = this.#options;
    const { disk } = budgets;
    await disk.measure();
    if (headroomBytes === 0 || !Number.isFinite(disk.freeBytes)) return undefined;
    let usedBytes = 0;
    for (const { isImporting, log } of partitions.all()) if (isImporting) usedBytes += log?.sizeBytes ?? 0;
    return { freeBytes: importFreeBytes(disk.freeBytes - headroomBytes, usedBytes), usedBytes };
  }
}
