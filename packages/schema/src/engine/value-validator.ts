/**
 * Decides whether a value matches a schema. A protobuf value must decode, have no field that the schema neither defines
 * nor reserves, and satisfy protovalidate's rules. An unknown field is refused because a later version could give its
 * number another type, and the stored record would then be unreadable.
 */
import { create, type DescField, type DescMessage, type Message } from '@bufbuild/protobuf';
import { pathToString, reflect, scalarZeroValue } from '@bufbuild/protobuf/reflect';
import { CompilationError, createValidator, type Validator, type Violation } from '@bufbuild/protovalidate';
import { DomainError } from '@fleetmq/shared';
import type { SchemaDefinition } from '../definition.ts';
import { reachableMessages } from '../descriptors.ts';
import { parseJsonSchema, parseJsonValue } from '../json-document.ts';
import { compileJsonSchema } from '../json-validator.ts';
import { Mismatch } from '../mismatch.ts';
import { ProtobufCodec } from '../protobuf-codec.ts';

/** Throws a Mismatch. */
export type ValueValidator = (value: Uint8Array) => void;

/** Throws INVALID_REQUEST for a schema that cannot be used. */
export function compileValidator(definition: SchemaDefinition): ValueValidator {
  if (definition.format === 'protobuf') return protobufValidator(new ProtobufCodec(definition));
  const validate = compileJsonSchema(parseJsonSchema(definition.content));
  return (value) => {
    const fault = validate(parseJsonValue(value));
    if (fault !== undefined) throw new Mismatch(fault.field, fault.reason);
  };
}

function protobufValidator(codec: ProtobufCodec): ValueValidator {
  const { desc, registry } = codec;
  const rules = createValidator({ registry, legacyRequired: true, maxViolations: 10 });
  assertRulesCompile(rules, desc);
  return (value) => {
    const { message, unknownField } = codec.parse(value);
    if (unknownField?.isReserved === false) {
      throw new Mismatch(
        unknownField.parent,
        `has field number ${unknownField.number}, which the schema does not define`,
      );
    }
    const { kind, violations, error } = rules.validate(desc, message);
    if (kind === 'error') throw new Mismatch('', `made a rule fail: ${error.message}`);
    if (kind === 'invalid') throw mismatchOf(violations[0] as Violation);
  };
}

function mismatchOf({ field, message, ruleId }: Violation): Mismatch {
  return new Mismatch(pathToString(field), `breaks the rule ${ruleId}${message === '' ? '' : `: ${message}`}`);
}

/** protovalidate reports a rule that does not compile only when it applies the rule, so each field is tried once. */
function assertRulesCompile(rules: Validator, root: DescMessage): void {
  for (const desc of reachableMessages(root)) {
    for (const sample of [create(desc), ...desc.fields.map(sampleWith)]) {
      const { error } = rules.validate(desc, sample);
      if (!(error instanceof CompilationError)) continue;
      throw new DomainError('INVALID_REQUEST', `a protovalidate rule of ${desc.typeName} is invalid: ${error.message}`);
    }
  }
}

/** Returns a message in which only this field is set. */
function sampleWith(field: DescField): Message {
  const sample = reflect(field.parent);
  const value = field.message
    ? reflect(field.message)
    : field.enum
      ? field.enum.values[0]?.number
      : scalarZeroValue(field.scalar, false);
  if (field.fieldKind === 'list') sample.get(field).add(value);
  else if (field.fieldKind === 'map') sample.get(field).set(scalarZeroValue(field.mapKey, false), value);
  else sample.set(field, value);
  return sample.message;
}
