/** What the handlers of end users' writes and job calls share, in gateways and in brokers. */
import { type ContextValues, createContextValues } from '@connectrpc/connect';
import type { Subject } from '@fleetmq/security';
import { grantedKeys, hasKeys, memberGrantsFor } from '@fleetmq/security';
import type { KeySelection } from '@fleetmq/shared';
import { DomainError } from '@fleetmq/shared';
import { admissionKey, type CallValues, rightsOf } from './admission.ts';

/** Returns the caller, also a forwarded one, if its token has a subject or key grants. */
export function endUserOf(call: CallValues): Subject | undefined {
  const subject = rightsOf(call).restriction?.subject;
  return subject?.endUser && subject;
}

/** Returns the call's values with the rights of `Rights.forKeys`, for the inner calls that write these keys. */
export function valuesForWriting(
  call: CallValues,
  topic: string,
  keys: KeySelection,
  memberKeys?: KeySelection,
): ContextValues {
  const values = call.values ?? createContextValues();
  const admission = values.get(admissionKey);
  if (admission === undefined) return values;
  const widened = { ...admission, rights: admission.rights.forKeys('WRITE', topic, keys, memberKeys) };
  return {
    ...values,
    get: (key) => (key.id === admissionKey.id ? (widened as typeof key.defaultValue) : values.get(key)),
  };
}

/**
 * Returns the keys of the jobs that the caller may READ or DELETE, or `all`. Throws UNAUTHORIZED if there are none. A key grant
 * to WRITE also allows cancelling, provided that the token's creator may DELETE.
 */
export function requireJobKeys(call: CallValues, operation: 'READ' | 'DELETE', queue: string): KeySelection | 'all' {
  const rights = rightsOf(call);
  const { restriction } = rights;
  const operations = operation === 'READ' ? [operation] : ([operation, 'WRITE'] as const);
  const grants = operations.map((each) => grantedKeys(restriction?.subject.endUser, each, queue));
  if (restriction === undefined || !grants.some(hasKeys) || rights.allows(operation, 'topic', queue)) {
    const hasMemberGrant = memberGrantsFor(restriction?.subject.endUser, operation, queue).length > 0;
    try {
      rights.require(operation, 'topic', queue);
    } catch (cause) {
      if (!hasMemberGrant) throw cause;
      const text = `in the queue ${queue}, a grant with keysFrom allows only adding jobs: to read or cancel one, the token needs a grant with its key or a keyPrefix`;
      throw new DomainError('UNAUTHORIZED', text, { cause });
    }
    return 'all';
  }
  rights.ofCreator(operation, queue).require(operation, 'topic', queue);
  return {
    keys: new Set(grants.flatMap(({ keys }) => [...keys])),
    prefixes: grants.flatMap(({ prefixes }) => prefixes),
  };
}

/** Throws UNAUTHORIZED unless the caller may describe the topic, or has a key grant on it. */
export function requireKeyedTopic(call: CallValues, topic: string): void {
  const rights = rightsOf(call);
  const endUser = rights.restriction?.subject.endUser;
  const hasGrant = hasKeys(grantedKeys(endUser, 'READ', topic)) || memberGrantsFor(endUser, 'READ', topic).length > 0;
  (hasGrant ? rights.ofCreator('DESCRIBE', topic) : rights).require('DESCRIBE', 'topic', topic);
}
