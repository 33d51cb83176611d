/** Conformance cases for messages that are compressed, or flagged as compressed. */
import { gzipSync } from 'node:zlib';
import { frame } from '../lane.ts';
import { asking, ok, refused, sends, unknownEncoding, type WireCase } from './cases.ts';
import { sized } from './framing-cases.ts';
import { conformanceLimits, encodeRequest, kinds } from './service.ts';

const readMax = conformanceLimits.readMaxBytes;
const gzip = { 'grpc-encoding': 'gzip' };

/** The same message, compressed. */
function gzipped(framed: Buffer): Buffer {
  return frame(gzipSync(framed.subarray(5)), 1);
}

const withoutEncoding: readonly WireCase[] = [undefined, 'identity'].flatMap((encoding) =>
  kinds.map(
    (kind): WireCase => ({
      name: `a message marked as compressed, with encoding ${encoding} (${kind})`,
      kind,
      headers: { 'grpc-encoding': encoding },
      steps: sends(frame(encodeRequest('a'), 1)),
      expect: refused(13, /compressed/),
    }),
  ),
);

const perKind: readonly WireCase[] = kinds.flatMap((kind): WireCase[] => [
  { name: `gzip (${kind})`, kind, headers: gzip, steps: sends(gzipped(asking('hello'))), expect: ok('hello') },
  { name: `gzip, not used (${kind})`, kind, headers: gzip, steps: sends(asking('hello')), expect: ok('hello') },
  { name: `gzip of nothing (${kind})`, kind, headers: gzip, steps: sends(gzipped(asking(''))), expect: ok('') },
  {
    name: `nothing marked as gzip (${kind})`,
    kind,
    headers: gzip,
    steps: sends(frame(new Uint8Array(), 1)),
    expect: ok(''),
  },
  {
    name: `marked as gzip, but none (${kind})`,
    kind,
    headers: gzip,
    steps: sends(frame(encodeRequest('a'), 1)),
    expect: refused(3, /gzip/),
  },
  {
    name: `gzip that is cut short (${kind})`,
    kind,
    headers: gzip,
    steps: sends(frame(gzipSync(encodeRequest('hello')).subarray(0, 15), 1)),
    expect: refused(3, /gzip/),
  },
  {
    name: `gzip of a message that is a byte over the size (${kind})`,
    kind,
    headers: gzip,
    steps: sends(gzipped(sized(readMax + 1, { say: ['a'] }))),
    expect: refused(8, /limit/),
  },
  {
    name: `compressed in an unknown way (${kind})`,
    kind,
    headers: { 'grpc-encoding': 'unheard-of' },
    steps: sends(frame(encodeRequest('a'), 1)),
    ...unknownEncoding('unheard-of'),
  },
]);

const others: readonly WireCase[] = [
  {
    name: 'gzip of a message of just the size that is allowed',
    kind: 'unary',
    headers: gzip,
    steps: sends(gzipped(sized(readMax, { say: ['a'] }))),
    expect: ok('a'),
  },
  {
    name: 'messages with gzip and without, in turn',
    kind: 'bidi',
    headers: gzip,
    steps: sends(Buffer.concat([gzipped(asking('a')), asking('b'), gzipped(asking('c')), gzipped(asking('d'))])),
    expect: ok('a', 'b', 'c', 'd'),
  },
  {
    name: 'a good message before one that is no gzip',
    kind: 'bidi',
    headers: gzip,
    steps: sends(gzipped(asking('a')), frame(encodeRequest('b'), 1)),
    expect: refused(3, /gzip/, ['a']),
  },
  {
    name: 'an unknown encoding, with a message that is not marked',
    kind: 'unary',
    headers: { 'grpc-encoding': 'deflate' },
    steps: sends(asking('a')),
    ...unknownEncoding('deflate'),
  },
  {
    name: 'encoding identity',
    kind: 'unary',
    headers: { 'grpc-encoding': 'identity', 'grpc-accept-encoding': 'identity' },
    steps: sends(asking('a')),
    expect: ok('a'),
  },
  {
    name: 'a caller that takes compressed answers gets plain ones',
    kind: 'serverStream',
    headers: { 'grpc-accept-encoding': 'gzip,deflate,identity' },
    steps: sends(asking({ say: ['a'.repeat(5_000), 'b'] })),
    expect: ok('a'.repeat(5_000), 'b'),
  },
];

export const encodingCases: readonly WireCase[] = [...withoutEncoding, ...perKind, ...others];
