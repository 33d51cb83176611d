/**
 * A ProduceStream from the gateway to one leader. Requests and responses pass through as bytes, and are matched by their
 * correlation IDs. A caller can use any IDs, so one that is already in flight is replaced. The replacement is simply
 * appended, because protobuf uses the last value of a field.
 */

import { ProducerService } from '@fleetmq/gen/client/producer';
import { ProduceRequestField, ProduceResponseField } from '@fleetmq/gen/fields';
import type { LaneTransport, RawBidiCall } from '@fleetmq/rpc';
import {
  BusyMap,
  DomainError,
  fieldTag,
  isDomainError,
  type ProduceResult,
  produceRequests,
  produceResponses,
  WireWriter,
  wireVarint,
} from '@fleetmq/shared';
import type { Leader } from '../../domain/locate.ts';
import type { ProduceHead } from '../../domain/produce-pipeline.ts';

export interface ProduceUpstreamOptions<Ticket> {
  readonly headers: Record<string, string>;
  /** Receives the response to the request that was sent with this ticket, with the caller's correlation ID restored. */
  readonly onAnswer: (ticket: Ticket, answer: Uint8Array, result: Pick<ProduceResult, 'code' | 'message'>) => void;
  /** Called when the stream can accept requests again. */
  readonly onRoom: () => void;
  /** Called when the stream has ended. The requests that were in flight get no response. */
  readonly onEnd: (error: DomainError) => void;
}

export class ProduceUpstream<Ticket> {
  readonly leader: Leader;
  readonly #call: RawBidiCall;
  readonly #options: ProduceUpstreamOptions<Ticket>;
  readonly #underWay = new BusyMap<bigint, { readonly correlationId: bigint; readonly ticket: Ticket }>();
  #next = 1n;
  #isFull = false;
  #isOver = false;

  constructor(leader: Leader, transport: LaneTransport, options: ProduceUpstreamOptions<Ticket>) {
    this.leader = leader;
    this.#options = options;
    this.#call = transport.rawBidi(ProducerService.method.produceStream, { headers: options.headers });
    void this.#readAnswers();
  }

  /** Whether `send` can accept a request now. */
  get hasRoom(): boolean {
    return !this.#isFull && !this.#isOver;
  }

  /** The number of requests without a response. */
  get inFlight(): number {
    return this.#underWay.size;
  }

  /** `overrides` are fields to append to the request. If the stream has ended, `onEnd` has been or will be called. */
  send({ request, summary, correlationId }: ProduceHead, ticket: Ticket, ...overrides: Uint8Array[]): void {
    let number = correlationId;
    while (this.#underWay.has(number)) number = this.#next++;
    this.#underWay.set(number, { correlationId, ticket });
    if (number !== correlationId) overrides.push(numberField(ProduceRequestField.correlationId, number));
    try {
      const pieces = [request, ...overrides];
      const isUnchanged = summary !== undefined && overrides.length === 0;
      const hasRoom = this.#call.send(isUnchanged ? produceRequests.attach(summary, pieces) : pieces);
      if (!hasRoom) void this.#awaitRoom();
    } catch (error) {
      // The call has ended, and `#readAnswers` reports the reason.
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
      // The call has ended, and `#readAnswers` reports the reason.
      if (!isDomainError(error)) throw error;
    }
  }

  /** Rejects only if there is a bug. */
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
    const result = produceResponses.read(answer);
    const number = result.correlationId;
    const underWay = this.#underWay.get(number);
    if (underWay === undefined) return;
    this.#underWay.delete(number);
    const { ticket, correlationId } = underWay;
    this.#options.onAnswer(
      ticket,
      number === correlationId ? answer : withCorrelationId(answer, correlationId),
      result,
    );
  }
}

function withCorrelationId(response: Uint8Array, id: bigint): Uint8Array {
  const field = numberField(ProduceResponseField.correlationId, id);
  return WireWriter.transient(response.length + field.length)
    .raw(response)
    .raw(field)
    .finish();
}

/** Encodes a varint field. It is written even when it is 0, because it must override an earlier occurrence. */
function numberField(field: number, value: bigint): Uint8Array {
  return WireWriter.transient(16).varint(fieldTag(field, wireVarint)).varint64(value).finish();
}
