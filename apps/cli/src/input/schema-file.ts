/** Reads the file of `fleetmq schema set` and `check`. Its content decides its format, so pipes work too. */
import { isUtf8 } from 'node:buffer';
import { Readable } from 'node:stream';
import { findSchemaProblem, isDescriptorSet, schemaFileMiBMax } from '@fleetmq/client/formats';
import { decompress } from './decompress.ts';
import { decodeText } from './encoding.ts';
import { InputError } from './input-error.ts';

export type SchemaFile = { readonly protobuf: Uint8Array } | { readonly jsonSchema: string };

export async function readSchemaFile(chunks: AsyncIterable<Buffer>, encoding?: string): Promise<SchemaFile> {
  const bytes = await readAll(decompress(chunks));
  if (isDescriptorSet(bytes)) return { protobuf: bytes };
  const utf8 = await readAll(decodeText(Readable.from([bytes]), encoding));
  const text = utf8.toString();
  const found = findSchemaProblem(text, 'give schema.binpb with --message');
  if (found !== undefined) throw new InputError(found.problem, found.advice);
  if (!isUtf8(utf8))
    throw new InputError('the schema is not UTF-8', "name the file's encoding, as in --encoding latin1");
  return { jsonSchema: text };
}

async function readAll(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (size > schemaFileMiBMax * 2 ** 20) {
      throw new InputError(
        `the schema exceeds ${schemaFileMiBMax} MiB`,
        'build only its message, with buf build --type',
      );
    }
    parts.push(chunk);
  }
  return Buffer.concat(parts);
}
