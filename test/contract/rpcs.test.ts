/**
 * Checks docs/reference/rpcs.md: it lists every method of every service, and a running cluster serves each on exactly the
 * listeners that it names.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { create, type DescMethod, toBinary } from '@bufbuild/protobuf';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { namesIn, readPage, tableRows } from '../docs/testing/markdown.ts';
import { listenersOf, methods } from './testing/contract.ts';

/** Maps `package.Service/Method` to the listeners that the page names. */
function readTable(): Map<string, string[]> {
  const listeners = new Map<string, string[]>();
  for (const section of readPage('docs/reference/rpcs.md').split('\n## ')) {
    const [service] = section.split('\n');
    for (const [call = '', servedBy = ''] of tableRows(section, 'Call')) {
      // The test cluster has no join listener.
      if (servedBy !== 'join') listeners.set(`${service}/${namesIn(call)[0]}`, servedBy.split(', '));
    }
  }
  return listeners;
}

/** Whether a call with an empty message fails with UNIMPLEMENTED. */
async function isUnimplemented(transport: LaneTransport, method: DescMethod): Promise<boolean> {
  const empty = toBinary(method.input, create(method.input));
  const options = { timeoutMs: 120_000 };
  try {
    switch (method.methodKind) {
      case 'unary':
        await transport.rawUnary(method, empty, options);
        break;
      case 'server_streaming':
        for await (const _ of transport.rawServerStream(method, empty, options)) break;
        break;
      default: {
        const stream = transport.rawBidi(method, options);
        stream.send(empty);
        stream.end();
        for await (const _ of stream.responses) break;
        stream.close();
      }
    }
    return false;
  } catch (error) {
    if (isDomainError(error)) return error.code === 'UNIMPLEMENTED';
    throw error;
  }
}

const nameOf = (method: DescMethod): string => `${method.parent.typeName}/${method.name}`;

test('the table lists exactly the RPCs in the descriptors', () => {
  assert.deepEqual([...readTable().keys()].sort(), methods.map(nameOf).sort());
});

describe('the running cluster matches the table', () => {
  let fleet: TestFleet;
  const transports = new Map<string, LaneTransport>();

  before(async () => {
    fleet = await startTestFleet({ controllers: 1, brokers: 1 });
    for (const [name, baseUrl] of Object.entries(listenersOf(fleet)))
      transports.set(name, createLaneTransport({ baseUrl }));
  });

  after(async () => {
    for (const transport of transports.values()) await transport.close();
    await fleet[Symbol.asyncDispose]();
  });

  const table = readTable();
  for (const method of methods) {
    test(nameOf(method), async () => {
      const serving: string[] = [];
      for (const [listener, transport] of transports) {
        if (!(await isUnimplemented(transport, method))) serving.push(listener);
      }
      assert.deepEqual(serving, table.get(nameOf(method)));
    });
  }
});
