/**
 * Converts text to UTF-8 and removes its byte order mark (BOM). A BOM decides the encoding, as in browsers, and otherwise the
 * caller does. Input for which neither names one passes through unchanged, and whatever parses it checks that it is UTF-8.
 */
import { getBOMEncoding } from '@fleetmq/shared/runtime/text-file';
import { InputError } from './input-error.ts';
import { peek } from './peek.ts';

/** @param encoding A label that `TextDecoder` knows, such as `latin1` or `utf-16le`. */
export async function* decodeText(chunks: AsyncIterable<Buffer>, encoding?: string): AsyncGenerator<Buffer> {
  const { head, all } = await peek(chunks);
  const label = getBOMEncoding(Buffer.from(head, 'latin1')) ?? encoding;
  if (label === undefined) return yield* all;
  const decoder = new TextDecoder(label, { fatal: true });
  const decode = (chunk?: Buffer): Buffer => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch {
      throw new InputError(`the input is not valid ${decoder.encoding}`, 'save the file as UTF-8');
    }
  };
  for await (const chunk of all) yield decode(chunk);
  yield decode();
}
