/**
 * Checks what libzstd skips and other zstd decoders do not. Its fast Huffman decoder does not test that a stream of
 * literals ends exactly with its last symbol, so it returns wrong bytes for many corrupt frames that fzstd refuses.
 * Running fzstd instead would cost many times as much as this check, which only adds up the lengths of the codes.
 *
 * The frame must already have been decompressed by libzstd, which validates the headers and tables that are read here.
 * Format: RFC 8878, sections 3.1.1.3.1 (literals), 4.1.1 (FSE tables) and 4.2 (Huffman coding).
 */
import { viewOf } from '@fleetmq/shared';
import { corruptBatch } from '../limits.ts';
import { readZstdFrame } from './zstd-frame.ts';

const literalsType = { raw: 0, rle: 1, compressed: 2, treeless: 3 } as const;
const codeBitsMax = 11;
const symbolsMax = 256;

/** Maps the next 11 bits of a stream to the length of the code that they begin with. */
type CodeLengths = Uint8Array;

/** Implements `Codec.checkPortable`. */
export function checkZstdLiterals(bytes: Uint8Array): void {
  const lengths: CodeLengths = new Uint8Array(2 ** codeBitsMax);
  readZstdFrame(bytes, Number.POSITIVE_INFINITY, (start, size) => {
    if (size === 0) throw corruptBatch('the zstd frame has an empty compressed block');
    const { type, streams, count, from, to } = readLiteralsHeader(bytes, start);
    if (type === literalsType.compressed)
      checkStreams(bytes, readTree(bytes, from, lengths), to, streams, count, lengths);
    if (type === literalsType.treeless) checkStreams(bytes, from, to, streams, count, lengths);
    // This is valid, but no known encoder writes it and fzstd misreads it.
    if (bytes[to] === 0x80 && bytes[to + 1] === 0)
      throw corruptBatch('a zstd block uses two bytes to count no sequences');
  });
}

/** The section's content is `bytes[from, to)`, and holds `count` literals. */
function readLiteralsHeader(bytes: Uint8Array, start: number) {
  const type = (bytes[start] as number) & 3;
  const format = ((bytes[start] as number) >> 2) & 3;
  if (type >= literalsType.compressed) {
    const width = [10, 10, 14, 18][format] as number;
    const from = start + (4 + 2 * width) / 8;
    const [count, size] = [bitsAt(bytes, start * 8 + 4, width), bitsAt(bytes, start * 8 + 4 + width, width)];
    return { type, streams: format === 0 ? 1 : 4, count, from, to: from + size };
  }
  const width = [5, 12, 5, 20][format] as number;
  const from = start + Math.ceil(width / 8);
  const count = bitsAt(bytes, from * 8 - width, width);
  return { type, streams: 0, count, from, to: from + (type === literalsType.rle ? 1 : count) };
}

function checkStreams(
  bytes: Uint8Array,
  from: number,
  to: number,
  streams: number,
  count: number,
  lengths: CodeLengths,
): void {
  const perStream = Math.ceil(count / streams);
  let start = from + 2 * (streams - 1);
  for (let i = 0; i < streams - 1; i++) {
    const end = start + viewOf(bytes).getUint16(from + 2 * i, true);
    checkStream(bytes, start, end, perStream, lengths);
    start = end;
  }
  checkStream(bytes, start, to, count - perStream * (streams - 1), lengths);
}

/**
 * A stream is read backward. Bits before its start may be looked at, but they never decide the length of a valid code.
 */
function checkStream(bytes: Uint8Array, start: number, end: number, count: number, lengths: CodeLengths): void {
  const view = viewOf(bytes);
  const startBit = start * 8;
  let bit = markerBit(bytes, end);
  let left = count;
  for (; left > 0 && bit > startBit; left--) {
    const next = view.getUint32((bit >> 3) - 3, true) >>> (24 + (bit & 7) - codeBitsMax);
    bit -= lengths[next & (2 ** codeBitsMax - 1)] as number;
  }
  if (left !== 0 || bit !== startBit || bytes[end - 1] === 0) throw corruptBatch('the zstd frame has corrupt literals');
}

/** Fills `lengths` from a Huffman tree description and returns the position after it. */
function readTree(bytes: Uint8Array, at: number, lengths: CodeLengths): number {
  const header = bytes[at] as number;
  const end = at + 1 + (header < 128 ? header : Math.ceil((header - 127) / 2));
  const weights =
    header < 128
      ? readCodedWeights(bytes, at + 1, end)
      : Array.from({ length: header - 127 }, (_, i) => bitsAt(bytes, (at + 1) * 8 + 4 * (i ^ 1), 4));
  const total = weights.reduce((sum, weight) => sum + ((1 << weight) >> 1), 0);
  const treeBits = highestBit(total) + 1;
  if (treeBits > codeBitsMax) throw corruptBatch(`the zstd frame has Huffman codes of more than ${codeBitsMax} bits`);
  // The last weight is implied: it brings the total to a power of two.
  weights.push(highestBit((1 << treeBits) - total) + 1);
  let filled = 0;
  for (let length = treeBits; length > 0; length--) {
    const codes = weights.reduce((sum, weight) => sum + (weight === treeBits + 1 - length ? 1 : 0), 0);
    const next = filled + (codes << (codeBitsMax - length));
    lengths.fill(length, filled, next);
    filled = next;
  }
  return end;
}

/** Decodes FSE-coded weights: two states take turns until the stream runs out. */
function readCodedWeights(bytes: Uint8Array, start: number, end: number): number[] {
  const { accuracy, probabilities, endBit } = readDistribution(bytes, start);
  const table = fseTable(accuracy, probabilities);
  let bit = markerBit(bytes, end);
  const nextState = (base: number, width: number): FseState => {
    bit -= width;
    return table[base + bitsAt(bytes, bit, width)] as FseState;
  };
  let current = nextState(0, accuracy);
  let other = nextState(0, accuracy);
  const weights: number[] = [];
  do {
    weights.push(current.symbol);
    [current, other] = [other, nextState(current.base, current.width)];
  } while (bit >= Math.ceil(endBit / 8) * 8 && weights.length < symbolsMax);
  weights.push(current.symbol);
  return weights;
}

/** A probability of -1 means "less than 1". */
function readDistribution(bytes: Uint8Array, start: number) {
  const accuracy = bitsAt(bytes, start * 8, 4) + 5;
  const probabilities: number[] = [];
  let bit = start * 8 + 4;
  for (let remaining = 1 << accuracy; remaining > 0;) {
    const shortWidth = highestBit(remaining + 1);
    const shortValues = (2 << shortWidth) - 2 - remaining;
    const short = bitsAt(bytes, bit, shortWidth);
    const isHigh = short >= shortValues && bitsAt(bytes, bit + shortWidth, 1) === 1;
    const probability = (isHigh ? short + (1 << shortWidth) - shortValues : short) - 1;
    bit += short < shortValues ? shortWidth : shortWidth + 1;
    remaining -= Math.abs(probability);
    probabilities.push(probability);
    for (let repeats = 3; probability === 0 && repeats === 3; bit += 2) {
      repeats = bitsAt(bytes, bit, 2);
      probabilities.push(...new Array<number>(repeats).fill(0));
    }
  }
  return { accuracy, probabilities, endBit: bit };
}

interface FseState {
  readonly symbol: number;
  /** The next state is `base` plus the next `width` bits. */
  readonly base: number;
  readonly width: number;
}

function fseTable(accuracy: number, probabilities: readonly number[]): FseState[] {
  const size = 1 << accuracy;
  const symbols = new Array<number>(size).fill(0);
  let limit = size;
  for (const [symbol, probability] of probabilities.entries()) if (probability < 0) symbols[--limit] = symbol;
  let position = 0;
  for (const [symbol, probability] of probabilities.entries()) {
    for (let i = 0; i < probability; i++) {
      symbols[position] = symbol;
      do position = (position + (size >> 1) + (size >> 3) + 3) & (size - 1);
      while (position >= limit);
    }
  }
  const ranks = probabilities.map(Math.abs);
  return symbols.map((symbol) => {
    const rank = (ranks[symbol] as number)++;
    const width = accuracy - highestBit(rank);
    return { symbol, base: (rank << width) - size, width };
  });
}

/** Returns the position of the highest set bit in the byte before `end`, which marks where a backward stream begins. */
function markerBit(bytes: Uint8Array, end: number): number {
  return (end - 1) * 8 + highestBit(bytes[end - 1] as number);
}

/** Returns up to 24 little-endian bits from a bit position. */
function bitsAt(bytes: Uint8Array, bit: number, width: number): number {
  let word = 0;
  for (let i = 0; i < 4; i++) word |= (bytes[(bit >> 3) + i] ?? 0) << (8 * i);
  return (word >>> (bit & 7)) & ((1 << width) - 1);
}

function highestBit(value: number): number {
  return 31 - Math.clz32(value);
}
