/**
 * The rules for changing the registry of servers: who may join, and with which ID. Each change yields the next revision,
 * which the log accepts only once, so two machines cannot share an invitation or an ID.
 */
import {
  type FeatureLevels,
  type InvitationImage,
  type ServerImage,
  type ServerRegistry,
  serverPortOffsets,
  unsupportedFeature,
} from '@fleetmq/metadata';
import { type BrokerId, DomainError, LimitExceeded } from '@fleetmq/shared';
import { requireRecentRelease } from '../feature-levels.ts';
import { membersMax, refusalOfAddress } from '../membership.ts';
import type { MetadataView } from '../view.ts';

const invitationsMax = 64;

export interface Applicant extends Pick<ServerImage, 'host' | 'port' | 'machineHash'> {
  readonly secretHash: string;
  readonly features: FeatureLevels;
}

export interface AdmissionMoment {
  readonly nowMs: number;
  /** Returns why an invitation has ended before its expiry, if it has. */
  readonly whyEnded: (invitation: InvitationImage) => string | undefined;
}

export function serverOf(view: MetadataView, serverId: number): ServerImage | undefined {
  return view.cluster.servers?.servers.find((each) => each.serverId === serverId);
}

export function isLeaving(view: MetadataView, serverId: number): boolean {
  return serverOf(view, serverId)?.state === 'leaving';
}

export function wasRemoved(view: MetadataView, serverId: number): boolean {
  return serverId >= 1 && serverId < (view.cluster.servers?.nextId ?? 0) && serverOf(view, serverId) === undefined;
}

/** Until the cluster has grown, returns the one server that it depends on. That is the first, or its successor. */
export function soleServerOf(view: MetadataView): BrokerId | undefined {
  const registry = view.cluster.servers;
  if (registry === undefined || registry.hasGrown) return undefined;
  const members = registry.servers.filter(({ state }) => state === 'member').map(({ serverId }) => serverId);
  return members.find((id) => view.holding(id).replicaCount > 0) ?? members[0];
}

/** Counts the brokers that a new topic's replication relies on, even while they are down. It is 0 until a cluster of servers has grown. */
export function dependableCount(view: MetadataView): number {
  const registry = view.cluster.servers;
  if (registry === undefined) return view.brokers().filter(({ drained }) => !drained).length;
  if (!registry.hasGrown) return 0;
  return view.brokers().filter(({ brokerId, drained }) => !drained && serverOf(view, brokerId)?.state === 'member')
    .length;
}

/** Returns the registry that the planner assumes for separate services, whose members are the brokers in service. */
export function registryOfBrokers(view: MetadataView): ServerRegistry {
  const servers = view
    .brokers()
    .filter(({ state }) => state === 'active')
    .map(({ brokerId }): ServerImage => ({ serverId: brokerId, host: '', port: 0, machineHash: '', state: 'member' }));
  return { revision: 0, servers, nextId: 0, invitations: [], hasGrown: true };
}

export function revised(registry: ServerRegistry, change: Partial<ServerRegistry>): ServerRegistry {
  return { ...registry, ...change, revision: registry.revision + 1 };
}

export function withServer(registry: ServerRegistry, server: ServerImage): ServerRegistry {
  const others = registry.servers.filter(({ serverId }) => serverId !== server.serverId);
  const servers = [...others, server].sort((left, right) => left.serverId - right.serverId);
  return revised(registry, { servers, nextId: Math.max(registry.nextId, server.serverId + 1) });
}

/** Adds the invitation and drops the expired ones. The first invitation registers the inviting server. */
export function planInvitation(
  view: MetadataView,
  inviter: Pick<ServerImage, 'serverId' | 'host' | 'port'>,
  invitation: InvitationImage,
  nowMs: number,
): ServerRegistry {
  const registry: ServerRegistry = view.cluster.servers ?? {
    revision: 0,
    servers: [{ ...inviter, machineHash: '', state: 'member' }],
    nextId: inviter.serverId + 1,
    invitations: [],
    hasGrown: false,
  };
  const valid = registry.invitations.filter(({ expiresAtMs }) => expiresAtMs > nowMs);
  if (valid.length >= invitationsMax) {
    const text = `the cluster already has ${invitationsMax} invitations: use or revoke one of them, or wait until one expires`;
    throw new LimitExceeded(text, { retriable: false });
  }
  return revised(registry, { invitations: [...valid, invitation] });
}

/** The invitation is checked first, so that a caller without one learns nothing about the cluster. */
export function planAdmission(view: MetadataView, applicant: Applicant, moment: AdmissionMoment): ServerRegistry {
  const { host, port, machineHash } = applicant;
  const registry = view.cluster.servers;
  const invitation = registry?.invitations.find(({ secretHash }) => secretHash === applicant.secretHash);
  if (registry === undefined || invitation === undefined || invitation.expiresAtMs <= moment.nowMs) {
    throw invalidInvitation('is unknown or has expired, or was revoked');
  }
  const ending = moment.whyEnded(invitation);
  if (ending !== undefined) throw invalidInvitation(`has ended, because ${ending}`);
  const known = registry.servers.find((each) => each.machineHash === machineHash);
  if (invitation.serverId !== 0 && invitation.serverId !== known?.serverId)
    throw invalidInvitation('has already been used');
  requireRecentRelease('the joining server', applicant.features);
  const why = unsupportedFeature(view.cluster.features, applicant.features);
  if (why !== undefined) throw new DomainError('UNSUPPORTED_VERSION', `the joining server is too old: ${why}`);
  if (known?.state === 'leaving') {
    const text = `server ${known.serverId} is being removed: when that is done, join with an empty data directory`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  checkRoom(
    registry.servers.filter((each) => each !== known),
    applicant,
  );
  const serverId = known?.serverId ?? unusedId(view, registry);
  const invitations = registry.invitations.map((each) => (each === invitation ? { ...each, serverId } : each));
  return withServer(
    { ...registry, invitations },
    { serverId, host, port, machineHash, state: known?.state ?? 'joining' },
  );
}

/** An operator may have added brokers that are not servers. */
function unusedId(view: MetadataView, { nextId }: ServerRegistry): BrokerId {
  let serverId = nextId;
  while (view.broker(serverId as BrokerId) !== undefined) serverId++;
  return serverId as BrokerId;
}

function checkRoom(others: readonly ServerImage[], { host, port }: Applicant): void {
  const refusal =
    refusalOfAddress({ host, port }) ?? refusalOfAddress({ host, port: port + serverPortOffsets.controller });
  if (refusal !== undefined) throw refusal;
  const holder = others.find((each) => each.host === host && each.port === port)?.serverId;
  if (holder !== undefined) {
    throw new DomainError(
      'INVALID_REQUEST',
      `${host}:${port} is the address of server ${holder}: correct cluster.address, or if this machine ` +
        `replaces that server, first run "fleetmq cluster remove-server ${holder}"`,
    );
  }
  if (others.length >= membersMax) {
    throw new LimitExceeded(`the cluster already has the maximum of ${membersMax} servers`, { retriable: false });
  }
}

function invalidInvitation(why: string): DomainError {
  return new DomainError('UNAUTHENTICATED', `the invitation ${why}: create another with "fleetmq cluster invite"`);
}
