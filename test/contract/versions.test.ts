/**
 * Every RPC refuses a newer major version with a status, on every listener that serves it. The route wrapper checks typed
 * handlers; this test also catches a raw handler whose decoder omits the check.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { CallService } from '@fleetmq/gen/client/calls';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { createLaneTransport } from '@fleetmq/rpc';
import { startTestFleet } from '@fleetmq/testkit';
import { listenersOf, methods } from './testing/contract.ts';

/** MessageService has its version in its package name. */
const versioned = methods.filter(({ parent }) => parent !== MessageService);

/** Returns the error code of the call's status, or OK. */
async function callWithNewerVersion(transport, method) {
  const version = { major: 2 };
  const fields = method.name === 'InstallSnapshot' ? { part: { case: 'header', value: { version } } } : { version };
  const stream = transport.rawBidi(method, { timeoutMs: 120_000 });
  try {
    stream.send(toBinary(method.input, create(method.input, fields)));
    stream.end();
    for await (const _ of stream.responses);
    return 'OK';
  } catch (error) {
    return error.code;
  } finally {
    stream.close();
  }
}

test('every RPC refuses a newer major version', async () => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1 });
  const refused = new Set();
  const unchecked = [];
  for (const [listener, baseUrl] of Object.entries(listenersOf(fleet))) {
    await using transport = createLaneTransport({ baseUrl });
    // StreamCalls only wraps other requests, whose handlers check their versions.
    for (const method of versioned.filter(({ parent }) => parent !== CallService)) {
      const code = await callWithNewerVersion(transport, method);
      if (code === 'UNSUPPORTED_VERSION') refused.add(method);
      else if (code !== 'UNIMPLEMENTED') unchecked.push(`${method} on ${listener}: ${code}`);
    }
  }
  assert.deepEqual(unchecked, []);
  // An unimplemented handler of a request stream reads no message, so only unary calls must be refused somewhere.
  const unary = versioned.filter(({ methodKind }) => methodKind === 'unary');
  assert.ok(unary.length > 0);
  assert.deepEqual(unary.filter((method) => !refused.has(method)).map(String), []);
});
