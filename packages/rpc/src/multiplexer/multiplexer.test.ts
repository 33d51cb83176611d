/** CallService.StreamCalls between the lane's client and a real listener. */
import assert from 'node:assert/strict';
import { once, setMaxListeners } from 'node:events';
import { test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { CallService, StreamCallsRequestSchema, StreamCallsResponseSchema } from '@fleetmq/gen/client/calls';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { PollJobsRequestSchema, QueueService } from '@fleetmq/gen/client/queue';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { toErrorResponse } from '../call/errors.ts';
import { methodPath, rawUnary } from '../call/routes.ts';
import { bytesOf, connect, failsWith, textOf } from '../lane/testing/lane.ts';
import { startRpcServer } from '../server/rpc-server.ts';
import {
  decodeCall,
  decodeResult,
  encodeCall,
  encodeCancellation,
  encodeResult,
  streamedCallsMax,
} from './messages.ts';

const { initTransaction, produceBatch } = ProducerService.method;
const { streamCalls } = CallService.method;
const path = methodPath(produceBatch);

/** Its handler echoes a request, after `release` if the request starts with "hold". */
async function start(serverOptions = {}, clientOptions = {}) {
  const held = Promise.withResolvers();
  const seen = [];
  const handler = async (request, context) => {
    const text = textOf(request);
    seen.push({ text, isStreamed: context.header(':path') === methodPath(streamCalls), context });
    if (text.startsWith('hold')) await held.promise;
    if (text === 'fail') throw new DomainError('NOT_LEADER', 'ask another', { leaderHint: 'b:1', retryAfterMs: 5 });
    return request;
  };
  const methods = [initTransaction, produceBatch];
  const server = await startRpcServer({
    listen: { host: '127.0.0.1', port: 0 },
    services: [
      { service: { ...ProducerService, methods }, typed: {}, raw: methods.map((each) => rawUnary(each, handler)) },
    ],
    streamsCalls: true,
    ...serverOptions,
  });
  const client = connect(server.address.url, clientOptions);
  const call = async (text, options = {}) => textOf(await client.rawUnary(produceBatch, bytesOf(text), options));
  return {
    server,
    client,
    seen,
    call,
    release: held.resolve,
    async warmUp() {
      await waitFor('a streamed call', async () => (await call('warm')) && seen.at(-1).isStreamed, { intervalMs: 1 });
      seen.length = 0;
    },
    async [Symbol.asyncDispose]() {
      await client.close();
      await server.close({ drainMs: 0 });
    },
  };
}

/** Sends requests that the generated code has encoded, and returns the stream's responses and its error. */
async function exchange(client, requests) {
  const stream = client.rawBidi(streamCalls);
  for (const each of requests) stream.send(toBinary(StreamCallsRequestSchema, create(StreamCallsRequestSchema, each)));
  stream.end();
  const responses = [];
  try {
    for await (const bytes of stream.responses) responses.push(fromBinary(StreamCallsResponseSchema, bytes));
    return { responses };
  } catch (error) {
    return { responses, error };
  }
}

/** Its PollJobs handler waits until the call ends, if the request has `max_wait`. */
async function startPolls(serverOptions = {}) {
  const { pollJobs } = QueueService.method;
  const polls = [];
  const handler = async (request, { header, signal }) => {
    polls.push({ isStreamed: header(':path') === methodPath(streamCalls), signal });
    if (fromBinary(PollJobsRequestSchema, request).maxWait) await once(signal, 'abort');
    return request;
  };
  const services = [
    { service: { ...QueueService, methods: [pollJobs] }, typed: {}, raw: [rawUnary(pollJobs, handler)] },
  ];
  const rig = await start({ services, ...serverOptions });
  const poll = (request, signal) =>
    rig.client.rawUnary(pollJobs, toBinary(PollJobsRequestSchema, create(PollJobsRequestSchema, request)), {
      signal,
      timeoutMs: 600_000,
    });
  const warmUp = () =>
    waitFor('a streamed poll', async () => (await poll({})) && polls.pop().isStreamed, { intervalMs: 1 });
  const wait = (signal) => poll({ maxWait: { seconds: 1n } }, signal).catch(({ code }) => code);
  return { ...rig, polls, warmUp, wait };
}

test('long polls take at most half of a stream, and can be canceled after it has been replaced', async (t) => {
  await using rig = await startPolls();
  const abort = new AbortController();
  setMaxListeners(0, abort.signal);
  const timers = t.mock.method(globalThis, 'setTimeout');
  await rig.warmUp();
  const ended = Array.from({ length: 40 }, () => rig.wait(abort.signal));
  const [retire] = timers.mock.calls.findLast((call) => call.arguments[1] === 2_000).arguments;
  retire();
  await waitFor('all polls', () => rig.polls.length === 40);
  assert.equal(rig.polls.filter(({ isStreamed }) => isStreamed).length, 32);
  abort.abort();
  assert.deepEqual(new Set(await Promise.all(ended)), new Set(['CANCELLED']));
  await waitFor('the server to end them', () => rig.polls.every(({ signal }) => signal.reason?.code === 'CANCELLED'));
  await waitFor('the stream to end', () => rig.client.openCalls === 0);
});

test('a long poll has its own stream unless the server offers to take it', async () => {
  await using rig = await startPolls({ limits: { requestTimeoutMs: 9_000 } });
  await rig.warmUp();
  void rig.wait();
  await waitFor('the poll', () => rig.polls.length === 1);
  assert.equal(rig.polls[0].isStreamed, false);
});

test('many sequential calls open few HTTP/2 streams', async () => {
  await using rig = await start();
  for (let i = 0; i < 500; i++) assert.equal(await rig.call(`call ${i}`), `call ${i}`);
  assert.equal(rig.seen.length, 500);
  assert.ok(rig.seen.filter(({ isStreamed }) => !isStreamed).length < 50);
});

test('a server without the service is asked for it once, and serves every call', async () => {
  let opened = 0;
  const headers = (method) => {
    if (method === streamCalls) opened++;
    return {};
  };
  await using rig = await start({ streamsCalls: false }, { headers });
  for (let i = 0; i < 40; i++) assert.equal(await rig.call(`call ${i}`), `call ${i}`);
  // The headers are requested twice for each stream.
  assert.deepEqual([opened, rig.seen.length], [2, 40]);
});

test('a streamed call has its own errors, deadline and cancellation, and a large one is unary', async () => {
  await using rig = await start();
  await rig.warmUp();
  await assert.rejects(rig.call('fail'), { code: 'NOT_LEADER', leaderHint: 'b:1', retryAfterMs: 5 });
  await assert.rejects(rig.call('hold', { timeoutMs: 20 }), { code: 'TIMEOUT', outcomeUnknown: true });
  await waitFor('the deadline at the server', () => rig.seen[1]?.context.signal.aborted);
  const abort = new AbortController();
  const cancelled = rig.call('hold', { signal: abort.signal });
  abort.abort();
  await assert.rejects(cancelled, failsWith('CANCELLED'));
  assert.equal(await rig.call('after'), 'after');
  assert.equal((await rig.call('x'.repeat(70_000))).length, 70_000);
  assert.deepEqual([rig.seen[0].isStreamed, rig.seen.at(-1).isStreamed], [true, false]);
});

test('calls do not wait behind abandoned ones that still run at the server', async () => {
  await using rig = await start({ limits: { requestTimeoutMs: 3_600_000, defaultTimeoutMs: 3_600_000 } });
  await rig.warmUp();
  const abort = new AbortController();
  const calls = Array.from({ length: streamedCallsMax }, () =>
    rig.call('hold', { signal: abort.signal, timeoutMs: 600_000 }),
  );
  abort.abort();
  await Promise.allSettled(calls);
  assert.equal(await rig.call('next', { timeoutMs: 120_000 }), 'next');
});

test("a call keeps its own headers where they differ from the stream's", async () => {
  let authorization = 'first';
  await using rig = await start({}, { headers: () => ({ authorization }) });
  await rig.warmUp();
  await rig.call('a', { headers: { authorization: 'own' } });
  authorization = 'renewed';
  await rig.call('b');
  assert.deepEqual(
    rig.seen.map(({ context }) => context.header('authorization')),
    ['own', 'renewed'],
  );
});

test('a drain responds to the calls that it started, and the others are known not to have run', async () => {
  await using rig = await start();
  await rig.warmUp();
  const held = ['hold 1', 'hold 2'].map((text) => rig.call(text));
  await waitFor('both calls', () => rig.seen.length === 2);
  const closed = rig.server.close();
  await waitFor('the drain', () => rig.server.lane.environment.draining.aborted);
  const late = assert.rejects(rig.call('late'), { code: 'NOT_AVAILABLE', outcomeUnknown: false });
  rig.release();
  assert.deepEqual(await Promise.all(held), ['hold 1', 'hold 2']);
  await Promise.all([late, closed]);
  assert.equal(rig.seen.length, 2);
});

test('calls run exactly once while the server keeps ending their streams', async () => {
  let ended = 0;
  const onCall = ({ method }) => void (method === streamCalls && ended++);
  await using rig = await start({ limits: { requestTimeoutMs: 200 }, onCall });
  const sent = [];
  const caller = async () => {
    while (ended < 2) {
      const text = String(sent.length);
      sent.push(text);
      assert.equal(await rig.call(text), text);
    }
  };
  await Promise.all(Array.from({ length: 8 }, caller));
  assert.deepEqual(rig.seen.map(({ text }) => text).sort(), sent.sort());
});

test('a lost connection gives an unknown outcome, and the call is not sent again', async () => {
  await using rig = await start();
  await rig.warmUp();
  const failed = assert.rejects(rig.call('hold'), { code: 'NOT_AVAILABLE', outcomeUnknown: true });
  await waitFor('the call', () => rig.seen.length === 1);
  await rig.server.cut();
  await failed;
  await waitFor('the handler is aborted', () => rig.seen[0].context.signal.aborted);
  assert.equal(rig.seen.length, 1);
});

test('the server runs a limited number of calls at a time, and the rest afterward', async () => {
  await using rig = await start();
  const requests = Array.from({ length: 100 }, (_, i) => ({
    id: BigInt(i + 1),
    method: path,
    message: bytesOf('hold'),
  }));
  const exchanged = exchange(rig.client, requests);
  await waitFor('the first calls', () => rig.seen.length >= streamedCallsMax);
  await rig.client.rawUnary(initTransaction, bytesOf('a round trip'));
  assert.equal(rig.seen.length, streamedCallsMax + 1);
  rig.release();
  assert.equal(new Set((await exchanged).responses.map(({ id }) => id)).size, 101);
});

test('other methods are refused alone, and an invalid call ends the stream after the earlier responses', async () => {
  await using rig = await start();
  const methods = [methodPath(initTransaction), methodPath(streamCalls), '/no.Such/Method', path];
  const requests = methods.map((method, i) => ({ id: BigInt(i + 1), method }));
  for (const [invalid, code] of [
    [{ method: path }, 'INVALID_REQUEST'],
    [{ id: 9n, method: path, message: new Uint8Array(70_000) }, 'REQUEST_TOO_LARGE'],
  ]) {
    const { responses, error } = await exchange(rig.client, [...requests, invalid]);
    const { UNIMPLEMENTED } = ErrorCode;
    assert.deepEqual(
      responses.sort((a, b) => Number(a.id - b.id)).map((each) => each.error?.code),
      [undefined, UNIMPLEMENTED, UNIMPLEMENTED, UNIMPLEMENTED, undefined],
    );
    assert.equal(error.code, code);
  }
  assert.equal(rig.seen.length, 2);
});

test('the messages match the generated schema', () => {
  const [id, message, headers] = [2 ** 40, bytesOf('request'), { a: 'é', empty: '' }];
  const call = { id, path, timeoutMs: 1_500, headers, message };
  const request = create(StreamCallsRequestSchema, {
    id: BigInt(id),
    method: path,
    timeoutMs: 1_500,
    headers,
    message,
  });
  assert.deepEqual(fromBinary(StreamCallsRequestSchema, new Uint8Array(Buffer.concat(encodeCall(call)))), request);
  const decoded = decodeCall(toBinary(StreamCallsRequestSchema, request));
  assert.deepEqual({ ...decoded, headers: { ...decoded.headers } }, { ...call, isCancellation: false });
  assert.deepEqual(
    fromBinary(StreamCallsRequestSchema, encodeCancellation(7)),
    create(StreamCallsRequestSchema, { id: 7n, cancel: true }),
  );

  const error = toErrorResponse(new DomainError('NOT_LEADER', 'ask another'));
  for (const [result, fields] of [
    [message, { message }],
    [error, { error }],
  ]) {
    const bytes = toBinary(StreamCallsResponseSchema, create(StreamCallsResponseSchema, { id: BigInt(id), ...fields }));
    assert.deepEqual(new Uint8Array(Buffer.concat(encodeResult(id, result))), bytes);
    const back = decodeResult(bytes);
    assert.deepEqual([back.id, result === error ? toErrorResponse(back.result) : back.result], [id, result]);
  }
});

test('a message that the stream would not copy does not share memory with its caller', () => {
  const message = new Uint8Array(20_000).fill(1);
  const pieces = encodeCall({ id: 1, path, timeoutMs: 1, headers: {}, message });
  message.fill(2);
  assert.equal(decodeCall(Buffer.concat(pieces)).message[0], 1);
});
