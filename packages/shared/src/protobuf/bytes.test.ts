import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import {
  fieldTag,
  varintSize,
  viewOf,
  WireReader,
  WireWriter,
  wireBytes,
  wireFixed32,
  wireFixed64,
  wireVarint,
  writePaddedVarint,
  writeVarint,
} from './bytes.ts';

const safe = fc.oneof(fc.nat(300), fc.maxSafeInteger().map(Math.abs));
const isMalformed = { name: 'DomainError', code: 'INVALID_REQUEST' };

describe('varints', () => {
  test('known encodings', () => {
    const cases: readonly [number, readonly number[]][] = [
      [0, [0]],
      [1, [1]],
      [127, [127]],
      [128, [0x80, 1]],
      [150, [0x96, 1]],
      [300, [0xac, 2]],
      [2 ** 32, [0x80, 0x80, 0x80, 0x80, 0x10]],
      [Number.MAX_SAFE_INTEGER, [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x0f]],
    ];
    for (const [value, encoded] of cases) {
      assert.deepEqual([...new WireWriter().varint(value).finish()], encoded, `${value}`);
      assert.equal(new WireReader(Uint8Array.from(encoded)).varint(), value);
      assert.equal(new WireReader(Uint8Array.from(encoded)).varint64(), BigInt(value));
      assert.equal(varintSize(value), encoded.length);
    }
  });

  test('round-trip with the size that varintSize predicts', async () => {
    await fc.assert(
      fc.property(safe, (value) => {
        const target = new Uint8Array(12);
        const end = writeVarint(target, 1, value);
        assert.equal(end - 1, varintSize(value));
        const reader = new WireReader(target, 1, end);
        assert.equal(reader.varint(), value);
        assert.ok(reader.done);
      }),
    );
  });

  test("round-trip at 64 bits, with negative values in two's complement", async () => {
    await fc.assert(
      fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n - 1n }), (value) => {
        const reader = new WireReader(new WireWriter().varint64(value).finish());
        assert.equal(reader.varint64(), BigInt.asUintN(64, value));
        assert.ok(reader.done);
      }),
    );
  });

  test('signed ones keep their sign at every length', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.integer(), fc.maxSafeInteger()), (value) => {
        const reader = new WireReader(new WireWriter().varint64(BigInt(value)).finish());
        assert.equal(reader.signedVarint(), value);
        assert.ok(reader.done);
      }),
    );
  });

  test('can be padded to a given width without changing their value', async () => {
    await fc.assert(
      fc.property(fc.nat(2 ** 28 - 1), fc.integer({ min: 4, max: 10 }), (value, width) => {
        const target = new Uint8Array(width).fill(0xaa);
        assert.equal(writePaddedVarint(target, 0, value, width), width);
        const reader = new WireReader(target);
        assert.equal(reader.varint(), value);
        assert.ok(reader.done);
        assert.equal(new WireReader(target).varint64(), BigInt(value));
      }),
    );
    assert.throws(() => writePaddedVarint(new Uint8Array(4), 0, 128, 1), RangeError);
    assert.throws(() => writePaddedVarint(new Uint8Array(4), 0, 2 ** 28, 4), RangeError);
  });

  test('are rejected if they are too large, too long or truncated', () => {
    const over = new WireWriter().varint64(2n ** 53n).finish();
    assert.throws(() => new WireReader(over).varint(), isMalformed);
    assert.equal(new WireReader(over).varint64(), 2n ** 53n);
    const endless = new Uint8Array(11).fill(0x80);
    for (const read of ['varint', 'varint64'] as const) {
      assert.throws(() => new WireReader(endless)[read](), isMalformed);
      assert.throws(() => new WireReader(Uint8Array.of(0x80))[read](), isMalformed);
      assert.throws(() => new WireReader(Uint8Array.of())[read](), isMalformed);
    }
    assert.throws(() => new WireReader(endless).skip(wireVarint), isMalformed);
  });
});

type Field =
  | { readonly type: typeof wireVarint; readonly number: number; readonly value: number }
  | { readonly type: typeof wireFixed64; readonly number: number; readonly value: bigint }
  | { readonly type: typeof wireBytes; readonly number: number; readonly value: Uint8Array }
  | { readonly type: typeof wireFixed32; readonly number: number; readonly value: number };

const plain = { noNullPrototype: true } as const;
const word64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const fieldNumber = fc.integer({ min: 1, max: 2 ** 29 - 1 });
const anyField: fc.Arbitrary<Field> = fc.oneof(
  fc.record({ type: fc.constant(wireVarint), number: fieldNumber, value: safe }, plain),
  fc.record({ type: fc.constant(wireFixed64), number: fieldNumber, value: word64 }, plain),
  fc.record({ type: fc.constant(wireBytes), number: fieldNumber, value: fc.uint8Array({ maxLength: 300 }) }, plain),
  fc.record({ type: fc.constant(wireFixed32), number: fieldNumber, value: fc.nat(2 ** 32 - 1) }, plain),
);

function write(writer: WireWriter, field: Field): void {
  writer.varint(fieldTag(field.number, field.type));
  if (field.type === wireVarint) writer.varint(field.value);
  else if (field.type === wireFixed64) writer.fixed64(field.value);
  else if (field.type === wireFixed32) writer.fixed32(field.value);
  else writer.varint(field.value.length).raw(field.value);
}

function read(reader: WireReader): Field {
  const tag = reader.varint();
  const number = Math.floor(tag / 8);
  const type = tag % 8;
  if (type === wireVarint) return { type, number, value: reader.varint() };
  if (type === wireFixed64) return { type, number, value: reader.fixed64() };
  if (type === wireFixed32) return { type, number, value: reader.fixed32() };
  assert.equal(type, wireBytes);
  return { type: wireBytes, number, value: Uint8Array.from(reader.view()) };
}

describe('fields', () => {
  test('round-trip for any initial capacity and buffer position', async () => {
    await fc.assert(
      fc.property(fc.array(anyField, { maxLength: 20 }), fc.nat(40), fc.nat(9), (fields, capacity, offset) => {
        const writer = new WireWriter(capacity);
        for (const field of fields) write(writer, field);
        const message = writer.finish();
        assert.equal(message.length, writer.length);
        const inside = new Uint8Array(message.length + offset + 5).fill(0xff);
        inside.set(message, offset);
        const reader = new WireReader(inside, offset, offset + message.length);
        const back: Field[] = [];
        while (!reader.done) back.push(read(reader));
        assert.deepEqual(back, fields);
      }),
    );
  });

  test('are skipped to exactly the next one', async () => {
    await fc.assert(
      fc.property(anyField, (field) => {
        const writer = new WireWriter();
        write(writer, field);
        const reader = new WireReader(writer.finish());
        reader.skip(reader.varint() % 8);
        assert.ok(reader.done);
      }),
    );
  });

  test('with the same tag are skipped as a run, and a truncated one is rejected', async () => {
    const values = fc.array(fc.uint8Array({ maxLength: 200 }), { minLength: 1, maxLength: 20 });
    await fc.assert(
      fc.property(values, (run) => {
        const writer = new WireWriter();
        for (const value of run) writer.bytesField(7, value);
        const bytes = writer.varintField(1, 5).finish();
        const reader = new WireReader(bytes);
        assert.equal(reader.skipRun(7 * 8 + wireBytes), run.length);
        assert.equal(reader.position, bytes.length - 2);
        const cut = new WireReader(bytes, 0, bytes.length - 3);
        assert.throws(() => cut.skipRun(7 * 8 + wireBytes), isMalformed);
      }),
    );
  });

  test('are rejected if truncated at any byte, without reading past the end', async () => {
    await fc.assert(
      fc.property(anyField, fc.nat(), (field, seed) => {
        const writer = new WireWriter();
        write(writer, field);
        const whole = writer.finish();
        const end = seed % whole.length;
        assert.throws(() => read(new WireReader(whole, 0, end)), isMalformed);
        const reader = new WireReader(whole, 0, end);
        assert.throws(() => reader.skip(reader.varint() % 8), isMalformed);
      }),
    );
  });

  test('with an unknown or group wire type are rejected', () => {
    for (const type of [3, 4, 6, 7]) assert.throws(() => new WireReader(new Uint8Array(9)).skip(type), isMalformed);
  });

  test('are omitted if zero, as in proto3, but empty bytes are written', () => {
    const writer = new WireWriter().varintField(1, 0).varint64Field(2, 0n).bytesField(3, new Uint8Array());
    assert.deepEqual([...writer.finish()], [fieldTag(3, wireBytes), 0]);
    const filled = new WireWriter().varintField(1, 5).varint64Field(2, 6n).finish();
    assert.deepEqual([...filled], [8, 5, 16, 6]);
  });
});

test('transient writers do not overwrite each other, even when they outgrow their capacity', async () => {
  const cases = fc.array(fc.tuple(fc.nat(1_100), fc.uint8Array({ maxLength: 2_000, size: 'max' })), { size: 'medium' });
  await fc.assert(
    fc.property(cases, (messages) => {
      const writers = messages.map(([capacity]) => WireWriter.transient(capacity));
      const written = writers.map((writer, i) => writer.raw(messages[i][1]).finish());
      for (const [i, bytes] of written.entries()) assert.deepEqual(bytes, messages[i][1]);
    }),
  );
});

test('views share the memory of the message', () => {
  const message = new WireWriter().bytesField(1, Uint8Array.of(1, 2, 3)).finish();
  const reader = new WireReader(message);
  reader.varint();
  const view = reader.view();
  view[0] = 9;
  assert.equal(message[2], 9);
  assert.equal(viewOf(message.subarray(2)).getUint8(0), 9);
});

test('random bytes either parse or fail with INVALID_REQUEST', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      const reader = new WireReader(bytes);
      try {
        while (!reader.done) reader.skip(reader.varint() % 8);
      } catch (error) {
        assert.equal((error as { code?: string }).code, 'INVALID_REQUEST');
      }
      assert.ok(reader.position <= bytes.length);
    }),
  );
});

test('textField writes UTF-8 wherever the first non-ASCII character is', async () => {
  const beyond = fc.oneof(fc.constantFrom('', '\x7f', '\x80', '\ud800'), fc.string({ unit: 'binary' }));
  await fc.assert(
    fc.property(fc.string({ maxLength: 300, size: 'max' }), beyond, (head, tail) => {
      const writer = () => new WireWriter(1).varintField(1, 7);
      const expected = writer().bytesField(2, new TextEncoder().encode(head + tail));
      const written = writer().textField(2, head + tail);
      assert.deepEqual(written.finish(), expected.finish());
    }),
  );
});

test('a message that is written in place equals one that is copied', () => {
  for (const length of [0, 1, 124, 125, 126, 127, 128, 16_383, 16_384]) {
    const content = Uint8Array.from({ length }, (_, index) => index);
    const writer = new WireWriter(0);
    const [outer, inner] = [writer.beginMessage(20), writer.beginMessage(1)];
    writer.raw(content).endMessage(inner).endMessage(outer);
    const copied = new WireWriter().bytesField(20, new WireWriter().bytesField(1, content).finish());
    assert.deepEqual(writer.finish(), copied.finish());
  }
});
