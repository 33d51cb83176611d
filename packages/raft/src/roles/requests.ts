/** The requests that only a leader can serve. Each role decides whether to serve, forward or refuse them. */
import { DomainError } from '@fleetmq/shared';
import type { Entry } from '../values/entry.ts';
import type { NodeId } from '../values/ids.ts';

/** `origin` is the node at which the request began. */
export interface RequestHandler {
  propose(entries: readonly Entry[], origin: NodeId): DomainError | undefined;
  read(context: Uint8Array | undefined, origin: NodeId): DomainError | undefined;
  transfer(target: NodeId): void;
}

/** The handler of a node that knows no leader. */
export const leaderless: RequestHandler = {
  propose: () => new DomainError('PROPOSAL_DROPPED', 'the proposal was not accepted, because no leader is known'),
  read: () => new DomainError('NOT_AVAILABLE', 'the read cannot be confirmed, because no leader is known'),
  transfer: () => undefined,
};
