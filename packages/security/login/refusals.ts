/** Refuses credentials. The client always gets the same text, and only the audit log has the reason. */

import { peerHost } from '@fleetmq/security';
import { DomainError } from '@fleetmq/shared';
import type { Connection, LoginDeps, LoginMethod } from './deps.ts';

export interface Attempt {
  readonly method: LoginMethod;
  readonly host: string;
  /** The principal that the client claims to be, if that is known. */
  readonly principal?: string;
}

export function unauthenticated(): DomainError {
  return new DomainError('UNAUTHENTICATED', 'the credentials are missing, invalid or expired');
}

/** Audits a failed login and returns the error for the client. `reason` must not quote a password or a token. */
export function refuse(
  deps: Pick<LoginDeps, 'logger' | 'onFailedLogin'>,
  attempt: Attempt,
  reason: string,
): DomainError {
  deps.logger.warn({ audit: true, ...attempt, reason }, 'login failed');
  deps.onFailedLogin?.(attempt.method);
  return unauthenticated();
}

const hosts = new WeakMap<Connection, string>();

/** The IP address of a connection's peer, in the form that ACLs match. */
export function hostOf(connection: Connection): string {
  return hosts.getOrInsertComputed(connection, () => peerHost(connection.address));
}
