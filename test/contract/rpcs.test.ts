/**
 * Checks docs/reference/rpcs.md: it lists every method of every service, and on each listener that it names, a running
 * cluster returns UNIMPLEMENTED for exactly the calls marked "Not implemented".
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { create, type DescMethod, toBinary } from '@bufbuild/protobuf';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { namesIn, readPage, tableRows } from '../docs/testing/markdown.ts';
import { listenersOf, methods } from './testing/contract.ts';

interface Line {
  readonly call: string;
  readonly servedBy: readonly string[];
  readonly works: boolean;
}

/** Maps `package.Service/Method` to what the page says about it. */
function readTable(): Map<string, Line> {
  const lines = new Map<string, Line>();
  for (const section of readPage('docs/reference/rpcs.md').split('\n## ')) {
    const [service] = section.split('\n');
    for (const [calls = '', servedBy = '', description = ''] of tableRows(section, 'Call')) {
      const works = !description.startsWith('Not implemented');
      for (const name of namesIn(calls)) {
        const call = `${service}/${name}`;
        lines.set(call, { call, servedBy: servedBy.split(', '), works });
      }
    }
  }
  return lines;
}

/** Whether a call with an empty message fails with UNIMPLEMENTED. */
async function isUnimplemented(transport: LaneTransport, method: DescMethod): Promise<boolean> {
  const empty = toBinary(method.input, create(method.input));
  const options = { timeoutMs: 3000 };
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
    const line = table.get(nameOf(method));
    if (line === undefined) continue;
    test(`${line.call}: ${line.works ? 'works' : 'UNIMPLEMENTED'} on ${line.servedBy.join(', ')}`, async () => {
      for (const place of line.servedBy) {
        const transport = transports.get(place);
        assert.ok(transport, `the page names an unknown listener: ${place}`);
        assert.equal(await isUnimplemented(transport, method), !line.works, `${line.call} on ${place}`);
      }
    });
  }
});
