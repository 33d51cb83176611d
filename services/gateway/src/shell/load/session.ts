/**
 * Runs a load at one gateway. For each segment it checkpoints what it is about to write, writes it as an idempotent
 * producer, and checkpoints the result. A session that finds a pending segment writes the same batches again, and the
 * brokers drop the duplicates. A session is only a cache: it can be lost at any time, and several can run the same
 * load.
 *
 * A write is finished even if its caller has disconnected, so a segment stays pending only after a gateway or broker
 * has failed.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { InitTransactionResponseSchema, ProducerService } from '@fleetmq/gen/client/producer';
import { effectiveTopicConfig, newestSchema, type TopicConfig, type TopicImage } from '@fleetmq/metadata';
import { type Evaluator, evaluateKeys } from '@fleetmq/query';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { readNdjsonRow } from '@fleetmq/record/rows';
import type { SchemaChecker } from '@fleetmq/schema/jobs';
import { chunksOf, concatBytes, DomainError, inSlices, type Steps } from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';
import { batchReader } from '../../domain/load/batches.ts';
import {
  type BatchLayout,
  type Checkpoint,
  noProgress,
  type PendingSegment,
  type Progress,
} from '../../domain/load/checkpoint.ts';
import { csvReader } from '../../domain/load/csv.ts';
import { type CsvHeader, findHeader } from '../../domain/load/csv-header.ts';
import { type Chunk, differentInput, LoadInput } from '../../domain/load/input.ts';
import { type BuiltBatch, buildRounds, planCrc, planRounds, type Round } from '../../domain/load/plan.ts';
import { InputFault } from '../../domain/load/rows.ts';
import { Segment } from '../../domain/load/segment.ts';
import { fixedSettings, type LoadSpec } from '../../domain/load/spec.ts';
import { produceBatchLayout, splitAnswer } from '../../wire/entries.ts';
import { encodeProduceBatch } from '../../wire/load.ts';
import { produceBatch } from '../produce/produce-calls.ts';
import { type CallContext, callAnyBroker } from '../routing/broker-calls.ts';
import { leaderEntriesMax } from '../routing/upstreams.ts';
import { CheckpointStore, type StoreDeps } from './checkpoint-store.ts';
import { addKeys } from './keys.ts';
import { checkValues, encodeValues } from './values.ts';

export interface SessionDeps extends StoreDeps {
  readonly evaluator: Evaluator;
  /** Without one, only the leaders enforce schemas. */
  readonly schemaChecker?: SchemaChecker | undefined;
  readonly settings: GatewayConfig['load'];
}

/** One call's view of the load. */
export interface LoadCall {
  readonly spec: LoadSpec;
  readonly context: CallContext;
}

const batchHeaderBytes = 128;
const conflictsMax = 5;
const encoder = new TextEncoder();

export class LoadSession {
  readonly input: LoadInput;
  /** The checkpoint that was last read or written. Undefined while the load has stored nothing. */
  checkpoint: Checkpoint | undefined;
  readonly #deps: SessionDeps;
  readonly #topic: TopicImage;
  readonly #store: CheckpointStore;
  #hasRead = false;
  #conflicts = 0;

  constructor(deps: SessionDeps, topic: TopicImage, spec: LoadSpec) {
    this.#deps = deps;
    this.#topic = topic;
    this.#store = new CheckpointStore(deps, topic, spec);
    this.input = new LoadInput(deps.checksum);
  }

  async refresh(): Promise<void> {
    this.checkpoint = await this.#store.read();
    this.#hasRead = true;
  }

  /** Reads the progress. Throws if the key expression is invalid, or the load was started with other settings. */
  async query(spec: LoadSpec): Promise<void> {
    if (spec.key !== '') await evaluateKeys(this.#deps.evaluator, spec.key, []);
    await this.refresh();
    this.#checkSettings(spec);
  }

  /**
   * Stores every complete row up to the end of the chunk. At an invalid row, it stores the earlier rows and then throws
   * an InputFault.
   */
  async push(call: LoadCall, chunk: Chunk, isLast: boolean): Promise<void> {
    if (!this.input.add(chunk) || !this.#hasRead) await this.refresh();
    this.#conflicts = 0;
    while (await this.#step(call, isLast)) call.context.signal.throwIfAborted();
  }

  /** Returns the checksum of the settings. */
  #checkSettings(spec: LoadSpec): number {
    const crc = this.#deps.checksum.crc32(encoder.encode(fixedSettings(spec)));
    if (crc === (this.checkpoint?.settingsCrc ?? crc)) return crc;
    const text = 'this load ID was used with a different format, key, csv.delimiter or csv.header_line';
    throw new InputFault('DUPLICATE_REQUEST', text);
  }

  /** Returns false when it needs more input. */
  async #step(call: LoadCall, isLast: boolean): Promise<boolean> {
    const { checkpoint, input } = this;
    this.#checkSettings(call.spec);
    if (!input.skipStored(checkpoint?.stored ?? noProgress, isLast)) return false;
    if (checkpoint?.pending !== undefined) return await this.#replay(call, checkpoint, checkpoint.pending, isLast);
    return input.bytes.length > 0 && (await this.#writeNext(call, isLast));
  }

  async #writeNext(call: LoadCall, isLast: boolean): Promise<boolean> {
    const { upstreams, settings, checksum, schemaChecker } = this.#deps;
    const { spec } = call;
    const { bytes, start } = this.input;
    const csv = spec.format === 'csv' ? (this.checkpoint?.csv ?? findHeader(bytes, isLast, spec.csv)) : undefined;
    if (spec.format === 'csv' && csv === undefined) return false;
    const { partitionCount, maxMessageBytes, enforcesSchema } = this.#currentTopic();
    const schema = this.#schema();
    const layout = {
      partitionCount,
      batchBytes: Math.min(maxMessageBytes - batchHeaderBytes, settings['row-bytes']),
      schemaVersion: schema?.format === 'protobuf' && spec.format !== 'batches' ? schema.version : undefined,
    };
    const segment = await this.#read(spec, csv, bytes, isLast, layout);
    if (enforcesSchema) {
      if (schema === undefined) {
        const text = `topic ${spec.topic} has schema.enforce=true but no schema: set one, or turn the setting off`;
        throw new InputFault('SCHEMA_NOT_FOUND', text);
      }
      if (schemaChecker !== undefined) await checkValues({ schemaChecker, checksum }, schema, segment);
    }
    const end = segment.end(checksum);
    if (segment.records.length === 0 && segment.fault !== undefined) throw segment.fault;
    if (end.position === start) return false;

    const rounds = await inSlices(upstreams.timers, this.#plan(spec, segment, layout));
    const pending = {
      ...layout,
      end,
      planCrc: planCrc(rounds, checksum),
      startedAtMs: Math.floor(upstreams.clock.wallMs()),
    };
    const intent = { ...(this.checkpoint ?? (await this.#firstCheckpoint(call))), csv, pending };
    const built = await inSlices(upstreams.timers, buildRounds(rounds, intent, checksum));
    if (await this.#replace(intent)) await this.#complete(call, intent, end, built);
    return true;
  }

  async #replay(call: LoadCall, checkpoint: Checkpoint, pending: PendingSegment, isLast: boolean): Promise<boolean> {
    const { upstreams, settings, checksum } = this.#deps;
    const { spec } = call;
    const { stored, csv } = checkpoint;
    const lastLine = pending.end.isUnterminated ? pending.end.line : pending.end.line - 1;
    const rows = `${spec.format === 'batches' ? 'batches' : 'lines'} ${stored.line} to ${lastLine}`;
    const isForgotten = upstreams.clock.wallMs() - pending.startedAtMs > settings['replay-ms'];
    if (isForgotten && !spec.allowDuplicates) {
      const text = `the write of ${rows} was interrupted too long ago for brokers to recognize them, and some may be stored`;
      throw new InputFault('UNKNOWN_PRODUCER', `${text}; set allow_duplicates to write them again`);
    }
    if (this.input.end < pending.end.position && !isLast) return false;
    const bytes = this.input.bytes.subarray(0, pending.end.position - stored.position);
    if (checksum.crc32(bytes, stored.crc) !== pending.end.crc) {
      throw differentInput(`${rows}, which may be partly stored, have changed`);
    }
    const segment = await this.#read(spec, csv, bytes, true, pending);
    const rounds = await inSlices(upstreams.timers, this.#plan(spec, segment, pending));
    if (planCrc(rounds, checksum) !== pending.planCrc) {
      throw segment.fault ?? differentInput(`${rows}, which may be partly stored, were read with other options`);
    }
    const built = await inSlices(upstreams.timers, buildRounds(rounds, checkpoint, checksum));
    await this.#complete(call, checkpoint, pending.end, built);
    return true;
  }

  async #read(spec: LoadSpec, csv: CsvHeader | undefined, bytes: Uint8Array, isLast: boolean, layout: BatchLayout) {
    const { upstreams, settings, checksum } = this.#deps;
    const isBatches = spec.format === 'batches';
    const readBatch = () =>
      batchReader({ ...this.#currentTopic(), codecs: nodeCodecs, checksum, wallMs: upstreams.clock.wallMs() });
    const segment = new Segment({
      from: this.checkpoint?.stored ?? noProgress,
      bytes,
      isLast,
      readRow: isBatches ? readBatch() : csv === undefined ? readNdjsonRow : csvReader(csv, spec.csv),
      firstRow: { position: csv?.dataPosition ?? 0, line: csv?.dataLine ?? 1 },
      unit: isBatches ? 'batch' : 'line',
      rowBytesMax: settings['row-bytes'],
      recordBytesMax: layout.batchBytes,
    });
    await inSlices(upstreams.timers, segment.read());
    if (spec.key !== '') await addKeys(this.#deps.evaluator, spec.key, segment);
    const schema = layout.schemaVersion === undefined ? undefined : this.#schema(layout.schemaVersion);
    if (schema?.format === 'protobuf') await encodeValues(this.#deps.evaluator, schema, segment);
    else if (layout.schemaVersion !== undefined) {
      const text = `the protobuf schema of ${spec.topic} was deleted during the load; set it again to resume`;
      throw new InputFault('SCHEMA_NOT_FOUND', text);
    }
    return segment;
  }

  /** Returns this version, or the newest if the topic does not have it. */
  #schema(version?: number): ReturnType<typeof newestSchema> {
    const topic = this.#deps.upstreams.image.topicByName(this.#topic.name);
    const schemas = topic?.schemas?.filter((each) => each.version === version) ?? [];
    return newestSchema(topic && schemas.length > 0 ? { ...topic, schemas } : topic);
  }

  #plan({ loadId, partition }: LoadSpec, { records }: Segment, layout: BatchLayout): Steps<Round[]> {
    const seed = this.#deps.checksum.crc32(encoder.encode(loadId));
    return planRounds(records, layout, { firstIndex: this.checkpoint?.stored.records ?? 0, seed, partition });
  }

  async #firstCheckpoint({ spec, context }: LoadCall): Promise<Checkpoint> {
    const { initTransaction } = ProducerService.method;
    const response = await callAnyBroker(this.#deps.upstreams, initTransaction, new Uint8Array(0), context);
    const { producerId } = fromBinary(InitTransactionResponseSchema, response);
    return { settingsCrc: this.#checkSettings(spec), producerId: String(producerId), epoch: 0, stored: noProgress };
  }

  /** Writes the rounds in order, so a fenced batch is one that is already stored (see `domain/load/plan.ts`). */
  async #complete({ spec, context }: LoadCall, intent: Checkpoint, end: Progress, rounds: readonly BuiltBatch[][]) {
    const { upstreams, ownCall } = this.#deps;
    const asCaller = { ...ownCall, header: (name: string) => context.header(name), values: context.values };
    for (const round of rounds) {
      for (const part of chunksOf(round, leaderEntriesMax)) {
        const response = await produceBatch(upstreams, encodeProduceBatch(spec, part), asCaller, leaderEntriesMax);
        for (const { code, message } of splitAnswer(concatBytes(response), produceBatchLayout).results) {
          if (code === 'SCHEMA_VIOLATION') throw refusedSegment(intent.stored, message);
          if (code !== 'OK' && code !== 'PRODUCER_FENCED') throw new DomainError(code, message);
        }
      }
    }
    const done = { ...intent, epoch: intent.epoch + rounds.length, stored: end, pending: undefined };
    if (await this.#replace(done)) this.input.moveTo(end);
  }

  /** Returns false, after reading the new checkpoint, if another loader replaced it first. */
  async #replace(checkpoint: Checkpoint): Promise<boolean> {
    if (await this.#store.replace(checkpoint)) {
      this.checkpoint = checkpoint;
      return true;
    }
    if (++this.#conflicts > conflictsMax) throw new DomainError('STALE_EPOCH', 'another loader is using this load ID');
    await this.refresh();
    return false;
  }

  #currentTopic(): TopicConfig & Pick<TopicImage, 'partitionCount'> {
    const { image } = this.#deps.upstreams;
    const topic = image.topicByName(this.#topic.name);
    if (topic?.topicId !== this.#topic.topicId) {
      throw new DomainError('TOPIC_NOT_FOUND', `topic ${this.#topic.name} was deleted during the load`);
    }
    // None of the settings that a load needs depends on the replication factor.
    return { ...effectiveTopicConfig(topic, image.cluster, 1), partitionCount: topic.partitionCount };
  }
}

/** The rows had passed the gateway's check, so the schema or its enforcement has changed since. */
function refusedSegment({ line }: Progress, message: string): InputFault {
  const cause = `the schema or schema.enforce changed while the rows from line ${line} were being written, and some may be stored`;
  return new InputFault('SCHEMA_VIOLATION', `${cause}; turn schema.enforce off to resume past them: ${message}`);
}
