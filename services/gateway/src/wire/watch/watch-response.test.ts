import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary, fromJsonString, toJson } from '@bufbuild/protobuf';
import { WatchResponseSchema } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import * as fc from 'fast-check';
import { PlacedMessage } from './placed-message.ts';
import { encodeDetails } from './responses.ts';
import { responseTo } from './watch-response.ts';

const text = fc.oneof(fc.string({ unit: 'binary' }), fc.constant('"\\\n'.repeat(2_000)));
const bytes = fc.oneof(
  text.map((each) => Uint8Array.from(Buffer.from(each))),
  fc.uint8Array(),
);
const optional = (arbitrary) => fc.option(arbitrary, { nil: undefined });
const timeMs = fc.oneof(fc.integer({ min: 0, max: 10 ** 14 }), fc.constant(1_000));
const header = fc.record({
  key: fc.oneof(fc.constantFrom('a', '7'), fc.string({ minLength: 1, maxLength: 6 })),
  value: bytes,
});

function messagesWith(value) {
  const fields = { key: optional(bytes), value, headers: fc.array(header, { maxLength: 3 }), offset: fc.maxSafeNat() };
  const message = fc
    .tuple(
      fc.nat(),
      fc.record({ ...fields, timestampMs: fc.oneof(timeMs, fc.integer({ min: -(10 ** 13), max: 0 })) }),
      timeMs,
    )
    .map(([partition, record, atMs]) => new PlacedMessage(partition, { ...record, bytes: new Uint8Array(9) }, atMs));
  return fc.array(message, { maxLength: 3 });
}

const details = optional(fc.record({ reset: fc.boolean(), warnings: fc.array(fc.string()) }).map(encodeDetails));
const cursor = fc.stringMatching(/^[\w.-]*$/);
const decoded = ({ pieces }) => fromBinary(WatchResponseSchema, Uint8Array.from(Buffer.concat(pieces)));
const jsonOf = (response) => String(Buffer.concat(response.json()));

test("a response's JSON is what the protobuf library writes for its protobuf", async () => {
  const update = fc.record({ cursor, messages: messagesWith(optional(bytes)), lag: fc.nat(), details });
  await fc.assert(
    fc.property(fc.nat(999), update, fc.boolean(), (feed, each, asText) => {
      const response = responseTo(feed, each, asText);
      const expected = JSON.stringify(toJson(WatchResponseSchema, decoded(response), { alwaysEmitImplicit: true }));
      assert.deepEqual(JSON.parse(jsonOf(response)), JSON.parse(expected));
    }),
  );
});

test('compact chunks keep their bytes and their boundaries, in protobuf and in JSON', async () => {
  const update = fc.record({ cursor, messages: messagesWith(bytes), details, isCompact: fc.constant(true) });
  await fc.assert(
    fc.property(fc.nat(999), update, fc.boolean(), (feed, each, asText) => {
      const response = responseTo(feed, each, asText);
      const [{ chunks: { texts = [], data = [] } = {}, messages }] = decoded(response).updates;
      assert.deepEqual(
        [...texts, ...data].map((chunk) => Buffer.from(chunk)),
        each.messages.map(({ record }) => Buffer.from(record.value)),
      );
      assert.deepEqual(messages, []);
      assert.deepEqual(fromJsonString(WatchResponseSchema, jsonOf(response)), decoded(response));
    }),
  );
});

test('equal updates share a response, and others with the same large message share its bytes', () => {
  const value = Buffer.alloc(5_000, 'a');
  const message = new PlacedMessage(0, { bytes: value, value, headers: [], offset: 7, timestampMs: 1 }, 1);
  const responseWith = (more = {}, feed = 0, asText = true) =>
    responseTo(feed, { cursor: 'first', messages: [message], ...more }, asText);
  assert.equal(responseWith(), responseWith());
  const others = [
    [{ cursor: 'second' }],
    [{ lag: 1 }],
    [{ messages: [message, message] }],
    [{ details: encodeDetails({ reset: true }) }],
    [{ isCompact: true }],
    [{}, 1],
    [{}, 0, false],
  ];
  for (const other of others) assert.notEqual(jsonOf(responseWith()), jsonOf(responseWith(...other)));
  const largestOf = (pieces) => pieces.toSorted((a, b) => b.length - a.length)[0];
  const [first, second] = [responseWith(), responseWith({ cursor: 'second' })];
  assert.equal(largestOf(first.pieces), largestOf(second.pieces));
  assert.equal(largestOf(first.json()), largestOf(second.json()));
});
