/**
 * Stores the plan of each restore and the record of its finished steps. They are written to this broker's disk and
 * copied to the other brokers in service. A failed copy is only logged, so a later coordinator may find an outdated
 * record. Release 0.3.0 put them in the cluster's own backup store, where they are still found.
 */
import { create, type DescMessage, type MessageShape } from '@bufbuild/protobuf';
import {
  type RestorePlan,
  RestorePlanSchema,
  type RestoreRecord,
  RestoreRecordSchema,
} from '@fleetmq/gen/broker/archive';
import { DomainError } from '@fleetmq/shared';
import { timeOfRestore } from '../../../domain/backup/names.ts';
import { openEnvelope } from '../../../wire/backup/envelope.ts';
import type { Archive } from '../../store/archive.ts';
import type { BrokerFiles } from '../broker-files.ts';
import { withAllSkips } from './record-merge.ts';

export class RestorePlans {
  readonly #files: BrokerFiles;
  readonly #own: () => Archive | undefined;

  constructor(files: BrokerFiles, own: () => Archive | undefined) {
    this.#files = files;
    this.#own = own;
  }

  async savePlan(plan: RestorePlan): Promise<void> {
    await this.#files.write(RestorePlanSchema, `${plan.summary?.restoreId}.plan`, plan);
  }

  async saveRecord(restoreId: string, record: RestoreRecord): Promise<void> {
    await this.#files.write(RestoreRecordSchema, `${restoreId}.record`, record);
  }

  /** Rejects with BACKUP_NOT_FOUND if neither a broker in service nor the store has the plan. */
  async readPlan(restoreId: string, signal: AbortSignal): Promise<{ plan: RestorePlan; isInStore: boolean }> {
    if (timeOfRestore(restoreId) !== undefined) {
      const onDisk = await this.#files.read(RestorePlanSchema, `${restoreId}.plan`);
      const plan = onDisk ?? (await this.#readStored(RestorePlanSchema, `${restoreId}.plan`, signal));
      if (plan !== undefined) return { plan, isInStore: onDisk === undefined };
    }
    const text = `no broker in service has a plan for restore ${JSON.stringify(restoreId.slice(0, 40))}`;
    throw new DomainError('BACKUP_NOT_FOUND', text);
  }

  /**
   * Returns the plan, and the newest record on any broker in service. That record is outdated if, for example, only a
   * broker that is now down stored the last revision. Rejects like `readPlan`.
   */
  async read(restoreId: string, signal: AbortSignal): Promise<{ plan: RestorePlan; record: RestoreRecord }> {
    const { plan, isInStore } = await this.readPlan(restoreId, signal);
    const name = `${restoreId}.record`;
    const copies = await this.#files.readAll(RestoreRecordSchema, name);
    let [record] = copies.toSorted((a, b) => b.revision - a.revision);
    if (isInStore) record ??= await this.#readStored(RestoreRecordSchema, name, signal);
    return { plan, record: withAllSkips(record ?? create(RestoreRecordSchema), copies) };
  }

  async #readStored<Schema extends DescMessage>(
    schema: Schema,
    name: string,
    signal: AbortSignal,
  ): Promise<MessageShape<Schema> | undefined> {
    const own = this.#own();
    if (own === undefined) return undefined;
    const key = own.keyOf('restores', name);
    const bytes = await own.store.get(key, signal);
    return bytes && openEnvelope(schema, key, bytes, own.checksum);
  }
}
