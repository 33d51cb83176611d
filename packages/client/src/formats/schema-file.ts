/** Recognizes a schema by its content, and explains the files that people mistake for one. */
import { fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';

export interface SchemaProblem {
  readonly problem: string;
  readonly advice: string;
}

/** The descriptor set of a whole repository is far larger than what is stored of it. */
export const schemaFileMiBMax = 128;

const protoSource = /^\s*((syntax|edition)\s*=\s*["']|(message|enum)\s+\w+\s*\{)/m;

/** The first byte of a descriptor set is a line feed, so only parsing tells it from text. */
export function isDescriptorSet(bytes: Uint8Array): boolean {
  try {
    return fromBinary(FileDescriptorSetSchema, bytes).file.some(({ name }) => name.endsWith('.proto'));
  } catch {
    return false;
  }
}

/**
 * Returns why a text that is not a descriptor set cannot be a JSON Schema either. `useBuilt` says how to pass the file
 * schema.binpb to the caller's interface.
 */
export function findSchemaProblem(text: string, useBuilt: string): SchemaProblem | undefined {
  const build = `run "buf build -o schema.binpb" in the root directory of your .proto files, and ${useBuilt}`;
  if (text.trim() === '')
    return { problem: 'the schema is empty', advice: 'check the command or file that it comes from' };
  const isBinary = /[^\P{Cc}\s\x7f-\x9f]/u.test(text);
  if (!isBinary && protoSource.test(text)) {
    return { problem: 'the schema is a .proto source file, which must be compiled first', advice: build };
  }
  if (isBinary || !/^\s*([[{]|\/[/*]|true\s*$)/.test(text)) {
    return {
      problem: 'the schema is neither an intact binary descriptor set nor JSON',
      advice: `for protobuf, ${build}; a JSON Schema in YAML must be converted to JSON`,
    };
  }
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    return {
      problem: `the schema is not valid JSON: ${(error as Error).message}`,
      advice: 'correct it; JSON allows neither comments nor trailing commas',
    };
  }
  return recognizeOtherJson(document, useBuilt);
}

/** JSON Schema ignores unknown keywords, so some of these would pass for a schema that allows everything. */
function recognizeOtherJson(document: unknown, useBuilt: string): SchemaProblem | undefined {
  const { file, type, protocol } = Object(Array.isArray(document) ? document[0] : document);
  if (Array.isArray(file) && typeof file[0]?.name === 'string') {
    return {
      problem: 'the schema is a Buf image in JSON, but it must be binary',
      advice: `convert it with "buf build IMAGE.json -o schema.binpb", and ${useBuilt}`,
    };
  }
  if (['record', 'enum', 'fixed'].includes(type) || typeof protocol === 'string') {
    return {
      problem: 'the schema is an Avro schema, and Avro is not supported',
      advice: 'describe the values with protobuf or JSON Schema, or store Avro in a topic without a schema',
    };
  }
  return undefined;
}
