/**
 * A new machine's side of a join. It stores its machine ID before it uses the invitation, and the cluster gives that ID the same
 * response again, so the join can be repeated after a kill at any step. The secret goes only to a server with a certificate from the
 * invitation's CA.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { ConnectError, createClient } from '@connectrpc/connect';
import { directoryFiles, localSecurityDirectory, saveCertificate } from '@fleetmq/certificates';
import { type JoinClusterRequest, type JoinClusterResponse, JoinService } from '@fleetmq/gen/controller/join';
import type { Invitation } from '@fleetmq/gen/controller/servers';
import { supportedFeatures } from '@fleetmq/metadata';
import { createLaneTransport, fromConnectError } from '@fleetmq/rpc';
import { connectionFaultOf, DomainError, type ErrorName } from '@fleetmq/shared';
import { openNodeDisk, type ServiceContext } from '@fleetmq/shared/node';
import { modeOfInvitation } from './invitation.ts';
import { type Member, writeMember } from './member-file.ts';

export interface Joiner {
  readonly folder: string;
  readonly address: string;
  readonly port: number;
  readonly isLoopback: boolean;
  /** What an earlier attempt has stored. */
  readonly earlier: Member | undefined;
}

type Context = Pick<ServiceContext, 'logger' | 'stopping'>;
type Request = Omit<JoinClusterRequest, '$typeName'>;

const callMs = 10_000;
const retryMs = 2_000;
/** The process then exits, and its supervisor tries again. */
const joinMs = 60_000;
/** A mistake that waiting is unlikely to correct ends the join after this long. */
const mistakeMs = 6_000;
const clockMistake = "correct both machines' clocks";
/** The leader's own decisions, which no retry changes. */
const refusals: readonly ErrorName[] = ['UNAUTHENTICATED', 'INVALID_REQUEST', 'UNSUPPORTED_VERSION', 'LIMIT_EXCEEDED'];

export async function joinCluster(invitation: Invitation, joiner: Joiner, context: Context): Promise<Member> {
  const { clusterId, secret } = invitation;
  const { folder, address, port, earlier } = joiner;
  const machineId = earlier?.clusterId === clusterId ? earlier.machineId : randomBytes(16).toString('hex');
  const identity = { format: 1, clusterId, machineId, address, mode: modeOfInvitation(invitation) } as const;
  if (earlier?.machineId !== machineId)
    await writeMember(folder, { ...identity, state: 'joining', serverId: 0, peers: [] });
  const request = {
    clusterId,
    secret,
    machineId,
    host: address,
    port,
    features: Object.fromEntries(supportedFeatures),
  };
  const mistake = loopbackMistake(invitation, joiner);
  const { serverId, peers, caCert, caKey, settings } = await callLeader(invitation, request, mistake, context);
  if (identity.mode === 'secured') {
    const directory = localSecurityDirectory(folder);
    await saveCertificate(directoryFiles(directory, 'ca'), { cert: caCert, key: caKey });
    await (await openNodeDisk(directory)).syncFolder('');
  }
  const member = { ...identity, state: 'admitted', serverId, peers, settings } as const;
  await writeMember(folder, member);
  context.logger.info({ clusterId, server: serverId }, 'joined the cluster');
  return member;
}

/** Servers on one machine may mix both kinds of address, so this matters only if the join fails. */
function loopbackMistake(invitation: Invitation, { address, isLoopback }: Joiner): string | undefined {
  const advice = 'use an IP address as its cluster.address, or correct /etc/hosts there';
  if (isLoopback && !invitation.isLoopback) return `${address} is a loopback address on this machine: ${advice}`;
  if (isLoopback || !invitation.isLoopback) return undefined;
  return `the inviting server listens on a loopback address: ${advice}, restart it, and create another invitation`;
}

async function callLeader(
  invitation: Invitation,
  request: Request,
  knownMistake: string | undefined,
  { logger, stopping }: Context,
): Promise<JoinClusterResponse> {
  const startMs = performance.now();
  let mistake = knownMistake;
  const addresses = new Set(invitation.joinAddresses);
  const reasons = new Map<string, string>();
  while (performance.now() < startMs + (mistake === undefined ? joinMs : mistakeMs)) {
    for (const address of addresses) {
      try {
        return await call(address, invitation, request, stopping);
      } catch (thrown) {
        stopping.throwIfAborted();
        const { code, message, retriable, leaderHint } = fromConnectError(ConnectError.from(thrown));
        if (connectionFaultOf(thrown) === 'server-certificate-dates') mistake = clockMistake;
        if (refusals.includes(code) && !retriable)
          throw new DomainError('INVALID_CONFIG', `cannot join the cluster at ${address}: ${message}`);
        // The leader may have joined after the invitation was created.
        if (leaderHint) addresses.add(leaderHint);
        else if (reasons.get(address) !== message)
          logger.warn({ address, reason: message }, 'cannot join the cluster yet');
        reasons.set(address, message);
      }
    }
    await delay(retryMs, undefined, { signal: stopping });
  }
  const list = Array.from(reasons, ([address, reason]) => `${address}: ${reason}`).join('; ');
  const problem = `no server of the invitation's cluster has admitted this one (${list})`;
  if (mistake === undefined) throw new DomainError('NOT_AVAILABLE', problem);
  throw new DomainError('INVALID_CONFIG', `${problem}: ${mistake}`, { retriable: mistake === clockMistake });
}

async function call(
  address: string,
  { ca }: Invitation,
  request: Request,
  signal: AbortSignal,
): Promise<JoinClusterResponse> {
  await using transport = createLaneTransport(
    ca === '' ? { baseUrl: `http://${address}` } : { baseUrl: `https://${address}`, tls: { ca } },
  );
  return await createClient(JoinService, transport).joinCluster(request, { timeoutMs: callMs, signal });
}
