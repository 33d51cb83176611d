/**
 * Appends the records that reached the source after its import had finished, at new offsets and exactly once.
 *
 * The metadata has each partition's position in the source, but cannot change atomically with a log. So the leader first notes
 * there from where its log may have more (`pendingFrom`), then appends batches that carry their own position, and stores the
 * new position once they are committed. After a failure in between, any leader finds the position in that part of the log.
 *
 * A transaction would be simpler, but Kafka's consumers read aborted records by default, and would see duplicates.
 */
import { nextValidFrame, readBatchHeader } from '@fleetmq/record';
import { DomainError, formatTopicPartition } from '@fleetmq/shared';
import {
  checkImportRange,
  formatLateKey,
  type ImportRange,
  movedRange,
  parseLateKey,
  requireOpenedTopic,
} from '../../domain/import.ts';
import { ImportLogs, type ImportLogsOptions, type ImportTarget, type LedLog } from './import-logs.ts';
import type { ImportSpace } from './import-space.ts';
import type { ImportedTopics } from './imported-topics.ts';

export interface LateAppendsOptions extends ImportLogsOptions {
  readonly topics: Pick<ImportedTopics, 'catchUp' | 'advance'>;
  readonly importSpace: Pick<ImportSpace, 'reserve'>;
}

export class LateAppends {
  readonly #options: LateAppendsOptions;
  readonly #logs: ImportLogs;
  /** The partitions that have a call in progress. */
  readonly #busy = new Set<string>();

  constructor(options: LateAppendsOptions) {
    this.#options = options;
    this.#logs = new ImportLogs(options, requireOpenedTopic);
  }

  /** Returns the source's first offset that has not been copied. */
  async position(target: ImportTarget): Promise<number> {
    using _turn = this.#takeTurn(target);
    return await this.#recover(target, this.#logs.lead(target));
  }

  /** It continues if the caller disconnects, so that only a server's failure leaves a position pending. */
  async append(target: ImportTarget, range: ImportRange): Promise<void> {
    const { topics, importSpace } = this.#options;
    checkImportRange(range);
    if (range.compareOnly) throw new DomainError('INVALID_REQUEST', 'late records cannot be compared');
    using _turn = this.#takeTurn(target);
    const led = this.#logs.lead(target);
    const { replica } = led;
    const { leaderEpoch } = led.leader;
    if (replica.config.enforcesSchema)
      throw new DomainError(
        'INVALID_REQUEST',
        `late records are not checked against a schema, so ${replica.topic} needs schema.enforce=false`,
      );
    const checked = await this.#logs.check(replica, range, (endOffset) => formatLateKey(target.importId, endOffset));
    const offset = await this.#recover(target, led);
    if (range.fromOffset !== offset)
      throw new DomainError(
        'OFFSET_CONFLICT',
        `${replica.name} has the source's records up to offset ${offset}, not ${range.fromOffset}`,
      );

    if (checked.length > 0) {
      using _space = await importSpace.reserve(replica, range);
      const pendingFrom = this.#stillLed(target, leaderEpoch).leader.highWatermark;
      await topics.advance(replica, { offset, pendingFrom });
      const moved = movedRange(range, replica.openLog().endOffset);
      this.#logs.write(this.#stillLed(target, leaderEpoch), moved, checked);
      await this.#logs.untilCommitted(led, moved.toOffset);
    }
    await topics.advance(replica, { offset: range.toOffset });
  }

  async #recover(target: ImportTarget, led: LedLog): Promise<number> {
    const { topics, checksum } = this.#options;
    const { replica } = led;
    const { leaderEpoch } = led.leader;
    await topics.catchUp();
    this.#stillLed(target, leaderEpoch);
    let { offset, pendingFrom } = replica.importPosition;
    if (pendingFrom === undefined) return offset;

    const { endOffset } = replica.openLog();
    await this.#logs.untilCommitted(led, endOffset);
    for (let from = Math.max(pendingFrom, replica.startOffset); from < endOffset;) {
      const cursor = await this.#logs.read(replica, from);
      this.#stillLed(target, leaderEpoch);
      while (nextValidFrame(cursor, checksum)) {
        const { idempotencyKey } = readBatchHeader(cursor.bytes, cursor.batchStart, cursor.end);
        offset = Math.max(offset, parseLateKey(target.importId, idempotencyKey) ?? 0);
        from = cursor.trailer.endOffset;
      }
    }
    // It stays pending, because a later leader may have batches of the failed append that this one lacks.
    await topics.advance(replica, { offset, pendingFrom: endOffset });
    return offset;
  }

  /** Throws NOT_AVAILABLE if another leader may have appended in the meantime. */
  #stillLed(target: ImportTarget, leaderEpoch: number): LedLog {
    const led = this.#logs.lead(target);
    if (led.leader.leaderEpoch === leaderEpoch) return led;
    throw new DomainError('NOT_AVAILABLE', `the leader of ${led.replica.name} has changed`, { retryAfterMs: 50 });
  }

  #takeTurn({ topic, partition }: ImportTarget): Disposable {
    const name = formatTopicPartition(topic, partition);
    if (this.#busy.has(name))
      throw new DomainError('NOT_AVAILABLE', `another call is appending late records to ${name}`, { retryAfterMs: 50 });
    this.#busy.add(name);
    return { [Symbol.dispose]: () => void this.#busy.delete(name) };
  }
}
