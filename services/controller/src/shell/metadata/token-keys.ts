/**
 * Decides when token keys are created and retired. A key signs for one day, and is kept until every token that it
 * signed has expired. Key IDs only increase, which lets a node tell a key that it has not received yet from a retired
 * one.
 */
import type { TokenKeyEntry } from '@fleetmq/metadata';
import { saltKeyId } from '@fleetmq/security/login';

const dayMs = 86_400_000;
/** The maximum of `security.session-ms` and `security.token-max-ms`, plus a day for clock skew and lagging nodes. */
const retentionMs = 8 * dayMs;

export interface KeyRotation {
  /** The IDs of the keys to create. */
  readonly created: readonly number[];
  readonly retired: readonly TokenKeyEntry[];
}

export function planKeyRotation(keys: readonly TokenKeyEntry[], nowMs: number): KeyRotation {
  const signing = keys.filter(({ keyId }) => keyId !== saltKeyId).sort((left, right) => left.keyId - right.keyId);
  const newest = signing.at(-1);
  if (newest === undefined) return { created: [saltKeyId, saltKeyId + 1], retired: [] };
  const retired = signing.filter((_key, index) => {
    const successor = signing[index + 1];
    return successor !== undefined && nowMs - successor.createdAtMs >= retentionMs;
  });
  // The absolute value lets rotation continue after a leader whose clock was far ahead.
  return { created: Math.abs(nowMs - newest.createdAtMs) >= dayMs ? [newest.keyId + 1] : [], retired };
}
