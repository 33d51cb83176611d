/** Describes which fields the values of a schema can have, so that a misspelled one is found before a record is read. */
import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf';
import { hasCustomJsonRepresentation } from '@bufbuild/protobuf/wkt';
import { resolvePointer } from '@fleetmq/schema';

/** Where a function returns undefined instead of a shape, the value could be anything. */
export interface Shape {
  /** The names that may follow a dot. Undefined if any name may. */
  readonly fields: readonly string[] | undefined;
  /** Whether the value may have other fields too, which the index syntax can then read. */
  readonly isOpen: boolean;
  /** Returns the shape of a field, or of an item if there is no name. */
  child(name: string | undefined): Shape | undefined;
  /** Explains why the value can never equal this literal, if that is so. */
  neverEquals?(literal: unknown): string | undefined;
}

const scalar: Shape = { fields: [], isOpen: false, child: () => undefined };

export function shapeOfMessage(desc: DescMessage): Shape | undefined {
  if (hasCustomJsonRepresentation(desc))
    return /\.(Any|Struct|Value|ListValue)$/.test(desc.typeName) ? undefined : scalar;
  return {
    fields: desc.fields.map(({ name }) => name),
    isOpen: false,
    child(name) {
      const field = desc.fields.find((each) => each.name === name);
      return field && shapeOfField(field);
    },
  };
}

function shapeOfField(field: DescField): Shape | undefined {
  const { fieldKind, message } = field;
  const leaf = { ...scalar, neverEquals: (literal: unknown) => neverEquals(field, literal) };
  const item = (): Shape | undefined => (message === undefined ? leaf : shapeOfMessage(message));
  if (fieldKind === 'list') return { fields: [], isOpen: false, child: item };
  return fieldKind === 'map' ? { fields: undefined, isOpen: true, child: item } : item();
}

/** Protobuf's JSON form has 64-bit integers in quotes, so a value that is copied from there needs them removed. */
function neverEquals(field: DescField, literal: unknown): string | undefined {
  const isNumber = typeof literal === 'number' || typeof literal === 'bigint';
  if (!isNumber && typeof literal !== 'string') return undefined;
  if (field.enum !== undefined) {
    const name = isNumber ? field.enum.value[Number(literal)]?.name : undefined;
    if (isNumber) return name && `${field.name} is compared by name: write "${name}"`;
    const names = field.enum.values.map((value) => value.name);
    return names.includes(literal) ? undefined : `${field.name} has no such value; its values are ${names.join(', ')}`;
  }
  const isText = field.scalar === ScalarType.STRING || field.scalar === ScalarType.BYTES;
  if (isText) return isNumber ? `${field.name} is a string: write the value in quotes` : undefined;
  return isNumber ? undefined : `${field.name} is not a string: write the value without quotes`;
}

/** With any of these, an object's fields are not all in its own `properties`. */
const addsFields = [
  'allOf',
  'anyOf',
  'oneOf',
  'if',
  'patternProperties',
  'dependencies',
  'dependentSchemas',
  '$dynamicRef',
];

/** `hops` counts the references that were followed to get here, because they may form a cycle. */
export function shapeOfJsonSchema(root: unknown, schema: unknown = root, hops = 0): Shape | undefined {
  const keywords: Record<string, unknown> = Object(schema);
  const { $ref, properties, additionalProperties, items, prefixItems } = keywords;
  if (hops > 20 || addsFields.some((keyword) => keyword in keywords)) return undefined;
  if (typeof $ref === 'string')
    return properties === undefined ? shapeOfJsonSchema(root, resolvePointer(root, $ref) ?? true, hops + 1) : undefined;
  if (properties === undefined) {
    if (items === undefined || prefixItems !== undefined) return undefined;
    return { fields: undefined, isOpen: true, child: () => shapeOfJsonSchema(root, items) };
  }
  const declared = new Map(Object.entries(Object(properties)));
  return {
    fields: additionalProperties ? undefined : [...declared.keys()],
    isOpen: additionalProperties !== false,
    child: (name) => shapeOfJsonSchema(root, declared.get(name ?? '') ?? true),
  };
}
