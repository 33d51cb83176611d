/**
 * AdminService: forwards every call to the controllers' leader. After a change, the response waits until this gateway's
 * metadata includes it, so that a client can write to a topic immediately after creating it.
 */
import type { DescMessage, DescMethodUnary, MessageShape } from '@bufbuild/protobuf';
import type { HandlerContext, ServiceImpl } from '@connectrpc/connect';
import { AdminService } from '@fleetmq/gen/controller/admin';
import type { ControllerCalls } from '@fleetmq/metadata/link';
import { assert } from '@fleetmq/shared';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/shared/runtime';
import { budgetMs } from '../shell/routing/leader-calls.ts';
import { forwardedHeaders, type Upstreams } from '../shell/routing/upstreams.ts';

export interface AdminDeps {
  readonly calls: ControllerCalls;
  readonly upstreams: Upstreams;
}

const timeoutDefaultMs = 30_000;
/** The longest wait for a change to appear in the metadata. It takes milliseconds unless the watch is broken. */
const catchUpMs = 2_000;

type AdminMethod = keyof typeof AdminService.method;

/**
 * A read is always safe to retry. A write is retried only when the previous attempt certainly did nothing; otherwise
 * the caller gets TIMEOUT. A new method of AdminService does not compile until it is listed here.
 */
const methodKinds: Readonly<Record<AdminMethod, 'read' | 'write'>> = {
  describeTopic: 'read',
  describeClusterConfig: 'read',
  describeCluster: 'read',
  listReassignments: 'read',
  listScramUsers: 'read',
  listAcls: 'read',
  evaluateAcl: 'read',
  listQuotas: 'read',
  listControllers: 'read',
  listFeatures: 'read',
  createTopic: 'write',
  deleteTopic: 'write',
  alterTopicConfig: 'write',
  alterClusterConfig: 'write',
  addPartitions: 'write',
  drainBroker: 'write',
  upsertScramUser: 'write',
  deleteScramUser: 'write',
  createAcls: 'write',
  deleteAcls: 'write',
  setQuotas: 'write',
  addController: 'write',
  removeController: 'write',
  transferController: 'write',
  replaceController: 'write',
  startReassignment: 'write',
  cancelReassignment: 'write',
  updateFeatures: 'write',
  electLeaders: 'write',
  unregisterBroker: 'write',
};

export function adminRoutes(deps: AdminDeps): ServiceRoutes {
  const handlers = AdminService.methods.map((method) => {
    assert(method.methodKind === 'unary', `${method.name} is not unary and needs its own handler`);
    return [method.localName, forward(method as DescMethodUnary, deps)];
  });
  return typedRoutes(AdminService, Object.fromEntries(handlers) as ServiceImpl<typeof AdminService>);
}

function forward<I extends DescMessage, O extends DescMessage>(method: DescMethodUnary<I, O>, deps: AdminDeps) {
  const idempotent = methodKinds[method.localName as AdminMethod] === 'read';
  return async (request: MessageShape<I>, context: HandlerContext): Promise<MessageShape<O>> => {
    const { signal, values } = context;
    const headers = forwardedHeaders({ values, header: (name) => context.requestHeader.get(name) ?? undefined });
    const timeoutMs = budgetMs(context.timeoutMs(), timeoutDefaultMs);
    // The cast is safe because a message is a valid initializer for its own type.
    const answer = await deps.calls.unary(method, request as never, { signal, timeoutMs, idempotent, headers });
    const { metadataVersion } = answer as { metadataVersion?: bigint };
    if (!idempotent && metadataVersion !== undefined) {
      await deps.upstreams.reachVersion(Number(metadataVersion), catchUpMs, signal);
    }
    return answer;
  };
}
