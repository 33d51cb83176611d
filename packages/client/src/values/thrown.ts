/**
 * Turns whatever the application's code threw into text. It must never throw itself, or it would hide the real failure.
 */
import { boundText } from '@fleetmq/shared';

/** Limits the work for long or circular chains of causes. */
const depthMax = 4;
const errorsMax = 5;

/**
 * Returns at most 1,000 characters of well-formed text. An error is followed by its `errors` and its `cause`, and an
 * object without a text of its own is shown as JSON.
 */
export function describeThrown(thrown: unknown, depth = 0): string {
  let text = ownTextOf(thrown);
  if (text === undefined) return boundText(jsonOf(thrown));
  if (depth < depthMax) {
    const describe = (inner: unknown): string => describeThrown(inner, depth + 1);
    const errors = propertyOf(thrown, 'errors');
    const cause = propertyOf(thrown, 'cause');
    if (Array.isArray(errors) && errors.length > 0) {
      text += ` [${errors.slice(0, errorsMax).map(describe).join('; ')}${errors.length > errorsMax ? '; ...' : ''}]`;
    }
    if (cause !== undefined) text += `; caused by ${describe(cause)}`;
  }
  return boundText(text);
}

/** Undefined if the value has no such property, or if its getter throws. */
export function propertyOf(thrown: unknown, name: string): unknown {
  try {
    return (thrown as Record<string, unknown> | null | undefined)?.[name];
  } catch {
    return undefined;
  }
}

function ownTextOf(thrown: unknown): string | undefined {
  try {
    const text = String(thrown);
    return typeof thrown === 'object' && text.includes('[object Object]') && !('stack' in Object(thrown))
      ? undefined
      : text;
  } catch {
    return undefined;
  }
}

function jsonOf(thrown: unknown): string {
  const seen = new Set<object>();
  const replace = (_key: string, value: unknown): unknown => {
    if (typeof value === 'bigint' || value instanceof Error) return String(value);
    if (typeof value !== 'object' || value === null) return value;
    if (seen.has(value)) return '[repeated]';
    seen.add(value);
    return value;
  };
  try {
    return String(JSON.stringify(thrown, replace));
  } catch {
    return 'an object that cannot be shown';
  }
}
