/** The servers of a cluster that grows by invitation, each of which is one `fleetmq server` process. */
import { AdminService } from '@fleetmq/gen/controller/admin';
import { type CallBounds, checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import { countRule, idRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';

/** Lets one machine join the cluster. */
export interface ServerInvitation {
  /** The content of the file for `--join-file`. It gives its holder full control of the cluster. */
  readonly invitation: string;
  /** Identifies the invitation in the audit log. It is not secret. */
  readonly invitationId: string;
  /** The expiry, in milliseconds since the Unix epoch. */
  readonly expiresAtMs: number;
}

/** An invitation that has not expired or been revoked. */
export interface InvitationStatus extends Omit<ServerInvitation, 'invitation'> {
  /** The principal that has created it. Empty in open mode, and if an old release has created it. */
  readonly creator: string;
  /** The server that has used it, or 0. */
  readonly serverId: number;
  /** Why no machine can use it any more, if its creator or the CA has changed. Otherwise empty. */
  readonly endReason: string;
}

/** A server's current state. */
export interface ServerStatus {
  /** Also the ID of its controller and its broker. */
  readonly id: number;
  /** Its `cluster.address`. */
  readonly host: string;
  /** The port of its gateway. */
  readonly port: number;
  /** A server is joining until the cluster has seen it running. */
  readonly state: 'joining' | 'member' | 'leaving';
  /** Whether its broker is in service and its controller responds. */
  readonly isUp: boolean;
  /** Whether its controller is a voter. */
  readonly isVoter: boolean;
  /** The number of partitions that have a replica on it. */
  readonly replicaCount: number;
}

/** The servers, and the progress of adding or removing them. */
export interface ServerListing {
  /** Ordered by ID. Empty until the first invitation has been created. */
  readonly servers: readonly ServerStatus[];
  /** Whether reads, writes and the quorum would continue if any one server, or with separate services any one node, failed now. */
  readonly canLoseServer: boolean;
  /** Says the same for people, with the reason and the progress. */
  readonly summary: string;
  /** What the cluster is doing or waiting for. Empty if nothing is left to do. */
  readonly activity: string;
  /** Whether the cluster is waiting for something that `activity` names, such as a server that is down. */
  readonly isWaiting: boolean;
  /** The number of partitions whose replicas are where they should be. */
  readonly donePartitions: number;
  /** The number of partitions in the cluster. */
  readonly totalPartitions: number;
  /** The bytes that the current batch of partitions has copied. */
  readonly copiedBytes: number;
  /** The bytes that the current batch must copy, or 0 if unknown. */
  readonly totalBytes: number;
  /** The first 1,000 topics that are not being raised to three replicas. */
  readonly leftAlone: readonly { readonly topic: string; readonly reason: string }[];
  /** Oldest first. */
  readonly invitations: readonly InvitationStatus[];
}

/** `admin.servers`, which invites, lists and removes the machines of a cluster of `fleetmq server` processes. */
export class Servers {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Creates an invitation for one machine. It is valid for `lifetimeMs`: by default an hour, and at most 7 days.
   *
   * @throws INVALID_REQUEST unless the server has `cluster.address`.
   */
  async invite(options: CallBounds & { readonly lifetimeMs?: number } = {}): Promise<ServerInvitation> {
    const { lifetimeMs = 0, ...bounds } = checkCall('servers.invite()', options, {
      lifetimeMs: countRule,
    });
    const request = { clientId: this.#calls.clientId, lifetimeMs: BigInt(lifetimeMs) };
    // A retry is harmless, because nobody knows the secret of an invitation whose response was lost.
    const { invitation, invitationId, expiresAtMs } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.inviteServer, request, call), 'invite a server'),
    );
    return { invitation, invitationId, expiresAtMs: Number(expiresAtMs) };
  }

  /** Returns the servers, and the progress of adding or removing them. The read is linearizable. */
  async list(options: CallBounds = {}): Promise<ServerListing> {
    const bounds = checkBounds('servers.list()', options);
    const request = { clientId: this.#calls.clientId };
    const response = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.listServers, request, call), 'list servers'),
    );
    const { canLoseServer, summary, activity, isWaiting, donePartitions, totalPartitions } = response;
    return {
      servers: response.servers.map(({ id, host, port, state, isUp, isVoter, replicaCount }) => {
        return { id, host, port, state: state as ServerStatus['state'], isUp, isVoter, replicaCount };
      }),
      canLoseServer,
      summary,
      activity,
      isWaiting,
      donePartitions,
      totalPartitions,
      copiedBytes: Number(response.copiedBytes),
      totalBytes: Number(response.totalBytes),
      leftAlone: response.leftAlone.map(({ topic, reason }) => ({ topic, reason })),
      invitations: response.invitations.map(({ invitationId, expiresAtMs, creator, serverId, endReason }) => {
        return { invitationId, expiresAtMs: Number(expiresAtMs), creator, serverId, endReason };
      }),
    };
  }

  /** Ends an invitation before it expires, and returns whether the cluster had it. A server that has joined with it stays. */
  async revokeInvitation(invitationId: string, options: CallBounds = {}): Promise<boolean> {
    checkArgument('the invitation ID', invitationId, is.string);
    const bounds = checkCall('servers.revokeInvitation()', options, {});
    const request = { clientId: this.#calls.clientId, invitationId };
    const { revoked } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.revokeInvitation, request, call), 'revoke an invitation'),
    );
    return revoked;
  }

  /**
   * Starts removing a server, whether it is up or down. The removal is done when `list()` no longer returns the server.
   * With `validateOnly`, nothing changes. The call is idempotent.
   *
   * @throws NOT_ENOUGH_REPLICAS if the cluster would lose records or its quorum.
   * @throws BROKER_NOT_FOUND if no server has had this ID.
   */
  async remove(id: number, options: CallBounds & { readonly validateOnly?: boolean } = {}): Promise<void> {
    checkArgument('the server ID', id, idRule);
    const { validateOnly = false, ...bounds } = checkCall('servers.remove()', options, {
      validateOnly: is.boolean,
    });
    const request = { clientId: this.#calls.clientId, serverId: id, validateOnly };
    await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.removeServer, request, call), `remove server ${id}`),
    );
  }
}
