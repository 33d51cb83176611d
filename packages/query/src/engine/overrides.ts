/**
 * Replaces how cel-js evaluates `has()` and division, which cannot be redefined through its environment. This relies on
 * internals of the pinned version: a macro's `typeCheck` and `evaluate`, and an operator's `handle` and `checkedType`.
 */
import type { ASTNode } from '@marcbachmann/cel-js';

interface Checker {
  check(node: ASTNode, context: unknown): unknown;
  getType(name: string): unknown;
}

interface Runner {
  run(node: ASTNode, context: unknown): unknown;
}

interface CheckedOperator {
  readonly op: string;
  readonly args: readonly { readonly checkedType: { readonly kind: string } }[];
  handle(left: unknown, right: unknown, ...rest: unknown[]): unknown;
}

/** cel-js accepts only a chain of field names in `has()`, whereas CEL allows any expression before the last field. */
export function overrideHas(call: ASTNode, container: ASTNode, key: ASTNode | string): void {
  (call as unknown as { setMeta(name: string, value: unknown): void }).setMeta('macro', {
    async: false,
    typeCheck(checker: Checker, _macro: unknown, context: unknown): unknown {
      checker.check(container, context);
      if (typeof key !== 'string') checker.check(key, context);
      return checker.getType('bool');
    },
    evaluate: (runner: Runner, _macro: unknown, context: unknown): boolean =>
      contains(runner.run(container, context), typeof key === 'string' ? key : runner.run(key, context)),
  });
}

function contains(container: unknown, key: unknown): boolean {
  if (container instanceof Map) return container.has(key);
  if (Array.isArray(container)) return isNumber(key) && Object.hasOwn(container, Number(key));
  return container?.constructor === Object && typeof key === 'string' && Object.hasOwn(container, key);
}

/**
 * Call after the type check, for `/` and `%`. A JSON integer is an int only if it is large, so choosing the operation by the
 * values would truncate the quotients of some records and not of others. The types in the expression decide instead.
 */
export function overrideDivision(node: ASTNode): void {
  const operator = node as unknown as CheckedOperator;
  if (operator.args.every(({ checkedType }) => checkedType.kind !== 'dyn')) return;
  const { op, handle } = operator;
  operator.handle = (left, right, ...rest) => {
    if (!isNumber(left) || !isNumber(right)) return handle(left, right, ...rest);
    if (op === '/') return quotient(left, right);
    return Number(right) === 0 ? Number.NaN : handle(left, right, ...rest);
  };
}

/** A whole quotient of a large int is exact. */
function quotient(left: number | bigint, right: number | bigint): number | bigint {
  const divisor = Number(right);
  if (typeof left !== 'bigint' || !Number.isInteger(divisor) || divisor === 0 || left % BigInt(right) !== 0n) {
    return Number(left) / divisor;
  }
  const exact = left / BigInt(right);
  return Number.isSafeInteger(Number(exact)) ? Number(exact) : exact;
}

function isNumber(value: unknown): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint';
}
