/**
 * Invites, admits, lists and removes servers. These calls only change the registry, and `server-planner.ts` does the rest.
 * An invitation's secret is never stored or logged.
 */
import type { FeatureLevels, MetadataImage } from '@fleetmq/metadata';
import { authorityOf, type ServerRegistry, serverPortOffsets } from '@fleetmq/metadata/internal';
import { secretDigest } from '@fleetmq/security/login/internal';
import {
  assert,
  type BrokerId,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  type Random,
} from '@fleetmq/shared';
import { planServerRemoval } from '../../domain/servers/plan-removal.ts';
import { type Applicant, planAdmission, planInvitation, serverOf, wasRemoved } from '../../domain/servers/registry.ts';
import { reportServers, type ServerReport } from '../../domain/servers/report.ts';
import { encodeInvitation } from '../../wire/invitation.ts';
import type { CallOptions, LeaderView } from '../metadata/leader-view.ts';
import type { ReassignmentAdmin } from '../metadata/reassignment-admin.ts';
import type { NodePorts } from '../node-ports.ts';
import type { Proposals } from '../raft/propose.ts';
import type { ServerPlanner } from './server-planner.ts';

export interface ServerAdminOptions extends Pick<NodePorts, 'server'> {
  readonly controllerId: number;
  readonly leader: LeaderView;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly planner: ServerPlanner;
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

const hourMs = 3_600_000;
const lifetimeMaxMs = 7 * 24 * hourMs;
/** Each conflict means that another change has succeeded, so this many can arrive at once. */
const attemptsMax = 32;

export class ServerAdmin {
  readonly #options: ServerAdminOptions;

  constructor(options: ServerAdminOptions) {
    this.#options = options;
  }

  /** A lifetime of 0 selects the default. */
  async invite(lifetimeMs: number, signal: AbortSignal): Promise<CreatedInvitation> {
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
    const stored = { secretHash: secretDigest(secret), expiresAtMs, serverId: 0 };
    const inviter = { serverId: controllerId as BrokerId, host: server.host, port: server.port };
    const ca = server.ca();
    const { servers } = await this.#change(signal, (image) => planInvitation(image, inviter, stored, clock.wallMs()));
    const joinAddresses = servers.map(({ host, port }) => authorityOf({ host, port: port + serverPortOffsets.join }));
    const { clusterId } = leader.image.cluster;
    const invitationId = invitationIdOf(stored);
    logger.info({ audit: true, invitationId, expiresAtMs }, 'invitation created');
    const invitation = encodeInvitation({ clusterId, secret, ca, joinAddresses, expiresAtMs: BigInt(expiresAtMs) });
    return { invitation, invitationId, expiresAtMs };
  }

  /**
   * Registers a machine, which gets the same ID if it asks again. Throws NOT_LEADER on a follower, and UNAUTHENTICATED if
   * the invitation is unknown, has expired or was used by another machine.
   */
  async admit(
    request: AdmissionRequest,
    signal: AbortSignal,
  ): Promise<{ readonly serverId: number; readonly invitationId: string }> {
    const applicant = applicantOf(request);
    const { servers } = await this.#change(signal, (image) =>
      planAdmission(image, applicant, this.#options.clock.wallMs()),
    );
    const admitted = servers.find(({ machineHash }) => machineHash === applicant.machineHash);
    assert(admitted !== undefined, 'an admitted server is not in the registry');
    return { serverId: admitted.serverId, invitationId: invitationIdOf(applicant) };
  }

  /** Throws what `admit` would, and changes nothing. */
  async checkAdmission(request: AdmissionRequest, signal: AbortSignal): Promise<void> {
    const { leader, clock } = this.#options;
    planAdmission(await leader.confirmed(signal), applicantOf(request), clock.wallMs());
  }

  /** Returns undefined in a cluster without registered servers. */
  async list(signal: AbortSignal): Promise<ServerReport | undefined> {
    const { leader, planner, reassignments } = this.#options;
    await leader.confirmed(signal);
    const situation = planner.observe();
    if (situation === undefined) return undefined;
    const plan = planner.plan(situation);
    return reportServers(situation, plan, reassignments.copiedBytes(plan.batch?.reassignmentId ?? ''), planner.problem);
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
