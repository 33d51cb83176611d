/** The AdminService calls that invite, list and remove servers. */
import type { ServiceImpl } from '@connectrpc/connect';
import type { AdminService } from '@fleetmq/gen/controller/admin';
import type { ServerAdmin } from '../shell/servers/server-admin.ts';

type ServerCalls = Pick<ServiceImpl<typeof AdminService>, 'inviteServer' | 'listServers' | 'removeServer'>;

export function serverCalls(servers: ServerAdmin): ServerCalls {
  return {
    async inviteServer({ lifetimeMs }, { signal }) {
      const created = await servers.invite(Number(lifetimeMs), signal);
      return { ...created, expiresAtMs: BigInt(created.expiresAtMs) };
    },
    async listServers(_request, { signal }) {
      const report = await servers.list(signal);
      if (report === undefined) return {};
      return { ...report, copiedBytes: BigInt(report.copiedBytes), totalBytes: BigInt(report.totalBytes) };
    },
    async removeServer({ serverId, validateOnly }, { signal }) {
      await servers.remove(serverId, { signal, validateOnly });
      return {};
    },
  };
}
