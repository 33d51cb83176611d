import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { testSeed } from '@fleetmq/shared/testing/seed';
import * as fc from 'fast-check';
import { decompress } from './decompress.ts';
import { decodeText } from './encoding.ts';
import { InputError } from './input-error.ts';
import { elementsOf, membersOf, readJson } from './json-text.ts';
import { splitJson } from './json-values.ts';
import { splitLines, splitRawLines } from './lines.ts';

const latin1 = (text) => Buffer.from(text, 'latin1');
const utf16 = (text) => Buffer.from(text, 'utf16le');
const gzip = (text) => gzipSync(text);
const zstd = (text) => zstdCompressSync(text);

function chunksOf(input, size) {
  const bytes = Buffer.from(input);
  const starts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, n) => n * size);
  return Readable.from(starts.map((at) => bytes.subarray(at, at + size)));
}

/** Returns `line:text` for each piece, followed by the error if there is one. */
async function collect(pieces) {
  const seen = [];
  try {
    for await (const some of pieces) seen.push(...some.map(({ line, bytes }) => `${line}:${bytes}`));
  } catch (error) {
    assert.ok(error instanceof InputError, error);
    seen.push(error.message);
  }
  return seen;
}

const read = (split, input, size, encoding) => collect(split(decodeText(decompress(chunksOf(input, size)), encoding)));

async function assertPieces(split, input, expected, encoding) {
  for (const size of [1, 2, 3, 7, 1000]) {
    assert.deepEqual(
      await read(split, input, size, encoding),
      expected,
      `${JSON.stringify(`${input}`)} in chunks of ${size}`,
    );
  }
}

test('a file gives the same lines however it was saved, and wherever its chunks end', async () => {
  const text = 'café\n😀\nz\n';
  const saved = [
    text,
    'café\n😀\nz',
    'café\r\n😀\r\nz\r\n',
    'café\r😀\rz\r',
    'café\r😀\r\nz\n',
    `\ufeff${text}`,
    '\ufeffcafé\n\ufeff😀\nz\n',
    utf16('\ufeffcafé\r\n😀\r\nz\r\n'),
    utf16(`\ufeff${text}`).swap16(),
    gzip(text),
    gzip(utf16(`\ufeff${text}`)),
    Buffer.concat([gzip('café\n'), gzip('😀\nz\n')]),
    Buffer.concat([gzip('café\n'), Buffer.alloc(9), gzip('😀\nz\n'), Buffer.alloc(9)]),
    zstd(text),
    Buffer.concat([zstd('café\n'), zstd('😀\n'), zstd('z\n')]),
    Buffer.concat([latin1('\x50\x2a\x4d\x18\x02\0\0\0ab'), zstd(text)]),
  ];
  for (const input of saved) await assertPieces(splitLines, input, ['1:café', '2:😀', '3:z']);
  await assertPieces(splitLines, '', []);
  await assertPieces(splitLines, latin1('caf\xe9 \x80\n'), ['1:café €'], 'latin1');
  await assertPieces(splitLines, utf16('a\nb'), ['1:a', '2:b'], 'utf-16le');
  await assertPieces(splitLines, utf16('\ufeffa\nb').swap16(), ['1:a', '2:b'], 'utf-16');
  await assertPieces(splitLines, '\ufeffé', ['1:é'], 'latin1');
});

test('large compressed input comes out complete', async () => {
  const text = Array.from({ length: 30_000 }, (_, n) => `${n}\n`).join('');
  for (const compress of [gzip, zstd]) {
    const lines = await read(splitLines, Buffer.concat([compress(text), compress(text)]), 10_000);
    assert.deepEqual([lines.length, lines.at(-1)], [60_000, '60000:29999']);
  }
});

test('input that cannot be read is refused with its cause, and never yields a partial line', async () => {
  const cases = [
    [latin1('PK\x03\x04\x14\0\0\0\x08\0'), /ZIP archive/],
    [latin1('\xfd7zXZ\0\0\x04\xe6\xd6'), /xz/],
    ['BZh91AY&SY....', /bzip2/],
    [gzip(`${'name'.padEnd(257, '\0')}ustar\0`), /tar archive/],
    [gzip(gzip('a\n')), /compressed twice/],
    [gzip('one long line').subarray(0, -10), /gzip input is truncated/],
    [zstd('one long line').subarray(0, -3), /zstd input is truncated/],
    [Buffer.concat([zstd('no line ending'), latin1('trailing text')]), /zstd input is truncated or corrupt/],
    [Buffer.alloc(21 * 2 ** 20, 'x'), /^line 1: it is longer than 20 MiB/],
  ];
  for (const [input, pattern] of cases) {
    const [first, ...rest] = await read(splitLines, input, 2 ** 20);
    assert.match(first, pattern);
    assert.deepEqual(rest, []);
  }
  const invalid = (line) => `line ${line} or later: the input is not valid utf-16le`;
  const loneSurrogate = utf16('\ufeffa\nlong enough\ud800c\n');
  assert.deepEqual(await read(splitLines, loneSurrogate, 2), ['1:a', invalid(2)]);
  assert.deepEqual(await read(splitLines, loneSurrogate, 1000), ['the input is not valid utf-16le']);
  await assertPieces(splitLines, utf16('\ufeffa\nbc').subarray(0, -1), ['1:a', invalid(2)]);
});

test('raw lines keep every byte but LF', async () => {
  assert.deepEqual(await collect(splitRawLines(chunksOf('\ufeffa\r\n\nb\rc', 2))), ['1:\ufeffa\r', '2:', '3:b\rc']);
});

test('a short line is delivered without waiting for more input', async () => {
  const typed = new PassThrough();
  typed.write('a\n');
  const { value } = await splitLines(decodeText(decompress(typed))).next();
  assert.equal(`${value[0].bytes}`, 'a');
});

test('JSON values are split from lines, arrays and indented text', async () => {
  const cases = [
    ['{"a":1}\r\n\r\n  \r{"b":"}\\"["}\n', ['1:{"a":1}', '4:{"b":"}\\"["}']],
    ['[{"a":[1]},\n2,"x,]"]', ['1:{"a":[1]}', '2:2', '2:"x,]"']],
    ['{\n"a":[\n{}\n]}\n{}{}', ['1:{\n"a":[\n{}\n]}', '5:{}', '5:{}']],
    ['[]\n[1]', ['2:1']],
    ['\ufeff{}\n\ufeff{}\n\ufeff[1]', ['1:{}', '2:{}', '3:1']],
    ['{}\noops, no\n{}', ['1:{}', '2:oops, no', '3:{}']],
    ['{"a":"cut\n{"a":1\n{}', ['1:{"a":"cut', '2:{"a":1\n', '3:{}']],
    ['[{},\n12', ['1:{}', 'line 2: the JSON array has no closing ]']],
  ];
  for (const [input, expected] of cases) await assertPieces(splitJson, input, expected);
});

test('any JSON array splits into its elements, as text', async () => {
  await fc.assert(
    fc.property(fc.array(fc.jsonValue()), fc.nat(2), fc.integer({ min: 1, max: 40 }), async (values, indent, size) => {
      const text = JSON.stringify(values, undefined, indent);
      const expected = values.map((value) => JSON.stringify(value));
      const found = [];
      for await (const some of splitJson(chunksOf(text, size))) found.push(...some.map(({ bytes }) => readJson(bytes)));
      assert.deepEqual(found, expected);
      assert.deepEqual(elementsOf(readJson(Buffer.from(text))), expected);
    }),
    { seed: testSeed },
  );
});

test('JSON text keeps its digits, key order and duplicates', () => {
  const json = readJson(Buffer.from('{ "b\\\\": 12345678901234567890, "2": [1.50, 1e400], "2": " x " }'));
  assert.deepEqual(membersOf(json), [
    ['b\\', '12345678901234567890'],
    ['2', '[1.50,1e400]'],
    ['2', '" x "'],
  ]);
});
