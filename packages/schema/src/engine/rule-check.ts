/**
 * Refuses protovalidate rules that can never run. The library finds them only when it applies them, which would refuse
 * valid records.
 */
import { parse } from '@bufbuild/cel';
import { create, type DescField, type DescMessage, getOption, type Message } from '@bufbuild/protobuf';
import { reflect, scalarZeroValue } from '@bufbuild/protobuf/reflect';
import { hasCustomJsonRepresentation } from '@bufbuild/protobuf/wkt';
import { CompilationError, createValidator } from '@bufbuild/protovalidate';
import { field as fieldRules, message as messageRules } from '@bufbuild/protovalidate/gen/buf/validate/validate_pb.js';
import { RE2JS } from '@bufbuild/re2';
import { DomainError, suggestion } from '@fleetmq/shared';
import { reachableMessages } from '../descriptors.ts';
import type { ProtobufCodec } from '../protobuf-codec.ts';

type Expr = ReturnType<typeof parse>['expr'];

/** What is known of an expression's result: a message, a list of messages, or nothing. */
interface Type {
  readonly message?: DescMessage | undefined;
  readonly item?: DescMessage | undefined;
}

/** Throws INVALID_REQUEST. */
export function checkRules({ desc: root, registry }: ProtobufCodec): void {
  const patterns = new Set<string>();
  const probe = createValidator({ registry, regexMatch: (pattern) => patterns.add(pattern).size > 0 });
  for (const desc of reachableMessages(root)) {
    try {
      for (const sample of [create(desc), ...desc.fields.map(sampleWith)]) {
        const { error } = probe.validate(desc, sample);
        if (error instanceof CompilationError) throw error;
      }
      for (const pattern of patterns) RE2JS.compile(pattern);
      patterns.clear();
      checkExpressions(getOption(desc, messageRules), { message: desc });
      for (const field of desc.fields) checkExpressions(getOption(field, fieldRules), typeOfField(field));
    } catch (error) {
      const text = `a protovalidate rule of ${desc.typeName} is invalid: ${(error as Error).message}`;
      throw new DomainError('INVALID_REQUEST', text);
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

function checkExpressions(rules: { cel: { expression: string }[]; celExpression: string[] }, subject: Type): void {
  for (const text of [...rules.cel.map(({ expression }) => expression), ...rules.celExpression]) {
    typeOf(parse(text).expr, new Map([['this', subject]]));
  }
}

/** Throws if the expression reads a field that its message does not have. */
function typeOf(expr: Expr | undefined, variables: ReadonlyMap<string, Type>): Type {
  const kind = expr?.exprKind;
  if (kind?.case === 'identExpr') return variables.get(kind.value.name) ?? {};
  if (kind?.case === 'selectExpr') {
    const { message } = typeOf(kind.value.operand, variables);
    const wanted = kind.value.field;
    const isExtension = wanted.includes('.');
    if (message === undefined || hasCustomJsonRepresentation(message) || isExtension) return {};
    const field = message.fields.find(({ name }) => name === wanted);
    if (field !== undefined) return typeOfField(field);
    const names = message.fields.map(({ name }) => name);
    throw new Error(`${message.typeName} has no field ${wanted}${suggestion(wanted, names)}`);
  }
  if (kind?.case === 'comprehensionExpr') {
    const { iterRange, iterVar, loopStep } = kind.value;
    typeOf(loopStep, new Map(variables).set(iterVar, { message: typeOf(iterRange, variables).item }));
  } else if (kind?.case === 'callExpr') {
    for (const operand of [kind.value.target, ...kind.value.args]) typeOf(operand, variables);
  } else if (kind?.case === 'listExpr') {
    for (const element of kind.value.elements) typeOf(element, variables);
  }
  return {};
}

function typeOfField({ fieldKind, message }: DescField): Type {
  if (fieldKind === 'list') return { item: message };
  return fieldKind === 'message' ? { message } : {};
}
