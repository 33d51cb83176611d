/**
 * Decides whether a value matches a schema. A protobuf value must decode, have no field that the schema neither defines
 * nor reserves, and satisfy protovalidate's rules. An unknown field is refused because a later version could give its
 * number another type, and the stored record would then be unreadable.
 */
import { pathToString } from '@bufbuild/protobuf/reflect';
import { createValidator, type Violation } from '@bufbuild/protovalidate';
import type { SchemaDefinition } from '../definition.ts';
import { parseJsonSchema, parseJsonValue } from '../json-document.ts';
import { compileJsonSchema } from '../json-validator.ts';
import { Mismatch } from '../mismatch.ts';
import { ProtobufCodec } from '../protobuf-codec.ts';
import { checkRules } from './rule-check.ts';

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
  checkRules(codec);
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
