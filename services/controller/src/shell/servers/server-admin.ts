/**
 * Invites, admits, lists and removes servers. These calls only change the registry, and `server-planner.ts` does the rest.
 * An invitation's secret is never stored or logged.
 */
import type { FeatureLevels, MetadataImage } from '@fleetmq/metadata';
import { authorityOf, type InvitationImage, type ServerRegistry, serverPortOffsets } from '@fleetmq/metadata';
import type { Subject } from '@fleetmq/security';
import { secretDigest } from '@fleetmq/security/login';
import {
  assert,
  type BrokerId,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  type Random,
} from '@fleetmq/shared';
import type { LossRisk } from '../../domain/servers/loss-risk.ts';
import { planServerRemoval } from '../../domain/servers/plan-removal.ts';
import {
  type Applicant,
  planAdmission,
  planInvitation,
  revised,
  serverOf,
  wasRemoved,
} from '../../domain/servers/registry.ts';
import { reportServers, type ServerReport } from '../../domain/servers/report.ts';
import { encodeInvitation } from '../../wire/invitation.ts';
import type { CallOptions, LeaderView } from '../metadata/leader-view.ts';
import type { ReassignmentAdmin } from '../metadata/reassignment-admin.ts';
import type { NodePorts } from '../node-ports.ts';
import type { Proposals } from '../raft/propose.ts';
import { creatorOf, InvitationOrigins } from './invitation-origins.ts';
import type { LossJudge } from './loss-judge.ts';
import type { ServerPlanner } from './server-planner.ts';

export interface ServerAdminOptions extends Pick<NodePorts, 'server'> {
  readonly controllerId: number;
  readonly leader: LeaderView;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly planner: ServerPlanner;
  readonly judge: LossJudge;
  readonly reassignments: ReassignmentAdmin;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface AdmissionRequest {
  readonly secret: Uint8Array;
  readonly machineId: string;
  readonly host: string;
  readonly port: number;
  /** The levels that the joining server supports. */
  readonly features: FeatureLevels;
}

export interface CreatedInvitation {
  readonly invitation: string;
  readonly invitationId: string;
  readonly expiresAtMs: number;
}

/** See `InvitationStatus` in the contract. */
export interface InvitationStatus {
  readonly invitationId: string;
  readonly expiresAtMs: number;
  readonly creator: string;
  readonly serverId: number;
  readonly endReason: string;
}

const hourMs = 3_600_000;
const lifetimeMaxMs = 7 * 24 * hourMs;
/** Each conflict means that another change has succeeded, so this many can arrive at once. */
const attemptsMax = 32;

export class ServerAdmin {
  readonly #options: ServerAdminOptions;
  readonly #origins: InvitationOrigins;

  constructor(options: ServerAdminOptions) {
    const { leader, server } = options;
    this.#options = options;
    this.#origins = new InvitationOrigins(
      () => leader.image,
      () => server?.authorityHash?.() ?? '',
    );
  }

  /** A lifetime of 0 selects the default. */
  async invite(lifetimeMs: number, signal: AbortSignal, creator?: Subject): Promise<CreatedInvitation> {
    const { server, controllerId, leader, clock, random, logger } = this.#options;
    await leader.confirmed(signal);
    if (server === undefined) {
      const text =
        'only a "fleetmq server" with cluster.address can invite others: restart it with --cluster.address HOST';
      throw new DomainError('INVALID_REQUEST', text);
    }
    if (lifetimeMs > lifetimeMaxMs) {
      throw new DomainError('INVALID_REQUEST', `an invitation can be valid for at most 7 days, not ${lifetimeMs} ms`);
    }
    const secret = random.bytes(32);
    const expiresAtMs = Math.floor(clock.wallMs()) + (lifetimeMs || hourMs);
    const origin = this.#origins.originOf(creator);
    const stored = { secretHash: secretDigest(secret), expiresAtMs, serverId: 0, ...(origin && { origin }) };
    const inviter = { serverId: controllerId as BrokerId, host: server.host, port: server.port };
    const ca = server.ca();
    const { servers } = await this.#change(signal, (image) => planInvitation(image, inviter, stored, clock.wallMs()));
    const joinAddresses = servers.map(({ host, port }) => authorityOf({ host, port: port + serverPortOffsets.join }));
    const { clusterId } = leader.image.cluster;
    const invitationId = invitationIdOf(stored);
    logger.info({ audit: true, invitationId, expiresAtMs }, 'invitation created');
    const fields = { clusterId, secret, ca, joinAddresses, isLoopback: server.isLoopback ?? false };
    return { invitation: encodeInvitation({ ...fields, expiresAtMs: BigInt(expiresAtMs) }), invitationId, expiresAtMs };
  }

  /** Returns the invitations that have not expired, as this node has applied them. */
  invitations(): InvitationStatus[] {
    const { leader, clock } = this.#options;
    const all = leader.image.cluster.servers?.invitations ?? [];
    return all
      .filter(({ expiresAtMs }) => expiresAtMs > clock.wallMs())
      .map((each) => ({
        invitationId: invitationIdOf(each),
        expiresAtMs: each.expiresAtMs,
        creator: creatorOf(each),
        serverId: each.serverId,
        endReason: this.#origins.whyEnded(each) ?? '',
      }));
  }

  /** Returns whether the cluster had this invitation. */
  async revoke(invitationId: string, signal: AbortSignal): Promise<boolean> {
    const { leader, logger } = this.#options;
    const isOther = (invitation: InvitationImage): boolean => invitationIdOf(invitation) !== invitationId;
    const { servers: before } = (await leader.confirmed(signal)).cluster;
    if (before === undefined || before.invitations.every(isOther)) return false;
    await this.#change(signal, ({ cluster: { servers: registry = before } }) =>
      revised(registry, { invitations: registry.invitations.filter(isOther) }),
    );
    logger.info({ audit: true, invitationId }, 'invitation revoked');
    return true;
  }

  /**
   * Registers a machine, which gets the same ID if it asks again. Throws NOT_LEADER on a follower, and UNAUTHENTICATED if
   * the invitation is unknown, has ended or was used by another machine.
   */
  async admit(
    request: AdmissionRequest,
    signal: AbortSignal,
  ): Promise<{ readonly serverId: number; readonly invitationId: string }> {
    const applicant = applicantOf(request);
    const { servers } = await this.#change(signal, (image) => this.#planAdmission(image, applicant));
    const admitted = servers.find(({ machineHash }) => machineHash === applicant.machineHash);
    assert(admitted !== undefined, 'an admitted server is not in the registry');
    return { serverId: admitted.serverId, invitationId: invitationIdOf(applicant) };
  }

  /** Throws what `admit` would, and changes nothing. */
  async checkAdmission(request: AdmissionRequest, signal: AbortSignal): Promise<void> {
    this.#planAdmission(await this.#options.leader.confirmed(signal), applicantOf(request));
  }

  #planAdmission(image: MetadataImage, applicant: Applicant): ServerRegistry {
    const whyEnded = (invitation: InvitationImage): string | undefined => this.#origins.whyEnded(invitation);
    return planAdmission(image, applicant, { nowMs: this.#options.clock.wallMs(), whyEnded });
  }

  /** Without registered servers, it returns only the verdict, and for a single broker not even that. */
  async list(signal: AbortSignal): Promise<ServerReport | LossRisk | undefined> {
    const { leader, planner, judge, reassignments } = this.#options;
    const image = await leader.confirmed(signal);
    if (image.cluster.servers === undefined && image.brokers().length < 2) return undefined;
    await judge.refresh();
    // Only the leader has the brokers' reports, and it may have changed meanwhile.
    await leader.confirmed(signal);
    const verdict = judge.verdict();
    const situation = planner.observe();
    if (situation === undefined) return { canLoseServer: verdict.canLoseServer, summary: verdict.summary };
    const plan = planner.plan(situation);
    const bytes = reassignments.copiedBytes(plan.batch?.reassignmentId ?? '');
    return reportServers(situation, plan, verdict, bytes, planner.problem);
  }

  /** Marks the server as leaving. A retry succeeds, even if the server is gone by then. */
  async remove(serverId: number, { signal, validateOnly }: CallOptions): Promise<void> {
    const { leader, planner } = this.#options;
    const plan = (image: MetadataImage): ServerRegistry => {
      const situation = planner.observe();
      const server = serverOf(image, serverId);
      if (situation !== undefined && server !== undefined) return planServerRemoval(situation, server);
      throw new DomainError('BROKER_NOT_FOUND', `the cluster has no server ${serverId}`);
    };
    const image = await leader.confirmed(signal);
    if (wasRemoved(image, serverId) || serverOf(image, serverId)?.state === 'leaving') return;
    if (validateOnly) plan(image);
    else await this.#change(signal, plan);
  }

  async #change(signal: AbortSignal, plan: (image: MetadataImage) => ServerRegistry): Promise<ServerRegistry> {
    const { leader, proposals } = this.#options;
    for (let attempt = 1; ; attempt++) {
      const registry = await leader.plan({ signal, validateOnly: false }, plan);
      try {
        await proposals.propose({ kind: 'alter-servers', registry }, signal);
        return registry;
      } catch (error) {
        if (!isDomainError(error) || error.code !== 'STALE_EPOCH' || attempt === attemptsMax) throw error;
      }
    }
  }
}

function applicantOf({ secret, machineId, ...rest }: AdmissionRequest): Applicant {
  if (machineId === '') throw new DomainError('INVALID_REQUEST', 'the machine ID is missing');
  return { ...rest, secretHash: secretDigest(secret), machineHash: secretDigest(machineId) };
}

function invitationIdOf({ secretHash }: { readonly secretHash: string }): string {
  return secretHash.slice(0, 16);
}
