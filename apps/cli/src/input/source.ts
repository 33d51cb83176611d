/**
 * Opens a command's input. This directory turns files as people save them into clean pieces, in stages that each take a stream
 * and return one:
 *
 *     openSource -> decompress -> decodeText -> splitLines or splitJson
 *
 * A stage yields the chunks that precede a fault before it throws `InputError`, and never yields a piece that the fault cut short.
 * No stage knows about records, topics or the command line's grammar.
 */
import { open } from 'node:fs/promises';
import { addAbortSignal, type Readable } from 'node:stream';
import { InputError } from './input-error.ts';

export interface Source extends Disposable {
  /** Call it once. The iteration throws as soon as `signal` aborts, even while it waits for input. */
  readonly read: (signal: AbortSignal) => AsyncIterable<Buffer>;
  /** The size of a regular file, or undefined for stdin and pipes. */
  readonly size: number | undefined;
  /** Bytes read so far, before decompression. */
  readonly bytesRead: () => number;
}

/** Opens the file at `path`, or stdin if the path is undefined or `-`. */
export async function openSource(path: string | undefined, stdin: Readable): Promise<Source> {
  const { stream, size } =
    path === undefined || path === '-' ? { stream: stdin, size: undefined } : await openFile(path);
  let bytesRead = 0;
  async function* read(signal: AbortSignal): AsyncGenerator<Buffer> {
    for await (const chunk of addAbortSignal(signal, stream)) {
      bytesRead += chunk.length;
      yield chunk;
    }
  }
  return { read, size, bytesRead: () => bytesRead, [Symbol.dispose]: () => stream.destroy() };
}

async function openFile(path: string): Promise<{ readonly stream: Readable; readonly size: number | undefined }> {
  const file = await open(path);
  const stats = await file.stat();
  if (stats.isDirectory()) {
    await file.close();
    throw new InputError(`${path} is a directory`, 'name a file inside it');
  }
  return {
    stream: file.createReadStream({ highWaterMark: 256 * 1024 }),
    size: stats.isFile() ? stats.size : undefined,
  };
}
