import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { ProduceRequestSchema, ProduceResponseSchema } from '@fleetmq/gen/client/producer';
import type { ErrorCode } from '@fleetmq/gen/common/errors';
import { DomainError, type ErrorName, errorNumber } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { produceError, readProduce, readProduceCode } from '../wire/produce.ts';
import { type PipelinedRequest, type PipelineResponse, ProducePipeline } from './produce-pipeline.ts';
import { failureInBody } from './retry.ts';

const timeoutMs = 1_000;

function headOf(number: number, isSafe: boolean) {
  const init = { topicPartition: { topic: 't', partition: 0 }, correlationId: BigInt(number), baseSequence: number };
  const message = create(ProduceRequestSchema, { ...init, producerId: isSafe ? 7n : 0n, timeout: { seconds: 1n } });
  return readProduce(toBinary(ProduceRequestSchema, message));
}

function answerOf(
  { head, attempt }: Pick<PipelinedRequest, 'head' | 'attempt'>,
  code: ErrorName | 'OK',
): PipelineResponse {
  const { correlationId } = head;
  const errorCode = (code === 'OK' ? 0 : errorNumber(code)) as ErrorCode;
  const content = toBinary(ProduceResponseSchema, create(ProduceResponseSchema, { correlationId, errorCode }));
  return { attempt, failure: code === 'OK' ? undefined : failureInBody(code, code), content };
}

const newPipeline = (): ProducePipeline =>
  new ProducePipeline({ topic: 't', partition: 0 }, { refuse: produceError, graceMs: 500 });

const upstream = { name: 'first' };
const other = { name: 'second' };

function sendAll(pipeline: ProducePipeline, to: object, nowMs = 0): PipelinedRequest[] {
  const sent: PipelinedRequest[] = [];
  for (let request = pipeline.send(to, nowMs); request !== undefined; request = pipeline.send(to, nowMs))
    sent.push(request);
  return sent;
}

function outcomes(pipeline: ProducePipeline): (readonly [number, string])[] {
  return pipeline.answered().map((request) => {
    const { correlationId } = fromBinary(ProduceResponseSchema, request.answer as Uint8Array);
    return [Number(correlationId), readProduceCode(request.answer as Uint8Array).code];
  });
}

describe('a produce stream pipeline', () => {
  test('sends without waiting, and responds in order', () => {
    const pipeline = newPipeline();
    for (let i = 0; i < 3; i++) pipeline.add(headOf(i, false), 0);
    const sent = sendAll(pipeline, upstream);
    assert.equal(sent.length, 3);
    pipeline.take(sent[1] as PipelinedRequest, answerOf(sent[1] as PipelinedRequest, 'OK'));
    assert.deepEqual(outcomes(pipeline), []);
    pipeline.take(sent[0] as PipelinedRequest, answerOf(sent[0] as PipelinedRequest, 'OK'));
    assert.deepEqual(outcomes(pipeline), [
      [0, 'OK'],
      [1, 'OK'],
    ]);
    assert.equal(pipeline.isEmpty, false);
  });

  test('waits for in-flight requests after a failure, and then resends the failed ones in order', () => {
    const pipeline = newPipeline();
    for (let i = 0; i < 3; i++) pipeline.add(headOf(i, false), 0);
    const sent = sendAll(pipeline, upstream);
    pipeline.take(sent[0] as PipelinedRequest, answerOf(sent[0] as PipelinedRequest, 'NOT_LEADER'));
    pipeline.add(headOf(3, false), 0);
    assert.deepEqual(sendAll(pipeline, other), [], 'two are under way');
    pipeline.take(sent[1] as PipelinedRequest, answerOf(sent[1] as PipelinedRequest, 'NOT_LEADER'));
    assert.equal(pipeline.recover(), false);
    pipeline.take(sent[2] as PipelinedRequest, answerOf(sent[2] as PipelinedRequest, 'NOT_AVAILABLE'));
    assert.equal(pipeline.recover(), true);
    assert.deepEqual(
      sendAll(pipeline, other).map((request) => Number(request.head.correlationId)),
      [0, 1, 2, 3],
    );
  });

  test('does not resend a request after a later one was written', () => {
    const pipeline = newPipeline();
    for (let i = 0; i < 3; i++) pipeline.add(headOf(i, false), 0);
    const sent = sendAll(pipeline, upstream);
    for (const [index, code] of (['NOT_LEADER', 'OK', 'NOT_LEADER'] as const).entries()) {
      pipeline.take(sent[index] as PipelinedRequest, answerOf(sent[index] as PipelinedRequest, code));
    }
    assert.equal(pipeline.recover(), true);
    assert.deepEqual(outcomes(pipeline), [
      [0, 'NOT_AVAILABLE'],
      [1, 'OK'],
    ]);
    assert.deepEqual(
      sendAll(pipeline, other).map((request) => Number(request.head.correlationId)),
      [2],
    );
  });

  for (const code of ['OUT_OF_ORDER_SEQUENCE', 'UNKNOWN_PRODUCER'] as const) {
    test(`retries ${code} only after an earlier request has failed`, () => {
      const pipeline = newPipeline();
      for (let i = 0; i < 2; i++) pipeline.add(headOf(i, true), 0);
      let sent = sendAll(pipeline, upstream);
      pipeline.take(sent[0] as PipelinedRequest, answerOf(sent[0] as PipelinedRequest, 'NOT_LEADER'));
      pipeline.take(sent[1] as PipelinedRequest, answerOf(sent[1] as PipelinedRequest, code));
      assert.equal(pipeline.recover(), true);
      sent = sendAll(pipeline, upstream);
      assert.equal(sent.length, 2);
      pipeline.take(sent[0] as PipelinedRequest, answerOf(sent[0] as PipelinedRequest, code));
      assert.deepEqual(outcomes(pipeline), [[0, code]]);
    });
  }

  test('resends idempotent requests after a lost connection, and reports an unknown outcome for the rest', () => {
    const pipeline = newPipeline();
    pipeline.add(headOf(0, false), 0);
    pipeline.add(headOf(1, true), 0);
    sendAll(pipeline, upstream);
    pipeline.lose({ code: 'NOT_AVAILABLE', message: 'lost', outcomeUnknown: true });
    assert.equal(pipeline.recover(), true);
    assert.deepEqual(outcomes(pipeline), [[0, 'TIMEOUT']]);
    assert.equal(sendAll(pipeline, other).length, 1);
  });

  test('a response to an abandoned attempt does not settle the next one', () => {
    const pipeline = newPipeline();
    pipeline.add(headOf(0, true), 0);
    const [request] = sendAll(pipeline, upstream) as [PipelinedRequest];
    const late = answerOf(request, 'OUT_OF_ORDER_SEQUENCE');
    pipeline.lose({ code: 'NOT_AVAILABLE', message: 'its leader has changed', outcomeUnknown: true });
    pipeline.recover();
    sendAll(pipeline, other);
    pipeline.take(request, late);
    pipeline.take(request, answerOf(request, 'OK'));
    assert.deepEqual(outcomes(pipeline), [[0, 'OK']]);
  });

  test('after an unknown outcome, no response claims that nothing was written', () => {
    for (const end of ['expire', 'NOT_ENOUGH_REPLICAS'] as const) {
      const pipeline = newPipeline();
      pipeline.add(headOf(0, true), 0);
      sendAll(pipeline, upstream);
      pipeline.lose({ code: 'NOT_AVAILABLE', message: 'lost', outcomeUnknown: true });
      pipeline.recover();
      if (end === 'expire') pipeline.expire(timeoutMs);
      else for (const request of sendAll(pipeline, other)) pipeline.take(request, answerOf(request, end));
      assert.deepEqual(outcomes(pipeline), [[0, 'TIMEOUT']], end);
    }
  });

  test('times out expired requests, and returns the next deadline', () => {
    const pipeline = newPipeline();
    pipeline.add(headOf(0, false), 0);
    sendAll(pipeline, upstream);
    pipeline.add(headOf(1, false), 100);
    assert.equal(pipeline.expire(500), 1_100);
    assert.equal(pipeline.expire(1_100), 1_500);
    assert.deepEqual(outcomes(pipeline), [], 'the first one is not answered yet');
    assert.equal(pipeline.expire(1_500), Number.POSITIVE_INFINITY);
    assert.deepEqual(outcomes(pipeline), [
      [0, 'TIMEOUT'],
      [1, 'NOT_AVAILABLE'],
    ]);
  });

  test('a denial does not hide that an earlier attempt may have been written', () => {
    const pipeline = newPipeline();
    pipeline.add(headOf(0, true), 0);
    sendAll(pipeline, upstream);
    pipeline.lose({ code: 'NOT_AVAILABLE', message: 'connection lost', outcomeUnknown: true });
    pipeline.recover();
    pipeline.add(headOf(1, true), 0);
    pipeline.refuseWaiting(new DomainError('UNAUTHORIZED', 'the ACL was removed'));
    assert.deepEqual(outcomes(pipeline), [
      [0, 'TIMEOUT'],
      [1, 'UNAUTHORIZED'],
    ]);
  });

  test('a partition that does not exist', () => {
    const pipeline = newPipeline();
    for (let i = 0; i < 2; i++) pipeline.add(headOf(i, false), 0);
    pipeline.refuseWaiting(new DomainError('TOPIC_NOT_FOUND', 'there is no topic t'));
    assert.deepEqual(outcomes(pipeline), [
      [0, 'TOPIC_NOT_FOUND'],
      [1, 'TOPIC_NOT_FOUND'],
    ]);
    assert.equal(pipeline.isEmpty, true);
  });
});

/** The requests that were sent to a broker and have not been handled yet. */
interface Wire {
  readonly to: object;
  readonly queue: { readonly request: PipelinedRequest; readonly attempt: number }[];
}

describe('a pipeline under random faults', () => {
  /**
   * Models one partition with two brokers that share a log. The actual leader may differ from the one that is called.
   */
  class World {
    readonly log: number[] = [];
    readonly pipeline = newPipeline();
    readonly answers = new Map<number, string>();
    readonly isSafe: boolean;
    readonly #wires: readonly Wire[] = [upstream, other].map((to) => ({ to, queue: [] }));
    #leader = 0;
    #believed = 0;
    #next = 0;
    #nowMs = 0;

    constructor(isSafe: boolean) {
      this.isSafe = isSafe;
    }

    step(kind: string, value: number): void {
      if (kind === 'add') this.pipeline.add(headOf(this.#next++, this.isSafe), this.#nowMs);
      else if (kind === 'send') this.#send();
      else if (kind === 'move') this.#leader = value % 2;
      else if (kind === 'learn') this.#learn();
      else if (kind === 'handle') this.#handle(value % 2, false);
      else if (kind === 'break') this.#break(value % 2, value % 3);
      else if (kind === 'time') {
        this.#nowMs += value;
        this.pipeline.expire(this.#nowMs);
      }
      this.pipeline.recover();
      this.#collect();
    }

    /** Stops the faults and runs until every request has a response. */
    heal(): void {
      this.#believed = this.#leader;
      for (let round = 0; round < 200 && !this.pipeline.isEmpty; round++) {
        for (const broker of [0, 1]) this.#handle(broker, false);
        this.pipeline.recover();
        this.#send();
        this.#collect();
      }
    }

    get asked(): number {
      return this.#next;
    }

    /**
     * Learns the current leader, and abandons the requests in flight to a former one if that is safe. They stay on the
     * wire, so that broker may still handle them later.
     */
    #learn(): void {
      this.#believed = this.#leader;
      const { upstream, isAllSafe } = this.pipeline;
      if (upstream === undefined || upstream === this.#wires[this.#believed]?.to || !isAllSafe) return;
      this.pipeline.lose({ code: 'NOT_AVAILABLE', message: 'its leader has changed', outcomeUnknown: true });
    }

    #send(): void {
      const wire = this.#wires[this.#believed] as Wire;
      const request = this.pipeline.send(wire.to, this.#nowMs);
      if (request !== undefined) wire.queue.push({ request, attempt: request.attempt });
    }

    /** The broker handles the next request on its wire. The response may be lost with the connection. */
    #handle(broker: number, isAnswerLost: boolean): void {
      const sent = this.#wires[broker]?.queue.shift();
      if (sent === undefined) return;
      const { request, attempt } = sent;
      const code = this.#append(broker, Number(request.head.correlationId));
      if (!isAnswerLost) this.pipeline.take(request, answerOf({ head: request.head, attempt }, code));
    }

    #append(broker: number, number: number): ErrorName | 'OK' {
      if (broker !== this.#leader) return 'NOT_LEADER';
      if (this.isSafe) {
        if (this.log.includes(number)) return 'OK';
        const last = this.log.at(-1) ?? -1;
        if (number !== last + 1) return 'OUT_OF_ORDER_SEQUENCE';
      }
      this.log.push(number);
      return 'OK';
    }

    #break(broker: number, handledFirst: number): void {
      for (let i = 0; i < handledFirst; i++) this.#handle(broker, true);
      const wire = this.#wires[broker] as Wire;
      wire.queue.length = 0;
      if (this.pipeline.upstream !== wire.to) return;
      this.pipeline.lose({ code: 'NOT_AVAILABLE', message: 'lost', outcomeUnknown: true });
    }

    #collect(): void {
      for (const [number, code] of outcomes(this.pipeline)) {
        assert.equal(number, this.answers.size, 'answers come in the order of the requests');
        this.answers.set(number, code);
      }
    }
  }

  const steps = fc.array(
    fc.tuple(
      fc.constantFrom(
        'add',
        'add',
        'send',
        'send',
        'send',
        'handle',
        'handle',
        'handle',
        'move',
        'learn',
        'break',
        'time',
      ),
      fc.nat(400),
    ),
    { maxLength: 120, size: 'max' },
  );

  /**
   * In these cases, a request that was abandoned at a leader is still in flight when that broker leads again, so its
   * response or its records arrive late.
   */
  const leadersThatComeBack = [
    'add send add send move:1 learn handle send send move handle move:1 add',
    'move:1 add time:268 time:259 add learn send send time:219 move learn time:254 send handle move:1 add',
  ].map((moves) => {
    return moves.split(' ').map((move): [string, number] => {
      const [kind = '', value = '0'] = move.split(':');
      return [kind, Number(value)];
    });
  });

  for (const isSafe of [false, true]) {
    test(`${isSafe ? 'idempotent' : 'plain'} writes are ordered, never duplicated and correctly reported`, async () => {
      await fc.assert(
        fc.property(steps, (sequence) => {
          const world = new World(isSafe);
          for (const [kind, value] of sequence) world.step(kind, value);
          world.heal();
          assert.equal(world.answers.size, world.asked, 'every request has its answer');
          // A non-idempotent write with an unknown outcome may still be in flight and be appended late, because it
          // cannot be recalled.
          const inOrder = world.log.filter((number) => isSafe || world.answers.get(number) === 'OK');
          const sorted = [...inOrder].sort((left, right) => left - right);
          assert.deepEqual(inOrder, sorted, 'the log has their order');
          assert.equal(new Set(world.log).size, world.log.length, 'nothing is written twice');
          for (const [number, code] of world.answers) {
            const isWritten = world.log.includes(number);
            if (code === 'OK') assert.ok(isWritten, `${number} was acknowledged`);
            if (code !== 'OK' && code !== 'TIMEOUT') assert.ok(!isWritten, `${number} got ${code} and was written`);
          }
        }),
        { numRuns: 1_000, examples: leadersThatComeBack.map((moves) => [moves]) },
      );
    });
  }
});
