/** Decides which of Buf's WIRE_JSON rules a field breaks, given its two versions with the same number. */
import { type DescEnum, type DescField, ScalarType } from '@bufbuild/protobuf';
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt';

interface FieldRule {
  readonly rule: string;
  /** What the rule compares, as a message calls it. */
  readonly aspect: string;
  readonly describe: (field: DescField) => string;
  /** Without it, the two descriptions must be equal. */
  readonly allows?: (before: DescField, after: DescField) => boolean;
}

const fieldRules: readonly FieldRule[] = [
  { rule: 'FIELD_SAME_NAME', aspect: 'name', describe: (field) => field.name },
  { rule: 'FIELD_SAME_JSON_NAME', aspect: 'JSON name', describe: (field) => JSON.stringify(field.jsonName) },
  { rule: 'FIELD_SAME_ONEOF', aspect: 'oneof', describe: (field) => field.oneof?.name ?? '(none)' },
  { rule: 'FIELD_WIRE_JSON_COMPATIBLE_CARDINALITY', aspect: 'cardinality', describe: cardinality },
  { rule: 'FIELD_WIRE_JSON_COMPATIBLE_TYPE', aspect: 'type', describe: describeType, allows: compatibleTypes },
  { rule: 'FIELD_SAME_DEFAULT', aspect: 'default', describe: describeDefault, allows: sameDefault },
];

/** The integer types that have the same encoding as another, on the wire and in JSON. */
const interchangeable = new Map([
  [ScalarType.UINT32, ScalarType.INT32],
  [ScalarType.UINT64, ScalarType.INT64],
  [ScalarType.SFIXED32, ScalarType.FIXED32],
  [ScalarType.SFIXED64, ScalarType.FIXED64],
]);

/** Each `change` is a phrase that follows the field's name. */
export function fieldChanges(before: DescField, after: DescField): { rule: string; change: string }[] {
  return fieldRules
    .filter(({ describe, allows }) => !(allows?.(before, after) ?? describe(before) === describe(after)))
    .map(({ rule, aspect, describe }) => {
      const replace = `, or replace the field with one that has a new name and number, and reserve ${before.number} and "${before.name}"`;
      const remedy = `restore the ${aspect}${cardinality(before) === 'required' ? '' : replace}`;
      return { rule, change: `changed its ${aspect} from ${describe(before)} to ${describe(after)}; ${remedy}` };
    });
}

function cardinality(field: DescField): string {
  if (field.fieldKind === 'map') return 'map';
  if (field.fieldKind === 'list') return 'repeated';
  return field.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED ? 'required' : 'optional';
}

function isGroup(field: DescField): boolean {
  return 'delimitedEncoding' in field && field.delimitedEncoding;
}

function describeType(field: DescField): string {
  const element = (field.message ?? field.enum)?.typeName ?? ScalarType[field.scalar!].toLowerCase();
  if (field.fieldKind !== 'map') return isGroup(field) ? `group ${element}` : element;
  return `map<${ScalarType[field.mapKey].toLowerCase()}, ${element}> (${field.proto.typeName.split('.').at(-1)})`;
}

function compatibleTypes(before: DescField, after: DescField): boolean {
  if (before.fieldKind === 'map' || after.fieldKind === 'map') {
    // A map is a repeated message that is named after the field, so renaming the field also changes its type.
    if (before.fieldKind !== 'map' || after.fieldKind !== 'map') return false;
    if (before.proto.typeName !== after.proto.typeName || !sameEncoding(before.mapKey, after.mapKey)) return false;
  }
  if (before.enum && after.enum) return compatibleEnums(before.enum, after.enum);
  if (before.scalar && after.scalar) return sameEncoding(before.scalar, after.scalar);
  return !!before.message && before.message.typeName === after.message?.typeName && isGroup(before) === isGroup(after);
}

function sameEncoding(before: ScalarType, after: ScalarType): boolean {
  return (interchangeable.get(before) ?? before) === (interchangeable.get(after) ?? after);
}

/** An enum may move to another package or message if it keeps its short name and all of its values. */
function compatibleEnums(before: DescEnum, after: DescEnum): boolean {
  if (before.typeName === after.typeName) return true;
  const numbers = new Map(after.values.map(({ name, number }) => [name, number]));
  return before.name === after.name && before.values.every(({ name, number }) => numbers.get(name) === number);
}

/** The default in a form that can be compared across types, or undefined if the field cannot have one. */
function defaultOf(field: DescField): string | undefined {
  if (field.fieldKind === 'enum') return String(field.getDefaultValue() ?? field.enum.values[0]?.number);
  if (field.fieldKind !== 'scalar') return undefined;
  const value = field.getDefaultValue() ?? 0;
  if (typeof value === 'string') return `[${new TextEncoder().encode(value)}]`;
  return value instanceof Uint8Array ? `[${value}]` : String(typeof value === 'boolean' ? Number(value) : value);
}

function describeDefault(field: DescField): string {
  const declared = field.proto.defaultValue || field.enum?.values[0]?.name;
  return declared === undefined ? 'the zero value' : JSON.stringify(declared);
}

function sameDefault(before: DescField, after: DescField): boolean {
  const [old, now] = [defaultOf(before), defaultOf(after)];
  if (old === undefined || now === undefined) return true;
  // Across types, every zero value is the same default.
  const isZero = (value: string): boolean => value === '0' || value === '[]';
  return old === now || (isZero(old) && isZero(now));
}
