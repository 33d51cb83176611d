/**
 * Finds the parts of a value that `JSON.stringify` would change silently, such as NaN (which becomes null) or a Map
 * (which becomes `{}`). Two conversions are expected and allowed: `toJSON` is honored, and undefined properties are
 * omitted.
 */
import { isPlainObject, show } from '../options/check-options.ts';

export interface JsonFault {
  /** From the value to the part, such as `.items[2].price`. */
  path: string;
  readonly found: string;
}

/** Deeper than real data, and shallower than the stack. */
const depthMax = 2000;

export function findJsonFault(value: unknown, depth = 0): JsonFault | undefined {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null || Number.isFinite(value)) {
    return undefined;
  }
  if (depth > depthMax) return { path: '', found: 'circular, or nested too deeply' };
  if (typeof (value as { toJSON?: unknown } | undefined)?.toJSON === 'function') {
    const isInvalidDate = Number.isNaN((value as Partial<Date>).getTime?.());
    return isInvalidDate ? { path: '', found: 'an invalid Date' } : undefined;
  }
  if (Array.isArray(value)) return findInArray(value, depth + 1);
  // Other built-in types keep their contents where JSON.stringify does not look.
  const isData = typeof value === 'object' && Object.prototype.toString.call(value) === '[object Object]';
  return isData ? findInObject(value, depth + 1) : { path: '', found: show(value) };
}

function findInArray(items: readonly unknown[], depth: number): JsonFault | undefined {
  for (let index = 0; index < items.length; index++) {
    const fault = findJsonFault(items[index], depth);
    if (fault !== undefined) return within(`[${index}]`, fault);
  }
  return undefined;
}

function findInObject(object: object, depth: number): JsonFault | undefined {
  for (const key of Object.keys(object)) {
    const member = (object as Record<string, unknown>)[key];
    // A function on an instance of a class is a method, not data.
    if (member === undefined || (typeof member === 'function' && !isPlainObject(object))) continue;
    const fault = findJsonFault(member, depth);
    if (fault !== undefined) return within(`.${key}`, fault);
  }
  return undefined;
}

function within(step: string, fault: JsonFault): JsonFault {
  fault.path = `${step}${fault.path}`.slice(0, 200);
  return fault;
}
