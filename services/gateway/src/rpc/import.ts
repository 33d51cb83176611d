/** ImportService: forwards each call to a partition's leader, a group's coordinator or any broker. */
import { type DescMessage, type DescMethodUnary, fromBinary, type MessageShape, toBinary } from '@bufbuild/protobuf';
import type { HandlerContext } from '@connectrpc/connect';
import { type AppendImportRequest, ImportService } from '@fleetmq/gen/client/import';
import { topicSettings } from '@fleetmq/metadata';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import type { GatewayNode } from '../shell/node.ts';
import { type CallContext, callPartitionLeader } from '../shell/routing/broker-calls.ts';
import { callCoordinator } from '../shell/routing/coordinator-calls.ts';

type Routing = Partial<Pick<AppendImportRequest, 'ref' | 'topicPartition'>>;

/** Room for the rest of an AppendImport with one record. */
const requestOverheadBytes = 128 * 1024;

export function importRoutes({ upstreams, watch, ports, config }: GatewayNode): ServiceRoutes {
  const send = async (
    method: DescMethodUnary,
    request: Uint8Array,
    { ref, topicPartition }: Routing,
    context: CallContext,
  ) => {
    await watch.waitForVersion(Number(ref?.metadataVersion ?? 0), context.signal);
    if (topicPartition === undefined) return await callCoordinator(upstreams, method, request, context, ports.random);
    const location = upstreams.locate(topicPartition);
    if (location.kind === 'missing') throw location.error;
    return await callPartitionLeader(upstreams, { method, request, target: topicPartition }, context);
  };
  const forward =
    <Input extends DescMessage, Output extends DescMessage>(method: DescMethodUnary<Input, Output>) =>
    async (message: MessageShape<Input>, call: HandlerContext): Promise<MessageShape<Output>> => {
      const header = (name: string): string | undefined => call.requestHeader.get(name) ?? undefined;
      const context = { signal: call.signal, values: call.values, header, deadlineMs: call.timeoutMs() };
      return fromBinary(
        method.output,
        await send(method, toBinary(method.input, message), message as Routing, context),
      );
    };
  const largeRecordBytes = Math.min(
    topicSettings['max.message.bytes'].max,
    config.limits['message-bytes'] - requestOverheadBytes,
  );
  const { method } = ImportService;
  return typedRoutes(ImportService, {
    listImports: async (request, call) => ({
      ...(await forward(method.listImports)(request, call)),
      largeRecordBytes,
    }),
    createImportTopic: forward(method.createImportTopic),
    syncImport: forward(method.syncImport),
    appendImport: forward(method.appendImport),
    importOffsets: forward(method.importOffsets),
    finishImport: forward(method.finishImport),
  });
}
