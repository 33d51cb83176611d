import { DomainError } from './errors.ts';

/**
 * A response that is neither a valid result nor an error with an ErrorResponse, which every release of FleetMQ attaches. It comes
 * from a proxy or another kind of server, so its code is only a guess from the status, and says nothing about the cluster.
 */
export class ForeignError extends DomainError {}
