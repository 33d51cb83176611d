/** Fits a user's credential to the cluster's feature level, which neither a client nor a backup takes into account. */
import { type FeatureLevels, hasLevel, sha512Level, type UserEntry } from '@fleetmq/metadata';

/** Returns the user as a new credential, to which the state machine assigns a version. */
export function storableUser({ sha512, ...user }: UserEntry, features: FeatureLevels): UserEntry {
  return { ...user, ...(sha512 && hasLevel(features, sha512Level) && { sha512 }), version: 0 };
}
