/** BackupService: forwards each call to the broker that coordinates the backup. */
import { type DescMessage, type DescMethodUnary, fromBinary, type MessageShape, toBinary } from '@bufbuild/protobuf';
import type { HandlerContext } from '@connectrpc/connect';
import { BackupService } from '@fleetmq/gen/client/backup';
import { backupCoordinatorOf } from '@fleetmq/metadata';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { callerHeaders, rightsOf } from '@fleetmq/security/gate';
import { DomainError } from '@fleetmq/shared';
import { type Leader, leaderOf } from '../domain/locate.ts';
import { askBrokers, callBroker } from '../shell/routing/broker-calls.ts';
import type { Upstreams } from '../shell/routing/upstreams.ts';

const noBrokerText = 'no broker is in service';

export function backupRoutes(upstreams: Upstreams): ServiceRoutes {
  const { method } = BackupService;
  const choose = (): Leader | undefined => {
    return leaderOf(upstreams.image, backupCoordinatorOf(upstreams.image.brokers())?.brokerId ?? 0);
  };
  const forward =
    <Input extends DescMessage, Output extends DescMessage>(method: DescMethodUnary<Input, Output>) =>
    async (
      message: MessageShape<Input>,
      { signal, values, requestHeader, timeoutMs }: HandlerContext,
    ): Promise<MessageShape<Output>> => {
      const isCurrent = ({ url }: Leader): boolean => url === choose()?.url;
      const call = { method, request: toBinary(method.input, message), choose, isCurrent, noBrokerText };
      const header = (name: string): string | undefined => requestHeader.get(name) ?? undefined;
      return fromBinary(
        method.output,
        await callBroker(upstreams, call, { signal, values, header, deadlineMs: timeoutMs() }),
      );
    };
  return typedRoutes(BackupService, {
    async getBackupStatus(request, call) {
      const { image } = upstreams;
      const { responses } = await askBrokers(upstreams, method.getBackupStatus, request, call);
      const configured = responses.filter(({ url }) => url !== '');
      const coordinatorId = backupCoordinatorOf(image.brokers())?.brokerId ?? 0;
      const own = configured.find((response) => response.coordinatorId === coordinatorId);
      if (own !== undefined) return own;
      if (configured[0] === undefined) return responses.find((each) => each.coordinatorId === coordinatorId) ?? {};
      const problem = `broker ${coordinatorId}, which coordinates the backup, does not respond or has no backup.url`;
      return { ...configured[0], coordinatorId, problem };
    },
    syncBackup: forward(method.syncBackup),
    resumeBackup: forward(method.resumeBackup),
    listBackups: forward(method.listBackups),
    planRestore: forward(method.planRestore),
    startRestore: forward(method.startRestore),
    getRestore: forward(method.getRestore),
    getErasureStatus: forward(method.getErasureStatus),
    async *verifyBackup(request, call) {
      const coordinator = choose();
      if (coordinator === undefined) throw new DomainError('NOT_AVAILABLE', noBrokerText, { retryAfterMs: 500 });
      const options = { signal: call.signal, headers: callerHeaders(rightsOf(call)) };
      const { verifyBackup } = method;
      for await (const bytes of upstreams
        .transportTo(coordinator)
        .rawServerStream(verifyBackup, toBinary(verifyBackup.input, request), options)) {
        yield fromBinary(verifyBackup.output, bytes);
      }
    },
  });
}
