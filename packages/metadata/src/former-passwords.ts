/**
 * A user's former passwords. The newest is accepted for a while if the operator asked for that. The others are stored only
 * so that the login throttle can tell an outdated SCRAM client from a guesser, which its proof alone does not show.
 */
import type { UserEntry } from './security.ts';

type FormerPassword = NonNullable<UserEntry['former']>[number];

export const formerPasswordsMax = 3;

/** Returns the previous password while it is accepted. */
export function keptPassword({ former }: UserEntry, wallMs: number): FormerPassword | undefined {
  const previous = former?.[0];
  return previous !== undefined && wallMs < previous.expiresAtMs ? previous : undefined;
}

/** Returns `user` as the successor of `stored`, which must have the same salt and iterations. */
export function withFormerPasswords(user: UserEntry, stored: UserEntry, expiresAtMs: number): UserEntry {
  const { storedKey, serverKey, sha512, version, former = [] } = withoutKeptPassword(stored);
  const previous = { storedKey, serverKey, ...(sha512 && { sha512 }), version, expiresAtMs };
  return { ...user, former: [previous, ...former].slice(0, formerPasswordsMax) };
}

/** The result keeps its version, and so the tokens of the current password. */
export function withoutKeptPassword(user: UserEntry): UserEntry {
  const former = user.former?.map((each) => ({ ...each, expiresAtMs: 0 }));
  return former === undefined ? user : { ...user, former };
}
