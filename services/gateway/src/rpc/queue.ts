/** QueueService: forwards each call as bytes to the queue's coordinator. */

import type { DescMethod } from '@bufbuild/protobuf';
import { QueueService } from '@fleetmq/gen/client/queue';
import { readVersion } from '@fleetmq/metadata';
import { type RawContext, readRequestField, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { endUserOf, rightsOf } from '@fleetmq/security/gate';
import { type BrokerId, DomainError, readUint53, type WireReader } from '@fleetmq/shared';
import { leaderOf } from '../domain/locate.ts';
import { type MessageContext, untilDraining } from '../shell/messages/calls.ts';
import type { GatewayNode } from '../shell/node.ts';
import { callCoordinator } from '../shell/routing/coordinator-calls.ts';
import { budgetMs, untilLeft } from '../shell/routing/leader-calls.ts';
import { watchWorkers } from '../shell/routing/suspicions.ts';
import { forwardedHeaders, type Upstreams } from '../shell/routing/upstreams.ts';
import { readPolls, readQueueRequest } from '../wire/queue.ts';
import type { ConsumerDeps } from './consumer.ts';

const shareDeadlineMs = 35_000;

export function queueRoutes({
  upstreams,
  random,
  endUserJobs,
}: Pick<ConsumerDeps, 'upstreams' | 'random'> & Pick<GatewayNode, 'endUserJobs'>): ServiceRoutes {
  const { method } = QueueService;
  const byKey: DescMethod[] = [method.getJob, method.awaitJobs, method.discardJobs];
  const drops = watchWorkers({ upstreams, random });
  const forward = (call: DescMethod) => (request: Uint8Array, context: RawContext) => {
    const { queue, workerId, mayWait } = readQueueRequest(call.input, request);
    if (call === method.pollJobs) drops.noteWorker(context, queue, workerId);
    const endUser = byKey.includes(call) && endUserOf(context);
    if (endUser) return endUserJobs.serve(endUser, call, request, context);
    const send = (inner: MessageContext) => callCoordinator(upstreams, call, request, inner, random, queue);
    return mayWait ? untilDraining(context, send) : send(context);
  };
  return serviceRoutes(
    QueueService,
    {
      pollJobs: forward(method.pollJobs),
      pollQueues(request, context) {
        const rights = rightsOf(context);
        for (const { queue, workerId } of readPolls(request)) {
          if (rights.allows('READ', 'topic', queue)) drops.noteWorker(context, queue, workerId);
        }
        return callNamedBroker(upstreams, method.pollQueues, request, context);
      },
      listQueues: forward(method.listQueues),
      describeQueue: forward(method.describeQueue),
      listJobs: forward(method.listJobs),
      retryJobs: forward(method.retryJobs),
      discardJobs: forward(method.discardJobs),
      drainQueue: forward(method.drainQueue),
      forgetJobIds: forward(method.forgetJobIds),
      eraseJobs: forward(method.eraseJobs),
      getJob: forward(method.getJob),
      awaitJobs: forward(method.awaitJobs),
      setSchedule: forward(method.setSchedule),
      listSchedules: forward(method.listSchedules),
      deleteSchedule: forward(method.deleteSchedule),
      shareWaits: (request, context) =>
        untilDraining(context, (inner) => callNamedBroker(upstreams, method.shareWaits, request, inner)),
    },
    {},
  );
}

/** Forwards a call for many queues to the broker that it names. It is not retried, because its client finds each queue's new coordinator. */
async function callNamedBroker(
  upstreams: Upstreams,
  method: (typeof QueueService.method)['shareWaits' | 'pollQueues'],
  request: Uint8Array,
  context: MessageContext,
): Promise<Uint8Array> {
  readRequestField(method, request, 'version', readVersion);
  const read = (reader: WireReader): number => readUint53(reader, 'coordinator_id');
  const brokerId = readRequestField(method, request, 'coordinatorId', read) ?? 0;
  if (brokerId === 0) throw new DomainError('INVALID_REQUEST', 'set coordinator_id to that of a PollJobs response');
  const broker = leaderOf(upstreams.image, brokerId as BrokerId);
  if (broker === undefined || upstreams.isFenced(broker))
    throw new DomainError('NOT_AVAILABLE', `broker ${brokerId} is not in service`);
  const call = { headers: forwardedHeaders(context), timeoutMs: budgetMs(context.deadlineMs, shareDeadlineMs) };
  const isLeft = (): boolean => upstreams.isFenced(broker);
  return await untilLeft(upstreams, context.signal, isLeft, (signal) =>
    upstreams.transportTo(broker).rawUnary(method, request, { ...call, signal }),
  );
}
