/** Turns what a request carries into a valid batch, by the settings of its topic. Whatever is refused here has not been written. */
import type { TopicConfig } from '@fleetmq/metadata';
import {
  type BatchLimits,
  manyHeadersMax,
  transcodingLimitsOf,
  type ValidatedBatch,
  validateProduced,
} from '@fleetmq/record';
import { type Checksum, DomainError } from '@fleetmq/shared';
import type { WallReading } from '../../domain/bounded-wall.ts';
import {
  assertPartOfTransaction,
  assertTimestamp,
  buildLooseBatch,
  isFromSlowClock,
  type UncheckedBatch,
} from '../../domain/produce.ts';
import type { RecordTimes } from '../../domain/record-times.ts';
import type { ProduceParams } from '../../wire/produce.ts';
import type { AppendRequest } from './append-command.ts';
import type { Write } from './write.ts';

/** A prebuilt batch, or the request whose unbatched records make one. */
export type Content = Uint8Array | ProduceParams;

interface BatchChecksOptions {
  readonly checksum: Checksum;
  readonly batchLimits: BatchLimits;
}

export class BatchChecks {
  readonly #options: BatchChecksOptions;
  readonly #recordTimes: RecordTimes;
  /** The limits of the previous batch, which are usually those of the next. */
  #limits: BatchLimits;

  constructor(options: BatchChecksOptions, recordTimes: RecordTimes) {
    this.#options = options;
    this.#recordTimes = recordTimes;
    this.#limits = options.batchLimits;
  }

  validate(content: Content, config: TopicConfig, write: Write, now: WallReading): ValidatedBatch {
    const { ask, hasDefaultTimes } = write;
    const { bytes, header } = batchOf(content, config, now.latestMs);
    const batch = validateProduced(bytes, this.#limitsFor(config, ask), this.#options.checksum, header);
    if (batch.continuedEpochs !== 0 && !ask.isTranscoded) {
      throw new DomainError('INVALID_REQUEST', "continued_epochs is reserved for a gateway's Kafka clients");
    }
    assertPartOfTransaction(ask.transactionalId ?? '', batch.attributes);
    const isTooOld = hasDefaultTimes && isFromSlowClock(batch.maxTimestampMs, now);
    if (config.usesAppendTime || isTooOld) return { ...batch, usesAppendTime: true };
    if (ask.isOwn !== true) this.#recordTimes.onBatch(batch.maxTimestampMs, now, now.monotonicMs);
    try {
      assertTimestamp(batch.maxTimestampMs, now, config);
    } catch (error) {
      this.#recordTimes.onRefused(batch.maxTimestampMs, now, now.monotonicMs);
      throw error;
    }
    return batch;
  }

  #limitsFor(config: TopicConfig, ask: AppendRequest): BatchLimits {
    const batchBytesMax = ask.isTranscoded ? transcodingLimitsOf(config).inflatedBytesMax : config.maxMessageBytes;
    const allowsTransactionalKey = Boolean(ask.transactionalId);
    const headersMax = config.mayHaveLargeRecords ? manyHeadersMax : this.#options.batchLimits.headersMax;
    const last = this.#limits;
    const isSame =
      last.batchBytesMax === batchBytesMax &&
      last.headersMax === headersMax &&
      last.allowsTransactionalKey === allowsTransactionalKey;
    if (!isSame) this.#limits = { ...last, batchBytesMax, headersMax, allowsTransactionalKey };
    return this.#limits;
  }
}

function batchOf(content: Content, { maxMessageBytes }: TopicConfig, nowMs: number): UncheckedBatch {
  if (content instanceof Uint8Array) return { bytes: content };
  const { bytes } = content.records;
  if (bytes <= maxMessageBytes) return buildLooseBatch(content.request, content.records, content, nowMs);
  throw new DomainError('RECORD_TOO_LARGE', `records of ${bytes} bytes exceed max.message.bytes (${maxMessageBytes})`);
}
