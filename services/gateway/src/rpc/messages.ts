/** MessageService: the calls for any language, on top of the gateway's produce, fetch, group, key, queue and token calls. */

import { create } from '@bufbuild/protobuf';
import { createContextKey, type ServiceImpl } from '@connectrpc/connect';
import { type AuthService, RevokeTokensRequestSchema } from '@fleetmq/gen/client/auth';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { endUserOf } from '@fleetmq/security/gate';
import { DomainError, inSlices, isDomainError, randomId } from '@fleetmq/shared';
import { publishAs } from '../shell/end-users/writes.ts';
import { untilDraining } from '../shell/messages/calls.ts';
import { ChunkOwners } from '../shell/messages/chunk-owners.ts';
import { IdleMembers } from '../shell/messages/idle-members.ts';
import { MessageReader } from '../shell/messages/message-reader.ts';
import { PullCall } from '../shell/messages/pull.ts';
import { WorkCall } from '../shell/messages/work.ts';
import type { GatewayNode } from '../shell/node.ts';
import type { ScopedLimits } from '../shell/scoped-limits.ts';
import { feedCallOf } from '../shell/watch/feed-call.ts';
import { cancelJob, getJob } from '../shell/watch/jobs.ts';
import { readMessageHistory } from '../shell/watch/messages.ts';
import { setPresence } from '../shell/watch/presence.ts';
import { Watches } from '../shell/watch/watch.ts';
import type { FetchBounds } from '../wire/fetch.ts';
import { encodeReceipts, readPublish } from '../wire/messages/publish.ts';
import { encodePulled, readPull } from '../wire/messages/pull.ts';
import { readTokenRequest } from '../wire/messages/token.ts';
import { encodeWorked, readWork } from '../wire/messages/work.ts';
import {
  readCancelJob,
  readGetJob,
  readHistoryQuery,
  readSetPresence,
  readUpdateWatch,
  readWatch,
} from '../wire/watch/requests.ts';
import { encodeCancelled, encodeJob, HistoryResponse } from '../wire/watch/responses.ts';

/** The part of its deadline for which a GetJob may wait. It then looks the job up once more. */
const waitShare = 0.9;
const newIdKey = createContextKey('', { description: 'ID of a new member or worker' });

export function messageRoutes(node: GatewayNode, bounds: FetchBounds, limits: ScopedLimits): ServiceRoutes {
  const { ports, upstreams, latest, budgets, recentMessages, endUserWrites, memberships } = node;
  const reader = new MessageReader(node);
  const idleMembers = new IdleMembers(upstreams);
  const watches = new Watches(node, limits);
  const deps = { ...ports, upstreams, latest, reader, idleMembers, endUserWrites, memberships };
  const chunkOwners = new ChunkOwners(deps);
  const auth = node.logins.routes.typed as unknown as ServiceImpl<typeof AuthService>;
  /** A call that is repeated for lack of memory must be the same member or worker, or the first would keep what it has taken. */
  const idOf = ({ values }: RawContext): string => {
    const id = values.get(newIdKey) || randomId(ports.random);
    values.set(newIdKey, id);
    return id;
  };
  return serviceRoutes(
    MessageService,
    {
      async publish(request: Uint8Array, context: RawContext) {
        const reading = inSlices(ports.timers, readPublish(request));
        const publication = reading instanceof Promise ? await reading : reading;
        const endUser = endUserOf(context);
        const receipts = await (endUser
          ? publishAs(deps, endUser, publication, context)
          : chunkOwners.publish(publication, context)
        ).catch(rethrowForStubs);
        upstreams.leaseOf(request)?.release();
        return encodeReceipts(receipts, endUser !== undefined);
      },
      async pull(request: Uint8Array, context: RawContext) {
        const params = readPull(
          request,
          budgets.boundsFor(context, bounds),
          ports.checksum,
          node.logins.hostOf(context),
        );
        const call = new PullCall(deps, params, context, () => idOf(context));
        return encodePulled(await call.run().catch(rethrowForStubs), ports.checksum);
      },
      async work(request: Uint8Array, context: RawContext) {
        const params = readWork(request, budgets.boundsFor(context, bounds), ports.checksum);
        const call = new WorkCall(deps, params, context, () => idOf(context));
        return encodeWorked(await call.run().catch(rethrowForStubs), params.asText, ports.checksum);
      },
      watch: (request: Uint8Array, context: RawContext) => watches.serve(readWatch(request), context),
      async updateWatch(request: Uint8Array, context: RawContext) {
        watches.update(readUpdateWatch(request), context);
        return [];
      },
      async history(request: Uint8Array, context: RawContext) {
        const bytesMax = budgets.pageBytesFor(context, bounds);
        const query = readHistoryQuery(request);
        const page = await readMessageHistory(node, query, context, bytesMax).catch(rethrowForStubs);
        return new HistoryResponse(page, recentMessages.messagesOf(page), query.asText);
      },
      async getJob(request: Uint8Array, context: RawContext) {
        const query = readGetJob(request);
        const waitMs = Math.min(query.waitMs, (context.deadlineMs ?? Number.POSITIVE_INFINITY) * waitShare);
        const looking = untilDraining(context, ({ signal }) =>
          getJob(feedCallOf(node, limits, context, { ...query, signal }), query, waitMs),
        );
        return encodeJob(await looking.catch(rethrowForStubs), query.asText);
      },
      async cancelJob(request: Uint8Array, context: RawContext) {
        const query = readCancelJob(request);
        const call = feedCallOf(node, limits, context, { ...query, signal: context.signal });
        return encodeCancelled(await cancelJob(call, query).catch(rethrowForStubs));
      },
      async setPresence(request: Uint8Array, context: RawContext) {
        await setPresence(node, readSetPresence(request), context).catch(rethrowForStubs);
        return [];
      },
    },
    {
      async createToken(request, context) {
        const { token = '', expiresIn } = await auth.createToken(readTokenRequest(request), context);
        return { token, expiresIn };
      },
      async revokeTokens({ subject }, context) {
        const revoking = auth.revokeTokens(create(RevokeTokensRequestSchema, { subject }), context);
        await Promise.resolve(revoking).catch(rethrowForStubs);
        return {};
      },
    },
  );
}

/** Stubs retry by status alone. These errors end with a failover, but their statuses look permanent. */
function rethrowForStubs(cause: unknown): never {
  if (!isDomainError(cause) || (cause.code !== 'CORRUPT_LOG' && cause.code !== 'PROPOSAL_DROPPED')) throw cause;
  const code = cause.code === 'CORRUPT_LOG' ? 'STORAGE_FAILED' : 'NOT_AVAILABLE';
  throw new DomainError(code, cause.message, { outcomeUnknown: cause.outcomeUnknown, cause });
}
