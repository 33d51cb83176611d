/** The cluster's side of a join. It releases the CA's key only once the controllers have committed the invitation's use. */
import { loadAuthority, localSecurityDirectory } from '@fleetmq/certificates';
import type { Controller } from '@fleetmq/controller/service';
import { type JoinClusterRequest, type JoinClusterResponse, JoinService } from '@fleetmq/gen/controller/join';
import { authorityOf } from '@fleetmq/metadata/link';
import { connectionKey, openTransportSecurity, typedRoutes } from '@fleetmq/rpc';
import { DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import { joinPortOf } from '../ports.ts';
import type { Membership } from './membership.ts';
import { checkReachable } from './reachability.ts';

interface JoinListenerOptions {
  readonly controller: Controller;
  readonly membership: Membership;
  /** The controller's, whose certificate the listener shows. */
  readonly settings: Parameters<typeof openTransportSecurity>[0]['settings'];
  readonly logger: Logger;
}

/** Anyone can connect, and a join is one small call. */
const limits = {
  connectionsMax: 64,
  connectionsPerAddressMax: 8,
  streamsPerConnectionMax: 2,
  readMaxBytes: 4_096,
  drainMs: 1_000,
};
/** At most one refusal is logged in this time, with the number of all so far. */
const refusalLogMs = 1_000;

export async function openJoinListener(options: JoinListenerOptions, opened: AsyncDisposableStack): Promise<void> {
  const { controller, membership, settings, logger } = options;
  const { serverId, address: host } = membership;
  let refusals = 0;
  let logAtMs = 0;
  const routes = typedRoutes(JoinService, {
    getTime: () => ({ timeMs: BigInt(Date.now()) }),
    joinCluster(request, { signal, values }) {
      // The request's host is only what the caller claims.
      const audit = logger.child({ source: values.get(connectionKey).address });
      return admit(request, { ...options, logger: audit }, signal).catch((error: unknown) => {
        if (!isDomainError(error) || error.retriable) throw error;
        refusals++;
        if (performance.now() < logAtMs) throw error;
        logAtMs = performance.now() + refusalLogMs;
        audit.warn({ audit: true, host: request.host.slice(0, 253), reason: error.message, refusals }, 'join refused');
        throw error;
      });
    },
  });
  const security = opened.use(
    await openTransportSecurity({ settings, node: { role: 'controller', id: serverId, host }, logger }),
  );
  const listen = { host, port: joinPortOf(controller.listeners.internal.port) };
  opened.use(await security.listen('client', { listen, services: [routes], limits, logger }));
}

async function admit(
  request: JoinClusterRequest,
  options: JoinListenerOptions,
  signal: AbortSignal,
): Promise<Omit<JoinClusterResponse, '$typeName'>> {
  const { controller, membership, logger } = options;
  const { servers, addresses, leadership, loaded } = controller.node;
  const { clusterId } = loaded.image.cluster;
  if (request.clusterId !== clusterId) throw new DomainError('WRONG_CLUSTER', 'the invitation is for another cluster');
  if (!leadership.isLeader) {
    const leader = addresses.get(leadership.leaderId);
    const hint = leader && { leaderHint: authorityOf({ host: leader.host, port: joinPortOf(leader.port) }) };
    throw new DomainError('NOT_LEADER', 'this server does not lead the controllers', { ...hint });
  }
  const { secret, machineId, host, port } = request;
  const features = new Map(Object.entries(request.features));
  const admission = { secret, machineId, host, port, features };
  await servers.checkAdmission(admission, signal);
  await checkReachable(host, port);
  const { serverId, invitationId } = await servers.admit(admission, signal);
  logger.info({ audit: true, invitationId, server: serverId, host, port }, 'invitation used');
  await membership.rememberAsFirst(clusterId);
  const others = addresses.addresses().filter(({ controllerId }) => controllerId !== serverId);
  const peers = others.map((peer) => `${peer.controllerId}@${authorityOf(peer)}`);
  const authority =
    membership.mode === 'secured' ? await loadAuthority(localSecurityDirectory(membership.folder)) : undefined;
  return {
    serverId,
    peers,
    caCert: membership.readCa(),
    caKey: authority?.key ?? '',
    settings: membership.sharedSettings,
  };
}
