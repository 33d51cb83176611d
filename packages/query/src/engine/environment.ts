/**
 * The subset of CEL that queries can use: its variables, its functions, and the replacements for those functions of
 * cel-js that are unsafe or depart from the specification (https://github.com/google/cel-spec).
 *
 * Nothing here may create bytes. They are allocated outside the heap, where the evaluator's memory limit does not apply.
 */
import { Environment, EvaluationError } from '@marcbachmann/cel-js';
import { RE2JS } from 're2js';
import { queryLimits } from '../limits.ts';
import { round } from '../round.ts';
import { cached } from './cached.ts';
import { secondsToTimestamp, textToTimestamp } from './timestamps.ts';

/** `value`, `text`, `bytes` and `key` are dynamic because they can be null. */
export const variableTypes = {
  value: 'dyn',
  text: 'dyn',
  bytes: 'dyn',
  key: 'dyn',
  headers: 'map<string, string>',
  timestamp: 'google.protobuf.Timestamp',
  offset: 'int',
  partition: 'int',
  topic: 'string',
} as const;

const words = (text: string): ReadonlySet<string> => new Set(text.split(' '));

/** Operands for a comparison with `type(x)`. */
export const typeNames = words('bool int uint double string list map null_type');
export const functions = words('has size type dyn bool int double string timestamp duration round');
export const macros = words('all exists exists_one filter map');
export const methods = words(
  'size contains startsWith endsWith matches lowerAscii upperAscii trim indexOf substring split join at ' +
    'getFullYear getMonth getDate getDayOfMonth getDayOfWeek getDayOfYear getHours getMinutes getSeconds getMilliseconds',
);

/** cel-js does not allow redefinitions, so these are registered under other names, and renamed in the syntax tree. */
const redefined = words('bytes int timestamp matches lowerAscii upperAscii indexOf substring');

export function internalName(name: string): string {
  return redefined.has(name) ? `${name}__` : name;
}

/** Only `bytes` is renamed: the variable `timestamp` merely shares its name with a redefined function. */
export function internalVariableName(name: string): string {
  return name === 'bytes' ? internalName(name) : name;
}

/** Undoes `internalName` in a message. */
export function withPublicNames(message: string): string {
  return message.replace(/\b(\w+)__\b/g, (whole, name: string) => (redefined.has(name) ? name : whole));
}

/** RE2 matches in linear time, unlike the backtracking RegExp that cel-js would use. */
export const patternOf = cached(128, (pattern) => RE2JS.compile(pattern));

export const environment = new Environment({
  homogeneousAggregateLiterals: false,
  limits: { maxAstNodes: queryLimits.expressionNodes, maxDepth: 100 },
});
for (const [name, type] of Object.entries(variableTypes))
  environment.registerVariable(internalVariableName(name), type);

const definitions: Record<string, (...args: never[]) => unknown> = {
  'string.matches__(string): bool': (text: string, pattern: string) => patternOf(pattern).test(text),
  'string.lowerAscii__(): string': (text: string) => text.replace(/[A-Z]+/g, (run) => run.toLowerCase()),
  'string.upperAscii__(): string': (text: string) => text.replace(/[a-z]+/g, (run) => run.toUpperCase()),
  'string.indexOf__(string): int': indexOf,
  'string.substring__(int): string': substring,
  'string.substring__(int, int): string': substring,
  'int__(int): int': (value: bigint) => value,
  'int__(double): int': doubleToInt,
  'int__(string): int': stringToInt,
  'int__(google.protobuf.Timestamp): int': (time: Date) => BigInt(Math.floor(time.getTime() / 1_000)),
  'timestamp__(string): google.protobuf.Timestamp': textToTimestamp,
  'timestamp__(int): google.protobuf.Timestamp': secondsToTimestamp,
  'timestamp__(double): google.protobuf.Timestamp': secondsToTimestamp,
  'timestamp__(google.protobuf.Timestamp): google.protobuf.Timestamp': (time: Date) => time,
  'round(int): int': (value: bigint) => value,
  'round(double): double': (value: number) => round(value, 0),
  'round(int, int): int': (value: bigint, places: bigint) => round(value, Number(places)),
  'round(double, int): double': (value: number, places: bigint) => round(value, Number(places)),
  'string(google.protobuf.Timestamp): string': (time: Date) => time.toISOString().replace(/\.000Z$/, 'Z'),
};
for (const [signature, handler] of Object.entries(definitions)) {
  environment.registerFunction(signature, handler as (...args: unknown[]) => unknown, { async: false });
}

// Standard CEL has no mixed arithmetic, but JSON numbers are doubles and `1` is an int, so `value.n + 1` needs it.
type Operand = number | bigint;
const operations: Record<string, (left: number, right: number) => Operand> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => left / right,
  '%': (left, right) => left % right,
};
for (const [operator, apply] of Object.entries(operations)) {
  const mixed = (left: Operand, right: Operand): Operand => {
    const staysExact = operator !== '/' && (isLargeInt(left) || isLargeInt(right)) && isWhole(left) && isWhole(right);
    // JavaScript's operators work on two bigints as they do on two numbers.
    return staysExact ? apply(BigInt(left) as never, BigInt(right) as never) : apply(Number(left), Number(right));
  };
  environment.registerOperator(`double ${operator} int: dyn`, mixed);
  environment.registerOperator(`int ${operator} double: dyn`, mixed);
}
environment.registerOperator('double % double: double', (left: number, right: number) => left % right);

function isLargeInt(value: Operand): boolean {
  return typeof value === 'bigint' && !Number.isSafeInteger(Number(value));
}

function isWhole(value: Operand): boolean {
  return typeof value === 'bigint' || Number.isSafeInteger(value);
}

function doubleToInt(value: number): bigint {
  if (Math.abs(value) < 2 ** 63) return BigInt(Math.trunc(value));
  throw new EvaluationError(`${value} does not fit in an int`);
}

function stringToInt(text: string): bigint {
  const value = /^[+-]?\d{1,19}$/.test(text) ? BigInt(text) : undefined;
  if (value !== undefined && BigInt.asIntN(64, value) === value) return value;
  throw new EvaluationError(`${JSON.stringify(text.slice(0, 40))} is not an int`);
}

/** CEL counts code points, which differ from JavaScript's indexes only if there are surrogates. */
function codePointsOf(text: string): string | string[] {
  return /[\ud800-\udfff]/.test(text) ? [...text] : text;
}

function indexOf(text: string, part: string): bigint {
  const index = text.indexOf(part);
  return BigInt(index < 0 ? index : codePointsOf(text.slice(0, index)).length);
}

function substring(text: string, start: bigint, end?: bigint): string {
  const points = codePointsOf(text);
  const [from, to] = [Number(start), Number(end ?? points.length)];
  if (from < 0 || from > to || to > points.length) {
    throw new EvaluationError(`substring(${from}, ${to}) is out of range for a string of size ${points.length}`);
  }
  const part = points.slice(from, to);
  return typeof part === 'string' ? part : part.join('');
}
