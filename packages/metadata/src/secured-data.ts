/**
 * Decides whether a cluster's data has been secured. Only a controller in secured mode creates token keys, and every release with
 * logins has done so, so the keys are the mark. Users are not: an open cluster has them while it is prepared for secured mode.
 * The mark lasts until `security.confirm-open` makes the controllers remove the keys.
 */
import { DomainError } from '@fleetmq/shared';
import type { MetadataEvent } from './events.ts';
import type { SecurityView } from './security-image.ts';

export function isSecuredData(security: SecurityView): boolean {
  return security.list('token-key').length > 0;
}

export function securesData(event: MetadataEvent): boolean {
  return event.kind === 'security-changed' && event.entry.kind === 'token-key';
}

/** Why a node in open mode must stop. */
export function securedDataError(): DomainError {
  const problem = "this cluster's data has been secured, and security.mode = open would give every client full access";
  const keep =
    'set security.mode to secured (with Docker Compose, add docker-compose.secured.yml; with fleetmq dev, add --secure)';
  const open = 'To turn logins off, start every controller or server once with security.confirm-open';
  return new DomainError('INVALID_CONFIG', `${problem}: ${keep}. ${open}`);
}
