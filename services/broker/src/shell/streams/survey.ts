/**
 * SurveyStreams: a leader reads each stream topic once, and later only what is new. Nothing stores which topics a queue has named before,
 * so a partition also counts as a stream's if its first record is a chunk. Of any other partition, it reads only the start.
 */
import { DamagedRangeError, openFrame } from '@fleetmq/log';
import { isInternalTopic, type MetadataImage } from '@fleetmq/metadata';
import { eachRecordOf, erasureAt, FrameCursor } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { Clock, Timers } from '@fleetmq/shared';
import { inSlices, nextSlice, StepMeter } from '@fleetmq/shared';
import { StreamSurvey } from '../../domain/streams/stream-survey.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { scanLog } from '../store/runs.ts';
import { namedStreamTopics } from './stream-topics.ts';

interface SurveyContext {
  readonly partitions: Partitions;
  readonly image: MetadataImage;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** See SurveyStreamsRequest. */
interface SurveyQuery {
  readonly queue: string;
  readonly topic: string;
  readonly addedByMs: number;
}

interface SurveyResult {
  readonly partitions: { topic: string; partition: number; hasOutput: boolean; strayJob: string }[];
  isComplete: boolean;
}

type Leadership = NonNullable<Replica['state']['leader']>;

/** A call responds after about this long. */
const callMs = 1_000;
const firstReadBytes = 4_096;
/** An imprecise survey starts again after this time, because the erased records may have left the log by then. */
const impreciseMs = 3_600_000;

/** A leader never truncates its log, so a survey stays true for as long as the leadership lasts. */
const surveys = new WeakMap<Leadership, PartitionSurvey>();

export async function surveyStreams(context: SurveyContext, query: SurveyQuery): Promise<SurveyResult> {
  const { image, clock } = context;
  const untilMs = clock.monotonicMs() + callMs;
  const named = namedStreamTopics(image);
  const result: SurveyResult = { partitions: [], isComplete: true };
  for (const replica of [...context.partitions.all()]) {
    const { topic, partition, config } = replica;
    const { leader } = replica.state;
    if (leader === undefined || config.isQueue || isInternalTopic(topic)) continue;
    if (query.queue === '' && topic !== query.topic) continue;
    const each = surveys.getOrInsertComputed(leader, () => new PartitionSurvey(context, replica));
    const isNamed = named.has(topic) || (query.queue !== '' && topic === query.topic);
    if (!(await each.advance(isNamed, untilMs))) result.isComplete = false;
    const hasOutput = each.survey.hasOutputOf(query.queue);
    if (!hasOutput && topic !== query.topic) continue;
    const strayJob = each.survey.findStray(query.queue, query.addedByMs, replica.openLog().startOffset) ?? '';
    result.partitions.push({ topic, partition, hasOutput, strayJob });
  }
  return result;
}

class PartitionSurvey {
  survey: StreamSurvey = new StreamSurvey();
  readonly #context: SurveyContext;
  readonly #replica: Replica;
  #restartMs: number | undefined;
  #reading: Promise<void> | undefined;

  constructor(context: SurveyContext, replica: Replica) {
    this.#context = context;
    this.#replica = replica;
  }

  /** Returns whether it has read all that is needed. Concurrent calls share their reads. */
  async advance(isNamed: boolean, untilMs: number): Promise<boolean> {
    const { clock } = this.#context;
    const { startOffset, endOffset } = this.#replica.openLog();
    if (this.#reading === undefined && clock.monotonicMs() > (this.#restartMs ?? Number.POSITIVE_INFINITY)) {
      this.survey = new StreamSurvey();
      this.#restartMs = undefined;
    }
    const { survey } = this;
    while (Math.max(survey.readTo, startOffset) < endOffset && (isNamed || survey.beginsWithChunk !== false)) {
      if (clock.monotonicMs() >= untilMs) return false;
      this.#reading ??= this.#readPiece(endOffset).finally(() => {
        this.#reading = undefined;
      });
      await this.#reading;
    }
    if (survey.isImprecise) this.#restartMs ??= clock.monotonicMs() + impreciseMs;
    return true;
  }

  /** Nobody can read a corrupt batch, and a search reports it. */
  async #readPiece(endOffset: number): Promise<void> {
    const { survey } = this;
    const source = { replica: this.#replica, log: this.#replica.openLog() };
    const pieceBytes = survey.beginsWithChunk === undefined ? firstReadBytes : undefined;
    survey.readTo = Math.max(survey.readTo, source.log.startOffset);
    try {
      for await (const frames of scanLog(source, survey.readTo, endOffset, pieceBytes)) return await this.#add(frames);
    } catch (error) {
      if (!(error instanceof DamagedRangeError)) throw error;
      survey.readTo = error.resumeOffset;
    }
  }

  async #add(frames: Uint8Array): Promise<void> {
    const { survey } = this;
    const { timers } = this.#context;
    const meter = new StepMeter();
    for (const cursor = new FrameCursor(frames); cursor.next() === 'frame';) {
      const marker = erasureAt(cursor);
      if (marker !== undefined) survey.addMarker(marker);
      const batch = cursor.trailer.recordCount > 0 ? await openFrame(cursor, nodeCodecs) : undefined;
      if (batch !== undefined)
        await inSlices(
          timers,
          eachRecordOf(batch, (record) => survey.addRecord(record)),
        );
      survey.readTo = cursor.trailer.endOffset;
      if (meter.add(cursor.end - cursor.start)) await nextSlice(timers);
    }
  }
}
