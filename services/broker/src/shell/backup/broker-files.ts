/**
 * Keeps copies of small files on the disks of all brokers in service (those not fenced), without involving the
 * controllers. Two kinds of files cannot be kept in the store. The plans of restores cannot, because the store may be
 * full or read-only. The notes cannot, because they are the evidence against which the store is checked.
 */
import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { type PlannedTopic, RestorePlanSchema, RestoreRecordSchema } from '@fleetmq/gen/broker/archive';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import {
  apiVersion,
  type BrokerId,
  type Checksum,
  concatBytes,
  type Disk,
  DomainError,
  isDomainError,
  type Logger,
  Semaphore,
} from '@fleetmq/shared';
import { planMinMs, timeOfRestore } from '../../domain/backup/names.ts';
import type { SetAside } from '../../domain/erasure-status/disk-holders.ts';
import { borrowedOffsets } from '../../domain/tiering/borrowing.ts';
import { openEnvelope, sealEnvelope } from '../../wire/backup/envelope.ts';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import { withAllSkips } from './restoring/record-merge.ts';

export interface BrokerFilesOptions {
  readonly localId: number;
  /** The data directory. */
  readonly disk: Disk;
  readonly brokers: BrokerCalls;
  readonly checksum: Checksum;
  readonly logger: Logger;
  readonly retentionMs: number;
}

const directory = 'backup';
const partBytes = 4 * 1024 * 1024;
const callTimeoutMs = 5_000;
const plansMax = 1_000;
/** How often expired plans are deleted. */
export const planExpiryMs = 3_600_000;

export class BrokerFiles {
  readonly #options: BrokerFilesOptions;
  readonly #writes = new Semaphore(1);

  constructor(options: BrokerFilesOptions) {
    this.#options = options;
  }

  /**
   * Stores the file on this broker, and then has the other brokers in service copy it. It rejects only if the local
   * write fails. Returns whether every broker that was in service at the time of the call has a copy.
   */
  async write<Schema extends DescMessage>(
    schema: Schema,
    name: string,
    message: MessageInitShape<Schema>,
  ): Promise<boolean> {
    const { brokers, localId, logger } = this.#options;
    const peers = this.#peers();
    await this.writeLocal(schema, name, message);
    const request = { version: apiVersion, brokerId: localId, name };
    const copies = peers.map(async (brokerId) => {
      try {
        await brokers.call(brokerId, BackupPeerService.method.copyBackupFile, request, callTimeoutMs);
        return true;
      } catch (error) {
        if (!isDomainError(error)) throw error;
        logger.warn({ brokerId, name, reason: error.message }, "a broker could not copy one of the backup's files");
        return false;
      }
    });
    return !(await Promise.all(copies)).includes(false);
  }

  writeLocal<Schema extends DescMessage>(
    schema: Schema,
    name: string,
    message: MessageInitShape<Schema>,
  ): Promise<void> {
    return this.#save(name, sealEnvelope(schema, message, this.#options.checksum));
  }

  async readLocal<Schema extends DescMessage>(schema: Schema, name: string): Promise<MessageShape<Schema> | undefined> {
    return this.#open(schema, name, await this.#options.disk.readFile(pathOf(name)))[0];
  }

  /**
   * Returns the intact copies that the brokers in service have. It rejects if any of those brokers does not respond.
   */
  async readAll<Schema extends DescMessage>(schema: Schema, name: string): Promise<MessageShape<Schema>[]> {
    const local = this.#options.disk.readFile(pathOf(name));
    const copies = await Promise.all([local, ...this.#peers().map((brokerId) => this.#fetch(brokerId, name))]);
    return copies.flatMap((bytes) => this.#open(schema, name, bytes));
  }

  /** Reads a file whose content never changes. If only other brokers have the file, this broker stores a copy. */
  async read<Schema extends DescMessage>(schema: Schema, name: string): Promise<MessageShape<Schema> | undefined> {
    const local = await this.readLocal(schema, name);
    if (local !== undefined) return local;
    const [remote] = await this.readAll(schema, name);
    if (remote !== undefined) await this.writeLocal(schema, name, remote);
    return remote;
  }

  async readPart(name: string, firstByte: number): Promise<{ part: Uint8Array; size: number }> {
    const bytes = (await this.#options.disk.readFile(pathOf(name))) ?? new Uint8Array();
    return { part: bytes.subarray(firstByte, firstByte + partBytes), size: bytes.length };
  }

  async copyFrom(brokerId: BrokerId, name: string): Promise<void> {
    await this.#save(name, await this.#fetch(brokerId, name));
  }

  /** Deletes the plans that have expired, because one of an earlier release can hold the errors, saved values and results of jobs. */
  async expirePlans(nowMs: number): Promise<void> {
    await this.#writes.run(() => this.#prune(this.#options.disk, nowMs));
  }

  /** Returns the plans that have more of this queue's state than its cursors, or cannot be read. */
  async plansWithStateOf(queue: string): Promise<SetAside[]> {
    const { disk, retentionMs } = this.#options;
    const found: SetAside[] = [];
    for (const name of await disk.list(directory)) {
      const plannedMs = name.endsWith('.plan') ? timeOfRestore(restoreIdOf(name)) : undefined;
      if (plannedMs === undefined) continue;
      const plan = await this.readLocal(RestorePlanSchema, name);
      const hasState = ({ queueState }: PlannedTopic, index: number): boolean => {
        const { name, sourceName } = plan?.summary?.topics[index] ?? {};
        return queueState.length > 1 && (name === queue || sourceName === queue);
      };
      const expiresMs = plannedMs + Math.max(retentionMs, planMinMs) + planExpiryMs;
      if (plan?.topics.some(hasState) ?? true) found.push({ path: pathOf(name), expiresMs });
    }
    return found;
  }

  #peers(): BrokerId[] {
    const { brokers, localId } = this.#options;
    return brokers.image
      .brokers()
      .flatMap(({ brokerId, state }) => (state === 'fenced' || brokerId === localId ? [] : brokerId));
  }

  async #fetch(brokerId: BrokerId, name: string): Promise<Uint8Array> {
    const { brokers } = this.#options;
    const parts: Uint8Array[] = [];
    for (let firstByte = 0, size = 1; firstByte < size; firstByte += partBytes) {
      const request = { version: apiVersion, name, firstByte };
      const response = await brokers.call(brokerId, BackupPeerService.method.readBackupFile, request, callTimeoutMs);
      parts.push(response.part);
      size = response.size;
    }
    return concatBytes(parts);
  }

  #open<Schema extends DescMessage>(
    schema: Schema,
    name: string,
    bytes: Uint8Array | undefined,
  ): MessageShape<Schema>[] {
    try {
      return bytes?.length ? [openEnvelope(schema, pathOf(name), bytes, this.#options.checksum)] : [];
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#options.logger.warn({ reason: error.message }, "ignoring a corrupt copy of one of the backup's files");
      return [];
    }
  }

  /** Writes one file at a time, because two concurrent writes of the same file would use the same temporary file. */
  #save(name: string, bytes: Uint8Array): Promise<void> {
    const { disk } = this.#options;
    return this.#writes.run(async () => {
      await disk.makeFolder(directory);
      if (name.endsWith('.plan')) await this.#prune(disk, timeOfRestore(restoreIdOf(name)) ?? 0);
      const merged = name.endsWith('.record') ? await this.#mergeRecord(name, bytes) : bytes;
      await disk.writeFileAtomic(pathOf(name), merged);
    });
  }

  /** Adds the skipped offsets from this broker's copy of a restore's record to the copy that is about to replace it. */
  async #mergeRecord(name: string, bytes: Uint8Array): Promise<Uint8Array> {
    const [incoming] = this.#open(RestoreRecordSchema, name, bytes);
    const local = await this.readLocal(RestoreRecordSchema, name);
    if (incoming === undefined || local === undefined) return bytes;
    return sealEnvelope(RestoreRecordSchema, withAllSkips(incoming, [local]), this.#options.checksum);
  }

  /** Deletes the files of old restores, except those whose topics are still being restored or still borrow objects. */
  async #prune(disk: Disk, nowMs: number): Promise<void> {
    const { brokers, retentionMs, logger } = this.#options;
    const unfinished = new Set([
      ...brokers.image.topics().map(({ restoreId }) => restoreId),
      ...borrowedOffsets(brokers.image).keys(),
    ]);
    const restores = [...Map.groupBy(await disk.list(directory), restoreIdOf)].filter(
      ([restoreId]) => timeOfRestore(restoreId) !== undefined && !unfinished.has(restoreId),
    );
    for (const [index, [restoreId, names]] of restores.entries()) {
      const isExpired = (timeOfRestore(restoreId) ?? 0) < nowMs - Math.max(retentionMs, planMinMs);
      if (!isExpired && restores.length - index < plansMax) return;
      if (!isExpired) logger.warn({ restoreId, plansMax }, 'too many restores were planned; deleting the oldest plan');
      for (const name of names) await disk.remove(`${directory}/${name}`);
    }
  }
}

function restoreIdOf(name: string): string {
  return name.split('.')[0] ?? '';
}

function pathOf(name: string): string {
  if (/^\w[\w.-]{0,63}$/.test(name)) return `${directory}/${name}`;
  throw new DomainError('INVALID_REQUEST', `${JSON.stringify(name.slice(0, 70))} is not a valid file name`);
}
