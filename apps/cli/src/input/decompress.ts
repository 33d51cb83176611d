/**
 * Decompresses gzip and zstd, and refuses other well-known binary formats by name, because splitting them into lines would store
 * garbage. Formats are recognized by their content, so pipes work too.
 */
import type { Transform } from 'node:stream';
import { createGunzip, createZstdDecompress, type Zlib } from 'node:zlib';
import { InputError } from './input-error.ts';
import { peek } from './peek.ts';

type Decoder = Transform & Zlib;

const decoders: readonly (readonly [signature: string, name: string, create: () => Decoder])[] = [
  ['\x1f\x8b', 'gzip', createGunzip],
  ['\x28\xb5\x2f\xfd', 'zstd', createZstdDecompress],
  // pzstd starts its output with a skippable frame.
  ['\x50\x2a\x4d\x18', 'zstd', createZstdDecompress],
];

const exportAsText = 'export it as text first';

const refused: readonly (readonly [offset: number, signature: string, what: string, advice: string])[] = [
  [0, '\x1f\x8b', 'compressed twice', 'pipe it through gzip -dc'],
  [0, '\x28\xb5\x2f\xfd', 'compressed twice', 'remove one layer of compression first'],
  [0, '\xfd7zXZ\0', 'compressed with xz', 'pipe it through xz -dc'],
  [4, '1AY&SY', 'compressed with bzip2', 'pipe it through bzip2 -dc'],
  [0, '\x04\x22\x4d\x18', 'compressed with LZ4', 'pipe it through lz4 -dc'],
  [0, '\xff\x06\0\0sNaPpY', 'compressed with Snappy', 'decompress it first'],
  [0, 'PK\x03\x04', 'a ZIP archive or an Office file', `pipe it through unzip -p, or ${exportAsText}`],
  [0, '7z\xbc\xaf\x27\x1c', 'a 7-Zip archive', 'extract it first'],
  [0, 'Rar!\x1a\x07', 'a RAR archive', 'extract it first'],
  [257, 'ustar\0', 'a tar archive', 'pipe it through tar -xO'],
  [257, 'ustar  \0', 'a tar archive', 'pipe it through tar -xO'],
  [0, '\xd0\xcf\x11\xe0', 'an Office file', exportAsText],
  [0, 'PAR1\x15', 'a Parquet file', exportAsText],
  [0, 'Obj\x01', 'an Avro file', exportAsText],
];

/** Passes uncompressed input through unchanged. */
export async function* decompress(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const outer = await peek(chunks);
  const [, name = '', create] = decoders.find(([signature]) => outer.head.startsWith(signature)) ?? [];
  const { head, all } = create === undefined ? outer : await peek(decodeFrames(outer.all, name, create));
  const [, , what, advice] = refused.find(([offset, signature]) => head.startsWith(signature, offset)) ?? [];
  if (what !== undefined) throw new InputError(`the input is ${what}`, advice);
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
