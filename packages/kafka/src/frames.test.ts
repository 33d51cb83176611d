import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, isDomainError } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { ApiVersions, apis, ConsumerGroupHeartbeat, Metadata } from '../gen/messages.ts';
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse } from './frames.ts';
import { fromKafkaIdentity, toKafkaIdentity } from './producer-identity.ts';
import { defaultOf, isInVersion, isNullable } from './schema.ts';

const integer = (bits) => fc.integer({ min: -(2 ** (bits - 1)), max: 2 ** (bits - 1) - 1 });
const primitives = {
  bool: fc.boolean(),
  int8: integer(8),
  int16: integer(16),
  int32: integer(32),
  int64: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
  uuid: fc.stringMatching(/^[\da-f]{32}$/),
  string: fc.string({ unit: 'grapheme', maxLength: 6 }),
  bytes: fc.oneof(fc.uint8Array({ maxLength: 8 }), fc.constant(new Uint8Array(3_000).fill(7))),
};

function structOf(fields, version) {
  const present = fields.filter((field) => field.tag === undefined || isInVersion(field, version));
  const entries = present.map((field) => {
    if (!isInVersion(field, version)) return [field.name, fc.constant(defaultOf(field))];
    const item = primitives[field.type] ?? structOf(field.type, version);
    const value = field.isArray ? fc.array(item, { maxLength: 2 }) : item;
    return [field.name, isNullable(field, version) ? fc.option(value) : value];
  });
  return fc.record(Object.fromEntries(entries), { noNullPrototype: true });
}

const everyVersion = Object.values(apis).flatMap((api) =>
  Array.from({ length: api.maxVersion - api.minVersion + 1 }, (_, index) => ({ api, version: api.minVersion + index })),
);
const unsized = (pieces) => concatBytes(pieces).subarray(4);
const hex = (text) => new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'));

test('every version of every request and response survives encoding and decoding', async () => {
  for (const { api, version } of everyVersion) {
    const header = { version, correlationId: -7, clientId: 'tést' };
    const property = fc.property(
      structOf(api.request.fields, version),
      structOf(api.response.fields, version),
      (request, response) => {
        assert.deepEqual(decodeRequest(unsized(encodeRequest(api, header, request))), {
          ...header,
          apiKey: api.key,
          api,
          body: request,
        });
        assert.deepEqual(decodeResponse(api, version, unsized(encodeResponse(api, header, response))), {
          correlationId: -7,
          body: response,
        });
      },
    );
    await fc.assert(property, { numRuns: 8 });
  }
});

test('a request with changed or missing bytes is decoded or refused, and never throws anything else', async () => {
  const requests = fc
    .constantFrom(...everyVersion)
    .chain(({ api, version }) =>
      structOf(api.request.fields, version).map((body) =>
        unsized(encodeRequest(api, { version, correlationId: 1, clientId: null }, body)),
      ),
    );
  const changes = fc.array(fc.tuple(fc.nat(), fc.constantFrom(0, 1, 0x7f, 0x80, 0xff)), { maxLength: 4 });
  let refused = 0;
  const property = fc.property(requests, changes, fc.nat(3), (bytes, edits, cut) => {
    for (const [position, byte] of edits) bytes[position % Math.min(80, bytes.length)] = byte;
    try {
      decodeRequest(bytes.subarray(0, bytes.length - cut));
    } catch (error) {
      assert.ok(isDomainError(error), error);
      refused++;
    }
  });
  await fc.assert(property, { numRuns: 2_000 });
  assert.ok(refused > 500, `${refused} refused`);
});

test('the bytes on the wire are those of the protocol guide', () => {
  const flexible = hex('0003 0009 00000005 0001 63 00  02 02 74 00  01 00 00 00');
  assert.deepEqual(decodeRequest(flexible).body.topics, [{ name: 't', topicId: '0'.repeat(32) }]);
  const request = { topics: [{ name: 't' }], allowAutoTopicCreation: true };
  assert.deepEqual(
    unsized(encodeRequest(Metadata, { version: 9, correlationId: 5, clientId: 'c' }, request)),
    flexible,
  );
  assert.deepEqual(
    unsized(encodeRequest(Metadata, { version: 1, correlationId: 5, clientId: null }, { topics: null })),
    hex('0003 0001 00000005 ffff ffffffff'),
  );
  const versions = { apiKeys: [{ apiKey: 18, maxVersion: 4 }], finalizedFeaturesEpoch: 1n };
  assert.deepEqual(
    concatBytes(encodeResponse(ApiVersions, { version: 3, correlationId: 5 }, versions)),
    hex('0000001d 00000005 0000 02 0012 0000 0004 00 00000000 01 01 08 0000000000000001'),
  );
});

test('a declared count or length is checked before it is used', () => {
  const cases = {
    '0003 0001 00000005 ffff 7fffffff': /more than 200000 array elements/,
    '0003 0001 00000005 ffff 00000002 7fff': /ends inside a field/,
    '0003 0000 00000005 ffff ffffffff': /topics is null/,
    '0003 0009 00000005 ffff ffffffffff01': /longer than 5 bytes/,
    '0063 0000 00000005 ffff': /API 99 is not supported/,
    '0000 0002 00000005 ffff': /Produce version 2 is not supported: expected 3 to 13/,
  };
  for (const [bytes, message] of Object.entries(cases)) assert.throws(() => decodeRequest(hex(bytes)), { message });
});

test('a later version of ApiVersions is recognized without being decoded', () => {
  const { api, version, correlationId, body } = decodeRequest(hex('0012 0063 00000005 ffff 99'));
  assert.deepEqual([api.name, version, correlationId, body], ['ApiVersions', 0, 5, undefined]);
});

test("every producer ID and epoch fits Kafka's fields", async () => {
  const identities = fc.record(
    { producerId: fc.bigInt(1n, 2n ** 53n), producerEpoch: fc.integer({ min: 0, max: 2 ** 32 - 1 }) },
    { noNullPrototype: true },
  );
  await fc.assert(
    fc.property(identities, fc.bigInt(-1_000n, 2n ** 44n), (identity, issuedSince) => {
      const kafka = toKafkaIdentity(identity);
      assert.ok(kafka.producerId < 2n ** 63n && kafka.producerEpoch < 2 ** 15);
      assert.deepEqual(fromKafkaIdentity(kafka, identity.producerId + issuedSince), identity);
    }),
  );
});

test('a nullable structure starts with -1 or 1', () => {
  const endOf = (assignment, length) =>
    unsized(encodeResponse(ConsumerGroupHeartbeat, { version: 1, correlationId: 1 }, { assignment })).slice(-length);
  assert.deepEqual(endOf(null, 3), hex('00 ff 00'));
  assert.deepEqual(endOf({ topicPartitions: [] }, 5), hex('00 01 01 00 00'));
});
