/** The AdminService calls that invite, list and remove servers, and revoke invitations. */
import type { ServiceImpl } from '@connectrpc/connect';
import type { AdminService } from '@fleetmq/gen/controller/admin';
import { rightsOf } from '@fleetmq/security/gate';
import type { ServerAdmin } from '../shell/servers/server-admin.ts';

type ServerCalls = Pick<
  ServiceImpl<typeof AdminService>,
  'inviteServer' | 'listServers' | 'removeServer' | 'revokeInvitation'
>;

export function serverCalls(servers: ServerAdmin): ServerCalls {
  return {
    async inviteServer({ lifetimeMs }, context) {
      const created = await servers.invite(Number(lifetimeMs), context.signal, rightsOf(context).restriction?.subject);
      return { ...created, expiresAtMs: BigInt(created.expiresAtMs) };
    },
    async listServers(_request, { signal }) {
      const report = await servers.list(signal);
      if (report === undefined || !('servers' in report)) return { ...report };
      const invitations = servers.invitations().map((each) => ({ ...each, expiresAtMs: BigInt(each.expiresAtMs) }));
      return { ...report, invitations, copiedBytes: BigInt(report.copiedBytes), totalBytes: BigInt(report.totalBytes) };
    },
    async revokeInvitation({ invitationId }, { signal }) {
      return { revoked: await servers.revoke(invitationId, signal) };
    },
    async removeServer({ serverId, validateOnly }, { signal }) {
      await servers.remove(serverId, { signal, validateOnly });
      return {};
    },
  };
}
