/**
 * The registry of a cluster that grows by invitation. Server N is one process that runs controller N, broker N and a
 * gateway. `controller/servers.proto` describes the fields.
 *
 * Invariants: an ID is never reused, and the registry holds only hashes of secrets.
 */
import type { BrokerId } from '@fleetmq/shared';

/** The distance of a server's listeners from its `listen.client.port`. */
export const serverPortOffsets = { brokerClient: 10, brokerInternal: 11, join: 20, controller: 21 } as const;

export const invitationPrefix = 'fleetmq-invitation-';

export interface ServerImage {
  readonly serverId: BrokerId;
  readonly host: string;
  readonly port: number;
  readonly machineHash: string;
  /** A server is joining until its broker and its controller have both been seen running. */
  readonly state: 'joining' | 'member' | 'leaving';
}

export interface InvitationImage {
  readonly secretHash: string;
  readonly expiresAtMs: number;
  /** 0 until the invitation has been used. */
  readonly serverId: number;
  readonly origin?: InvitationOrigin;
}

export interface InvitationOrigin {
  readonly creator: string;
  readonly creatorVersion: number;
  readonly authorityHash: string;
}

export interface ServerRegistry {
  readonly revision: number;
  readonly servers: readonly ServerImage[];
  readonly nextId: number;
  readonly invitations: readonly InvitationImage[];
  /** Until the cluster has had three voters, it must depend on only one server. */
  readonly hasGrown: boolean;
}
