/** QueueService: forwards each call as bytes to the queue's coordinator. */

import type { DescMethod } from '@bufbuild/protobuf';
import { QueueService } from '@fleetmq/gen/client/queue';
import { applicationsLevel, queuesLevel, requireLevel } from '@fleetmq/metadata';
import { type RawContext, readRequestField, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { endUserOf } from '@fleetmq/security/gate/internal';
import { readBool, type WireReader } from '@fleetmq/shared';
import { heldAnswer } from '../shell/answers.ts';
import { type MessageContext, untilDraining } from '../shell/messages/calls.ts';
import type { GatewayNode } from '../shell/node.ts';
import { callCoordinator, callerOf } from '../shell/routing/coordinator-calls.ts';
import { watchWorkers } from '../shell/routing/suspicions.ts';
import type { ConsumerDeps } from './consumer.ts';

const lookups = { ...applicationsLevel, what: 'following a job' };
const schedules = { ...applicationsLevel, what: 'a schedule' };

export function queueRoutes({
  upstreams,
  answers,
  bounds,
  random,
  endUserJobs,
}: Pick<ConsumerDeps, 'upstreams' | 'answers' | 'bounds' | 'random'> &
  Pick<GatewayNode, 'endUserJobs'>): ServiceRoutes {
  const { method } = QueueService;
  const byKey: DescMethod[] = [method.getJob, method.awaitJobs, method.discardJobs];
  const drops = watchWorkers({ upstreams, random });
  const forward =
    (call: DescMethod, level: Parameters<typeof requireLevel>[1] = queuesLevel) =>
    (request: Uint8Array, context: RawContext) => {
      // Brokers of an earlier release do not have this service.
      requireLevel(upstreams.image.cluster.features, level);
      if (call === method.pollJobs) drops.note(context, ...callerOf(call, request), sendsHeartbeats(request));
      const endUser = byKey.includes(call) && endUserOf(context);
      if (endUser)
        return heldAnswer(answers, context, bounds, () => endUserJobs.serve(endUser, call, request, context));
      const send = (inner: MessageContext) => callCoordinator(upstreams, call, request, inner, random);
      const mayWait = readRequestField(call, request, 'maxWait', () => true);
      return heldAnswer(answers, context, bounds, () => (mayWait ? untilDraining(context, send) : send(context)));
    };
  return serviceRoutes(
    QueueService,
    {
      pollJobs: forward(method.pollJobs),
      listQueues: forward(method.listQueues),
      describeQueue: forward(method.describeQueue),
      listJobs: forward(method.listJobs),
      retryJobs: forward(method.retryJobs),
      discardJobs: forward(method.discardJobs),
      drainQueue: forward(method.drainQueue, { ...applicationsLevel, what: 'draining a queue' }),
      forgetJobIds: forward(method.forgetJobIds),
      getJob: forward(method.getJob, lookups),
      awaitJobs: forward(method.awaitJobs, lookups),
      setSchedule: forward(method.setSchedule, schedules),
      listSchedules: forward(method.listSchedules, schedules),
      deleteSchedule: forward(method.deleteSchedule, schedules),
    },
    {},
  );
}

function sendsHeartbeats(poll: Uint8Array): boolean {
  const read = (reader: WireReader): boolean => readBool(reader, 'sends_heartbeats');
  return readRequestField(QueueService.method.pollJobs, poll, 'sendsHeartbeats', read) ?? false;
}
