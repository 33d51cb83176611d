/** Refuses the unknown keys of the test kit's options, because a test would silently run without what it asked for. */
import { inspect } from 'node:util';
import { DomainError } from '@fleetmq/shared';

/** Throws INVALID_CONFIG unless `options` is an object whose keys are all among `names`. */
export function checkKeys<Options extends object>(
  what: string,
  options: Options,
  names: readonly (keyof Options & string)[],
): void {
  if (typeof options !== 'object' || options === null) {
    throw new DomainError('INVALID_CONFIG', `${what} was given ${inspect(options)}, expected an object`);
  }
  const unknown = Object.keys(options).find((key) => !(names as readonly string[]).includes(key));
  if (unknown === undefined) return;
  throw new DomainError('INVALID_CONFIG', `${what} does not accept "${unknown}": expected one of ${names.join(', ')}`);
}

/** Throws INVALID_CONFIG unless the option is absent or has one of these values. */
export function checkChoice(name: string, value: unknown, choices: readonly unknown[]): void {
  if (value === undefined || choices.includes(value)) return;
  const expected = choices.map((choice) => inspect(choice)).join(' or ');
  throw new DomainError('INVALID_CONFIG', `${name} is ${inspect(value)}, expected ${expected}`);
}

/** For an option that has a value for each role. */
export function checkRoles(
  name: string,
  byRole: Partial<Record<'controller' | 'broker' | 'gateway', unknown>> = {},
): void {
  checkKeys(name, byRole, ['controller', 'broker', 'gateway']);
}
