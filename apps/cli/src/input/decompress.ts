/**
 * Decompresses gzip and zstd, and refuses other well-known binary formats by name, because splitting them into lines would store
 * garbage. Formats are recognized by their content, so pipes work too.
 */
import type { Transform } from 'node:stream';
import { createGunzip, createZstdDecompress, type Zlib } from 'node:zlib';
import { binaryFormatOf } from '@fleetmq/client/formats';
import { InputError } from './input-error.ts';
import { peek } from './peek.ts';

type Decoder = Transform & Zlib;

const decoders = { gzip: createGunzip, zstd: createZstdDecompress };

/** Passes uncompressed input through unchanged. */
export async function* decompress(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const outer = await peek(chunks);
  const codec = binaryFormatOf(outer.head)?.codec;
  const { head, all } = codec === undefined ? outer : await peek(decodeFrames(outer.all, codec, decoders[codec]));
  const inner = binaryFormatOf(head);
  if (inner?.codec !== undefined) throw new InputError('the input is compressed twice', `pipe it through ${codec} -dc`);
  if (inner !== undefined) throw new InputError(`the input is ${inner.what}`, inner.advice);
  yield* all;
}

/**
 * Node's decoders silently drop the rest of a chunk after a zstd frame, or after zero padding that follows a gzip member. Files
 * that were appended to have several frames, so whatever a decoder leaves unread goes to a new one.
 */
async function* decodeFrames(
  chunks: AsyncIterable<Buffer>,
  name: string,
  create: () => Decoder,
): AsyncGenerator<Buffer> {
  let decoder: Decoder | undefined;
  try {
    for await (let chunk of chunks) {
      while (chunk.length > 0) {
        if (decoder === undefined && chunk[0] === 0) {
          chunk = chunk.subarray(1);
          continue;
        }
        decoder ??= create();
        const before = decoder.bytesWritten;
        yield* outputOf(decoder, chunk, name);
        chunk = chunk.subarray(decoder.bytesWritten - before);
        if (chunk.length === 0) break;
        decoder.destroy();
        decoder = undefined;
      }
    }
    if (decoder !== undefined) yield* outputOf(decoder, undefined, name);
  } finally {
    decoder?.destroy();
  }
}

/** Gives the decoder one chunk, or the end of the input, and yields its output no faster than the caller takes it. */
async function* outputOf(decoder: Decoder, chunk: Buffer | undefined, name: string): AsyncGenerator<Buffer> {
  let isDone = false;
  let changed = Promise.withResolvers<void>();
  const wake = (): void => changed.resolve();
  const finish = (): void => {
    isDone = true;
    wake();
  };
  decoder.on('readable', wake).on('error', wake);
  if (chunk === undefined) decoder.once('end', finish).end();
  else decoder.write(chunk, finish);
  for (;;) {
    const output: Buffer | null = decoder.read();
    if (output !== null) {
      yield output;
    } else if (decoder.errored !== null) {
      const message = `the ${name} input is truncated or corrupt: ${decoder.errored.message}`;
      throw new InputError(message, 'get an intact copy of the file');
    } else if (isDone) {
      break;
    } else {
      changed = Promise.withResolvers();
      await changed.promise;
    }
  }
  decoder.off('readable', wake).off('error', wake);
}
