/** The oldest release that this one works with. Stored data opens whichever release wrote it, so nothing here applies to that. */
import { DomainError } from './errors/errors.ts';
import { releaseVersion } from './release.ts';

/** Clients learn a server's version, and controllers learn the highest `metadata.version` that a node supports. */
export const previousRelease = { major: 0, minor: 9, level: 24 } as const;

export function olderReleaseError(peer: string): DomainError {
  const previous = `${previousRelease.major}.${previousRelease.minor}.0`;
  const problem = `${peer} is older than ${previous}, the oldest release that FleetMQ ${releaseVersion} works with`;
  const advice = `upgrade the cluster to ${previous} first, or stop all its nodes and upgrade them together`;
  return new DomainError('UNSUPPORTED_VERSION', `${problem}: ${advice}`);
}
