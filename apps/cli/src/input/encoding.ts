/**
 * Converts text to UTF-8 and removes its byte order mark (BOM). Only a BOM or the caller names an encoding: other input passes
 * through unchanged, whether or not it is valid UTF-8.
 */
import { markedEncodingOf } from '@fleetmq/client/formats';
import { InputError } from './input-error.ts';
import { peek } from './peek.ts';

/** @param encoding A label that `TextDecoder` knows, such as `latin1` or `utf-16le`. */
export async function* decodeText(chunks: AsyncIterable<Buffer>, encoding?: string): AsyncGenerator<Buffer> {
  const { head, all } = await peek(chunks);
  const marked = markedEncodingOf(head);
  if (marked === 'utf-32') throw new InputError('the input is UTF-32', 'pipe it through iconv -f UTF-32 -t UTF-8');
  // The label `utf-16` leaves the byte order to the BOM.
  const named = encoding === undefined || (/^utf-16$/i.test(encoding) && marked === 'utf-16be') ? marked : encoding;
  if (named === undefined) {
    refuseUnmarkedUtf16(head);
    return yield* all;
  }
  if (marked !== undefined && new TextDecoder(named).encoding !== marked) {
    throw new InputError(`the input has the byte order mark of ${marked}, not ${named}`, 'omit --encoding');
  }
  yield* transcode(all, named);
}

/** In UTF-16, every second byte of mostly Latin text is zero. */
function refuseUnmarkedUtf16(head: string): void {
  const zerosAt = (parity: number): number => [...head].filter((byte, at) => at % 2 === parity && byte === '\0').length;
  const [even, odd] = [zerosAt(0), zerosAt(1)];
  if (Math.max(even, odd) < Math.max(2, head.length / 4) || Math.min(even, odd) > 0) return;
  const encoding = odd > 0 ? 'utf-16le' : 'utf-16be';
  throw new InputError('the input looks like UTF-16 without a byte order mark', `pass --encoding ${encoding}`);
}

async function* transcode(chunks: AsyncIterable<Buffer>, encoding: string): AsyncGenerator<Buffer> {
  // The strict decoder detects a fault but returns nothing of its chunk. The lenient one shows how far the chunk was valid.
  const strict = new TextDecoder(encoding, { fatal: true });
  const lenient = new TextDecoder(encoding);
  function* decode(chunk: Buffer | undefined): Generator<Buffer> {
    const options = { stream: chunk !== undefined };
    const text = lenient.decode(chunk, options);
    try {
      strict.decode(chunk, options);
    } catch {
      yield Buffer.from(text.slice(0, text.indexOf('\ufffd')));
      throw new InputError(`the input is not valid ${strict.encoding}`, 'check the encoding of the file');
    }
    yield Buffer.from(text);
  }
  for await (const chunk of chunks) yield* decode(chunk);
  yield* decode(undefined);
}
