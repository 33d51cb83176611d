/** Checks that every reader can read a batch that a broker has verified, and that each rejection names its cause. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { constants, zstdCompressSync } from 'node:zlib';
import { seededRandom, WireWriter } from '@fleetmq/shared';
import { nodeCodecs, zstdByZlib } from './codecs/node.ts';
import { webCodecs } from './codecs/web.ts';
import { inflateRecords, inflateRecordsInBackground } from './compression.ts';
import { codecId } from './layout.ts';
import { defaultInflationLimits } from './limits.ts';
import { inspectCompressed, verifyCompressed } from './verify.ts';

const field = (number, content) => Buffer.from(new WireWriter(16).bytesField(number, content).finish());
const record = (value) => field(7, field(2, value));
const records = Buffer.concat(Array.from({ length: 20 }, (_, i) => record(Buffer.from(`record ${i}, `.repeat(750)))));
const fixtures = JSON.parse(readFileSync(new URL('./testing/foreign-frames.json', import.meta.url), 'utf8'));
const readers = [...nodeCodecs.values(), ...webCodecs.values(), zstdByZlib];

function foreign(name) {
  const bytes = new Uint8Array(Buffer.from(fixtures[name], 'base64'));
  return { codec: codecId[name.split(' ')[0]], bytes, recordCount: 20 };
}

function compressed(codec, content, recordCount = 1) {
  return { codec: codec.id, bytes: codec.compress(content), recordCount };
}

async function assertAllRead({ codec, bytes }, expected, what = '') {
  for (const reader of readers.filter(({ id }) => id === codec)) {
    for (const inflate of reader.background ? [inflateRecords, inflateRecordsInBackground] : [inflateRecords]) {
      const actual = await inflate(reader, bytes, defaultInflationLimits);
      assert.ok(Buffer.compare(actual, expected) === 0, `a reader returns other bytes ${what}`);
    }
  }
}

function isAccepted(batch, codecs) {
  try {
    inspectCompressed(batch, codecs);
    verifyCompressed(batch, codecs);
    return true;
  } catch (error) {
    assert.match(error.code, /^(CORRUPT_BATCH|RECORD_TOO_LARGE)$/, error.stack);
    return false;
  }
}

const corrupt = (message) => ({ code: 'CORRUPT_BATCH', message });
const tooLarge = { code: 'RECORD_TOO_LARGE', message: /decompresses to more than the limit of \d+ bytes/ };

const refusedByHeader = {
  'zstd with a 16 MiB window': corrupt(/window of 16777216 bytes/),
  'zstd with a dictionary': corrupt(/dictionary/),
  'zstd after a skippable frame': corrupt(/skippable/),
  'zstd before a skippable frame': corrupt(/skippable/),
  'zstd in two frames': corrupt(/concatenated/),
  'zstd of 5 MB with a content size': tooLarge,
  'lz4 as a raw block': corrupt(/not in the lz4 frame format/),
  'lz4 after a skippable frame': corrupt(/skippable/),
  'lz4 in two frames': corrupt(/concatenated/),
  'snappy as a framed stream': corrupt(/use the raw block format/),
};
const refusedByContent = {
  'zstd with an undeclared dictionary': corrupt(/dictionary/),
  'zstd of 5 MB without a content size': tooLarge,
};
const readable = Object.keys(fixtures).filter((name) => !(name in refusedByHeader || name in refusedByContent));

for (const name of readable) {
  test(`${name} is accepted, and every reader reads it`, async () => {
    const batch = foreign(name);
    assert.ok(inspectCompressed(batch, nodeCodecs) >= records.length);
    assert.equal(verifyCompressed(batch, nodeCodecs), records.length);
    await assertAllRead(batch, records);
  });
}

for (const [name, error] of Object.entries(refusedByHeader)) {
  test(`${name} is refused without decompressing`, () => {
    assert.throws(() => inspectCompressed(foreign(name), nodeCodecs), error);
  });
}

for (const [name, error] of Object.entries(refusedByContent)) {
  test(`${name} is refused`, () => assert.throws(() => verifyCompressed(foreign(name), nodeCodecs), error));
}

test('an LZ4 header that declares 5 MB or a dictionary is refused without decompressing', () => {
  const large = foreign('lz4 with linked blocks');
  new DataView(large.bytes.buffer).setUint32(6, 5_000_000, true);
  assert.throws(() => inspectCompressed(large, nodeCodecs), tooLarge);
  const withDictionary = foreign('lz4 with independent blocks');
  withDictionary.bytes[4] |= 1;
  assert.throws(() => inspectCompressed(withDictionary, nodeCodecs), corrupt(/dictionary/));
});

test('an empty LZ4 block does not end the frame', async () => {
  const { codec, bytes } = foreign('lz4 with independent blocks');
  const padded = { codec, bytes: Uint8Array.of(...bytes.subarray(0, 7), 0, 0, 0, 0x80, ...bytes.subarray(7)) };
  await assertAllRead(padded, records);
});

test('a zstd window that is declared too small gives every reader the same bytes', async () => {
  const noise = seededRandom(1).bytes(1_200);
  const content = record(Buffer.concat([noise, Buffer.alloc(100), noise]));
  const frame = zstdByZlib.compress(content);
  // Replaces the single-segment flag with a window of 2,048 bytes, which is less than the frame's one block holds.
  const bytes = Uint8Array.of(...frame.subarray(0, 4), frame[4] & ~0x20, 0x08, ...frame.subarray(5));
  const batch = { codec: codecId.zstd, bytes, recordCount: 1 };
  assert.equal(verifyCompressed(batch, nodeCodecs), content.length);
  await assertAllRead(batch, content);
});

for (const codec of nodeCodecs.values()) {
  test(`${codec.name}: the records follow the rules of an uncompressed batch`, () => {
    const refuses = (content, recordCount, message) =>
      assert.throws(() => verifyCompressed(compressed(codec, content, recordCount), nodeCodecs), corrupt(message));
    refuses(records, 19, /record_count is 19, but the batch has 20/);
    refuses(records, 21, /record_count is 21/);
    refuses(Buffer.alloc(0), 1, /has 0 records/);
    refuses(records.subarray(0, -1), 20, /length/);
    refuses(field(15, Buffer.from('key')), 1, /tag 122/);
    refuses(field(7, Buffer.of(0x38, 5)), 1, /offset_delta/);
    refuses(field(7, Buffer.alloc(2_002, Buffer.of(0x1a, 0))), 1, /1000 headers/);
    refuses(field(7, field(3, field(1, Buffer.of(0xff)))), 1, /UTF-8/);
  });

  test(`${codec.name}: a batch may decompress to 4,128,768 bytes and no more`, () => {
    const ofSize = (size) => {
      const value = Buffer.alloc(size - 10);
      value.set(seededRandom(1).bytes(20_000));
      return compressed(codec, record(value));
    };
    assert.equal(verifyCompressed(ofSize(4_128_768), nodeCodecs), 4_128_768);
    assert.throws(() => verifyCompressed(ofSize(4_128_769), nodeCodecs), tooLarge);
  });
}

test('a truncated frame is refused, with or without the addons', () => {
  for (const batch of readable.map(foreign)) {
    for (const length of [1, 4, 5, 6, 8, batch.bytes.length >> 1, -4, -3, -1]) {
      const truncated = { ...batch, bytes: batch.bytes.subarray(0, length) };
      assert.ok(!isAccepted(truncated, nodeCodecs) && !isAccepted(truncated, webCodecs));
    }
  }
});

test('a corrupted frame is either refused or read identically by every reader', async () => {
  const random = seededRandom(7);
  const counts = { accepted: 0, refused: 0 };
  for (const name of readable) {
    for (let run = 0; run < 30; run++) {
      const batch = foreign(name);
      const [low, high, bit] = random.bytes(3);
      // Every other change is in the first 16 bytes, where the frame's options are.
      const at = run % 2 === 0 ? low % 16 : (low + 256 * high) % batch.bytes.length;
      batch.bytes[at] ^= 1 << (bit % 8);
      const what = `(${name}, bit ${bit % 8} of byte ${at})`;
      const accepted = isAccepted(batch, nodeCodecs);
      counts[accepted ? 'accepted' : 'refused']++;
      // A broker without addons verifies zstd with node:zlib, and the others with the JavaScript codecs.
      assert.equal(isAccepted(batch, new Map([...webCodecs, [codecId.zstd, zstdByZlib]])), accepted, what);
      if (accepted) await assertAllRead(batch, nodeCodecs.get(batch.codec).decompress(batch.bytes, 2 ** 20), what);
    }
  }
  assert.ok(counts.accepted > 10 && counts.refused > 10, JSON.stringify(counts));
});

/** Text over an alphabet of the given size, skewed so that Huffman coding pays. */
function skewedText(random, length, alphabet) {
  return random.bytes(length).map((byte, at, all) => Math.floor((byte * (all[at + 1] ?? 0) * alphabet) / 65_536));
}

test('zstd literals are accepted in every form that libzstd writes', () => {
  const random = seededRandom(2);
  for (const length of [10, 100, 250, 900, 5_000, 40_000, 140_000]) {
    for (const alphabet of [1, 3, 12, 60, 130, 256]) {
      for (const level of [1, 7]) {
        const content = record(skewedText(random, length, alphabet));
        const bytes = zstdCompressSync(content, { params: { [constants.ZSTD_c_compressionLevel]: level } });
        assert.equal(verifyCompressed({ codec: codecId.zstd, bytes, recordCount: 1 }, nodeCodecs), content.length);
      }
    }
  }
});

test('corrupt zstd literals are refused, although libzstd would decode them', async () => {
  const original = compressed(zstdByZlib, record(skewedText(seededRandom(3), 1_000, 60)));
  let refused = 0;
  for (let at = 0; at < original.bytes.length; at += 2) {
    const batch = { ...original, bytes: original.bytes.with(at, original.bytes[at] ^ 0x10) };
    if (isAccepted(batch, nodeCodecs)) await assertAllRead(batch, zstdByZlib.decompress(batch.bytes, 2 ** 20));
    else refused++;
  }
  assert.ok(refused > 30, `${refused} refused`);
});
