/**
 * One upstream of a ProduceStream, which is a ProduceStream to one leader. Requests are sent with the gateway's own
 * correlation IDs and responses are matched by them, so the caller can use any IDs. Everything else passes through as
 * bytes. The ID is simply appended, because protobuf uses the last value of a field.
 */
import { ProducerService } from '@fleetmq/gen/client/producer';
import { DomainError, fieldTag, isDomainError, WireWriter, wireVarint } from '@fleetmq/shared';
import type { LaneTransport, RawBidiCall } from '@fleetmq/shared/runtime';
import type { Leader } from '../domain/locate.ts';
import type { PipelinedRequest, ProducePipeline } from '../domain/produce-pipeline.ts';
import { readProduceNumber } from '../wire/produce.ts';

export interface ProduceUpstreamOptions {
  readonly headers: Record<string, string>;
  /** A leader has answered this attempt of the pipeline's request, under the caller's correlation id. */
  readonly onAnswer: (underWay: UnderWay, answer: Uint8Array) => void;
  /** There is room again. */
  readonly onRoom: () => void;
  /** The stream has ended; what was under way has no answer. */
  readonly onEnd: (error: DomainError) => void;
}

const requestNumberField = 9;
const answerNumberField = 7;

export interface UnderWay {
  readonly pipeline: ProducePipeline;
  readonly request: PipelinedRequest;
  readonly attempt: number;
}

export class ProduceUpstream {
  readonly leader: Leader;
  readonly #call: RawBidiCall;
  readonly #options: ProduceUpstreamOptions;
  readonly #underWay = new Map<number, UnderWay>();
  #next = 1;
  #isFull = false;
  #isOver = false;

  constructor(leader: Leader, transport: LaneTransport, options: ProduceUpstreamOptions) {
    this.leader = leader;
    this.#options = options;
    this.#call = transport.rawBidi(ProducerService.method.produceStream, { headers: options.headers });
    void this.#readAnswers();
  }

  /** Whether `send` takes a request now. */
  get hasRoom(): boolean {
    return !this.#isFull && !this.#isOver;
  }

  /** False: the stream is over, and `onEnd` has been or will be told. */
  send(pipeline: ProducePipeline, request: PipelinedRequest): void {
    const number = this.#next++;
    this.#underWay.set(number, { pipeline, request, attempt: request.attempt });
    try {
      const hasRoom = this.#call.send([request.head.request, numberField(requestNumberField, BigInt(number))]);
      if (!hasRoom) void this.#awaitRoom();
    } catch (error) {
      // The call is over: its end is reported by the reading side, with the reason.
      if (!isDomainError(error)) throw error;
    }
  }

  close(): void {
    this.#isOver = true;
    this.#underWay.clear();
    this.#call.close();
  }

  async #awaitRoom(): Promise<void> {
    this.#isFull = true;
    try {
      await this.#call.drained();
      this.#isFull = false;
      this.#options.onRoom();
    } catch (error) {
      // As in `send`.
      if (!isDomainError(error)) throw error;
    }
  }

  /** Never rejects but for bugs. */
  async #readAnswers(): Promise<void> {
    let reason: DomainError;
    try {
      for await (const answer of this.#call.responses) this.#take(answer);
      reason = new DomainError('SHUTTING_DOWN', 'the broker ended the stream');
    } catch (error) {
      if (!isDomainError(error)) throw error;
      reason = error;
    }
    if (this.#isOver) return;
    this.close();
    this.#options.onEnd(reason);
  }

  #take(answer: Uint8Array): void {
    const number = Number(readProduceNumber(answer));
    const underWay = this.#underWay.get(number);
    if (underWay === undefined) return;
    this.#underWay.delete(number);
    const original = numberField(answerNumberField, underWay.request.head.correlationId);
    const whole = new Uint8Array(answer.length + original.length);
    whole.set(answer);
    whole.set(original, answer.length);
    this.#options.onAnswer(underWay, whole);
  }
}

/** A varint field, written even when it is 0: it has to win over an earlier one. */
function numberField(field: number, value: bigint): Uint8Array {
  return new WireWriter(16).varint(fieldTag(field, wireVarint)).varint64(value).finish();
}
