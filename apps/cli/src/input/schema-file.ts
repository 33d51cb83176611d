/** Reads the file of `fleetmq schema set` and `check`. Its content decides its format, so pipes work too. */
import { isUtf8 } from 'node:buffer';
import { Readable } from 'node:stream';
import { fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { decompress } from './decompress.ts';
import { decodeText } from './encoding.ts';
import { InputError } from './input-error.ts';

export type SchemaFile = { readonly protobuf: Uint8Array } | { readonly jsonSchema: string };

/** The descriptor set of a whole repository is far larger than what is stored of it. */
const fileMiBMax = 128;
const build =
  'run "buf build -o schema.binpb" in the root directory of your .proto files, and give schema.binpb with --message';
const protoSource = /^\s*((syntax|edition)\s*=\s*["']|(message|enum)\s+\w+\s*\{)/m;

export async function readSchemaFile(chunks: AsyncIterable<Buffer>, encoding?: string): Promise<SchemaFile> {
  const bytes = await readAll(decompress(chunks));
  if (isDescriptorSet(bytes)) return { protobuf: bytes };
  const utf8 = await readAll(decodeText(Readable.from([bytes]), encoding));
  const text = utf8.toString();
  if (text.trim() === '') throw new InputError('the schema is empty', 'check the command or file that it comes from');
  const isBinary = /[^\P{Cc}\s\x7f-\x9f]/u.test(text);
  if (!isBinary && protoSource.test(text)) {
    throw new InputError('the schema is a .proto source file, which must be compiled first', build);
  }
  if (isBinary || !/^\s*([[{]|\/[/*]|true\s*$)/.test(text)) {
    throw new InputError(
      'the schema is neither an intact binary descriptor set nor JSON',
      `for protobuf, ${build}; a JSON Schema in YAML must be converted to JSON`,
    );
  }
  if (!isUtf8(utf8))
    throw new InputError('the schema is not UTF-8', "name the file's encoding, as in --encoding latin1");
  refuseOtherJson(parse(text));
  return { jsonSchema: text };
}

async function readAll(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (size > fileMiBMax * 2 ** 20) {
      throw new InputError(`the schema exceeds ${fileMiBMax} MiB`, 'build only its message, with buf build --type');
    }
    parts.push(chunk);
  }
  return Buffer.concat(parts);
}

/** The first byte of a descriptor set is a line feed, so only parsing tells it from text. */
function isDescriptorSet(bytes: Buffer): boolean {
  try {
    return fromBinary(FileDescriptorSetSchema, bytes).file.some(({ name }) => name.endsWith('.proto'));
  } catch {
    return false;
  }
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const advice = 'correct it; JSON allows neither comments nor trailing commas';
    throw new InputError(`the schema is not valid JSON: ${(error as Error).message}`, advice);
  }
}

/** JSON Schema ignores unknown keywords, so some of these would pass for a schema that allows everything. */
function refuseOtherJson(document: unknown): void {
  const { file, type, protocol } = Object(Array.isArray(document) ? document[0] : document);
  if (Array.isArray(file) && typeof file[0]?.name === 'string') {
    throw new InputError(
      'the schema is a Buf image in JSON, but it must be binary',
      'convert it with "buf build IMAGE.json -o schema.binpb", and give schema.binpb with --message',
    );
  }
  if (['record', 'enum', 'fixed'].includes(type) || typeof protocol === 'string') {
    throw new InputError(
      'the schema is an Avro schema, and Avro is not supported',
      'describe the values with protobuf or JSON Schema, or store Avro in a topic without a schema',
    );
  }
}
