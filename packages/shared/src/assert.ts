/** Assertions stay enabled in production, so that a broken invariant stops the process before its effects spread. */

export class AssertionFailure extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'AssertionFailure';
  }
}

/**
 * Throws AssertionFailure unless `condition` holds. Use it only for bugs, because bad input is a DomainError. On hot
 * paths, pass `message` as a function: formatting a fractional number costs more than most checks.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionFailure(typeof message === 'string' ? message : message());
}

/** Ends a `switch` over a union, so that a missing case is a compile error. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${describe(value)}`);
}

/** Formats the value as JSON if possible. Printing the state of a failed assertion must not throw. */
function describe(value: unknown): string {
  try {
    return JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part)) ?? String(value);
  } catch {
    return String(value);
  }
}
