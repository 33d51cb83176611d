/** The channel must send the same requests as connect-web, and judge every response as it does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEnvelope } from '@connectrpc/connect/protocol';
import { createConnectTransport, createGrpcWebTransport } from '@connectrpc/connect-web';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { createConnectChannel } from './connect-channel.ts';
import { createFetchChannel } from './fetch-channel.ts';
import { webProtocols } from './web-protocols.ts';

const baseUrl = 'http://127.0.0.1/prefix';
const bytes = Uint8Array.of(0xf8, 7, 1);
const message = encodeEnvelope(0, bytes);
const status = (flag, text) => encodeEnvelope(flag, Buffer.from(text));
const respond =
  (code, type, ...pieces) =>
  () =>
    new Response(Buffer.concat(pieces), { status: code, headers: { 'content-type': type } });

const protocols = [
  [
    'connect',
    createConnectTransport,
    'application/connect+proto',
    status(2, '{}'),
    status(2, '{"error":{"code":"unavailable"}}'),
  ],
  [
    'grpc-web',
    createGrpcWebTransport,
    'application/grpc-web+proto',
    status(128, 'grpc-status: 0'),
    status(128, 'grpc-status: 14'),
  ],
];

const calls = {
  unary: (channel) =>
    channel.unary(ConsumerService.method.leaveGroup, { groupId: 'g' }, { timeoutMs: 1e6, token: 't' }),
  stream: (channel) => Array.fromAsync(channel.rawServerStream(ConsumerService.method.subscribe, [bytes], {})),
};

async function outcomeOf(open, call, response) {
  let request: unknown;
  const channel = open(async (url, { headers, signal, redirect: _, ...init }) => {
    request = { url, ...init, headers: [...headers] };
    return response(signal);
  });
  const result = await call(channel).catch(({ code, retriable, outcomeUnknown }) => [code, retriable, outcomeUnknown]);
  return { request, result };
}

for (const [name, transport, type, ok, failed] of protocols) {
  const ours = (fetch) => createFetchChannel(baseUrl, webProtocols[name], fetch);
  const theirs = (fetch) => createConnectChannel(baseUrl, transport({ baseUrl, useBinaryFormat: true, fetch }));
  const compare = async (call, response, label) =>
    assert.deepEqual([label, await outcomeOf(ours, call, response)], [label, await outcomeOf(theirs, call, response)]);

  test(`${name}: responses`, async () => {
    const responses = {
      plain: respond(200, 'application/proto', bytes),
      undecodable: respond(200, 'application/proto', Uint8Array.of(0xff)),
      framed: respond(200, type, message, ok),
      failed: respond(200, type, message, failed),
      noStatus: respond(200, type, message),
      cutShort: respond(200, type, message.subarray(0, 6)),
      statusInHeaders: () => new Response('', { headers: { 'grpc-status': '16' } }),
      json: respond(403, 'application/json', Buffer.from('{"code":"permission_denied"}')),
      loginPage: respond(200, 'text/html', Buffer.from('<p>')),
      tooLarge: respond(413, 'text/html'),
      badGateway: respond(502, 'text/html'),
      offline: () => Promise.reject(new TypeError('offline')),
    };
    for (const [label, response] of Object.entries(responses)) {
      for (const [kind, call] of Object.entries(calls)) await compare(call, response, `${kind} ${label}`);
    }
  });

  test(`${name}: a redirect is refused, and not followed`, async () => {
    for (const response of [Response.redirect(baseUrl, 307), { type: 'opaqueredirect', status: 0 }]) {
      const channel = ours(async (_url, { redirect }) => (redirect === 'manual' ? response : assert.fail(redirect)));
      for (const call of Object.values(calls)) await assert.rejects(call(channel), /never follows/);
    }
  });

  test(`${name}: a network error of Cloudflare Workers is retriable`, async () => {
    const channel = ours(() =>
      Promise.reject(Object.assign(new Error('Network connection lost.'), { retryable: true })),
    );
    await assert.rejects(calls.unary(channel), { code: 'NOT_AVAILABLE', retriable: true });
  });

  test(`${name}: deadlines and signals`, async () => {
    const hang = (signal) =>
      new Promise((_, reject) => (signal.aborted ? reject() : signal.addEventListener('abort', reject)));
    for (const bounds of [{ timeoutMs: 0.5 }, { timeoutMs: 1e6, signal: AbortSignal.abort('stop') }]) {
      await compare((channel) => channel.rawUnary(ConsumerService.method.leaveGroup, bytes, bounds), hang, bounds);
    }
  });
}
