/** Assertions stay enabled in production, so that a broken invariant stops the process before its effects spread. */

export class AssertionFailure extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'AssertionFailure';
  }
}

/**
 * Throws AssertionFailure unless `condition` holds. For bugs only: bad input is a DomainError. `message` is a function where
 * the assertion is looked at all the time: to write numbers with fractions costs more than most of what is asserted.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionFailure(typeof message === 'string' ? message : message());
}

/** Ends a `switch` over a union: a case that is missing does not compile. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${describe(value)}`);
}

/** JSON where the value has one; a failed assertion must not fail on printing its state. */
function describe(value: unknown): string {
  try {
    return JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part)) ?? String(value);
  } catch {
    return String(value);
  }
}
