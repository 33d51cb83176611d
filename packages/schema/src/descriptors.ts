/**
 * Reads the output of `buf build` or `protoc --include_imports`, and reduces it to the files that one message needs.
 * Options, such as protovalidate's rules, stay in those files as unknown fields, so the files that declare them can go.
 */
import {
  create,
  createFileRegistry,
  type DescField,
  type DescFile,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  toBinary,
} from '@bufbuild/protobuf';
import { nestedTypes } from '@bufbuild/protobuf/reflect';
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { DomainError, suggestion } from '@fleetmq/shared';
import type { SchemaDefinition } from './definition.ts';

export interface MessageType {
  readonly desc: DescMessage;
  readonly registry: FileRegistry;
}

const isLibrary = ({ proto }: DescFile): boolean => /^(google|buf)\//.test(proto.name);

/** Throws INVALID_REQUEST if the content is not a complete FileDescriptorSet, or lacks the message. */
export function loadMessageType({ content, message }: Omit<SchemaDefinition, 'format'>): MessageType {
  const registry = registryOf(content);
  const desc = registry.getMessage(message.replace(/^\./, ''));
  if (desc !== undefined) return { desc, registry };
  const names = [...registry].flatMap((type) =>
    type.kind === 'message' && !isLibrary(type.file) ? type.typeName : [],
  );
  const wanted = message.slice(0, 200);
  const likely = suggestion(names.find((name) => name.endsWith(`.${wanted}`)) ?? wanted, names);
  const hint = likely || `; it has ${names.slice(0, 20).join(', ') || 'none'}`;
  const problem =
    message === '' ? 'a protobuf schema needs the name of its message' : `the schema has no message ${wanted}`;
  throw new DomainError('INVALID_REQUEST', `${problem}${hint}`);
}

function registryOf(content: Uint8Array): FileRegistry {
  try {
    const set = fromBinary(FileDescriptorSetSchema, content);
    if (set.file.length === 0) throw new Error('it has no files');
    return createFileRegistry(set);
  } catch (error) {
    throw new DomainError(
      'INVALID_REQUEST',
      `the schema is not a binary FileDescriptorSet with all its imports (${(error as Error).message}): ` +
        'create one with "buf build -o schema.binpb" or "protoc --include_imports -o schema.binpb"',
    );
  }
}

/** Returns the message and every message that its fields lead to. */
export function reachableMessages(root: DescMessage): ReadonlySet<DescMessage> {
  const found = new Set([root]);
  for (const { fields } of found) for (const { message } of fields) if (message !== undefined) found.add(message);
  return found;
}

export function containsAny(desc: DescMessage): boolean {
  return [...reachableMessages(desc)].some(({ typeName }) => typeName === 'google.protobuf.Any');
}

/** Returns the user's files if the message contains an Any, which may hold any message of them. */
export function payloadFiles({ desc, registry }: MessageType): DescFile[] {
  return containsAny(desc) ? [...registry.files].filter((file) => !isLibrary(file)) : [];
}

/** Drops comments, services and unused files. Pruning the result again does not change it. Throws INVALID_REQUEST. */
export function pruneProtobuf(definition: Omit<SchemaDefinition, 'format'>): SchemaDefinition {
  const { desc, registry } = loadMessageType(definition);
  // A predefined rule of protovalidate is an extension of its rules.
  const definesRules = (file: DescFile): boolean =>
    file.extensions.some(({ extendee }) => extendee.typeName.startsWith('buf.validate.'));
  const imported = new Set([desc.file]);
  for (const { dependencies } of imported) for (const file of dependencies) imported.add(file);
  const ruleFiles = [...imported].filter((file) => file !== desc.file && definesRules(file));

  const kept = new Map<DescFile, readonly DescFile[]>();
  const keep = (file: DescFile): void => {
    if (kept.has(file)) return;
    const used = [...new Set([...filesUsedBy(file), ...(file === desc.file ? ruleFiles : [])])].sort(byName);
    for (const each of used) keep(each);
    kept.set(file, used);
  };
  for (const file of [desc.file, ...payloadFiles({ desc, registry }).sort(byName)]) keep(file);
  const file = [...kept].map(([{ proto }, used]) => {
    const { name, syntax, edition, options, messageType, enumType, extension } = proto;
    const dependency = used.map((each) => each.proto.name);
    const header = {
      name,
      dependency,
      ...(proto.package && { package: proto.package }),
      ...(syntax && { syntax }),
      ...(edition && { edition }),
    };
    return create(FileDescriptorProtoSchema, { ...header, options, messageType, enumType, extension });
  });
  const content = toBinary(FileDescriptorSetSchema, create(FileDescriptorSetSchema, { file }));
  return { format: 'protobuf', content, message: desc.typeName };
}

/** Returns the other files that define a type which this file refers to. */
function filesUsedBy(file: DescFile): readonly DescFile[] {
  const typeOf = (field: Pick<DescField, 'message' | 'enum'>) => field.message ?? field.enum ?? [];
  const types = [...nestedTypes(file)].flatMap((type) => {
    if (type.kind === 'message') return type.fields.flatMap(typeOf);
    return type.kind === 'extension' ? [type.extendee, typeOf(type)].flat() : [];
  });
  return types.map((type) => type.file).filter((each) => each !== file);
}

function byName(left: DescFile, right: DescFile): number {
  return left.proto.name < right.proto.name ? -1 : 1;
}
