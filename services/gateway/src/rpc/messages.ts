/** MessageService: Publish and Pull, on top of the gateway's produce, fetch and group calls. */

import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { endUserOf } from '@fleetmq/security/gate/internal';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { heldAnswer } from '../shell/answers.ts';
import { publishAs } from '../shell/end-users/writes.ts';
import { MessageReader } from '../shell/messages/message-reader.ts';
import { publish } from '../shell/messages/publish.ts';
import { PullCall } from '../shell/messages/pull.ts';
import type { GatewayNode } from '../shell/node.ts';
import type { FetchBounds } from '../wire/fetch.ts';
import { encodeReceipts, readPublish } from '../wire/messages/publish.ts';
import { encodePulled, readPull } from '../wire/messages/pull.ts';

export function messageRoutes(node: GatewayNode, bounds: FetchBounds): ServiceRoutes {
  const { ports, upstreams, latest, answers, endUserWrites, memberships } = node;
  const reader = new MessageReader(node);
  const deps = { ...ports, upstreams, latest, reader, endUserWrites, memberships };
  return serviceRoutes(
    MessageService,
    {
      async publish(request: Uint8Array, context: RawContext) {
        const [publication, endUser] = [readPublish(request), endUserOf(context)];
        const receipts = await (endUser
          ? publishAs(deps, endUser, publication, context)
          : publish(deps, publication, context)
        ).catch(rethrowForStubs);
        upstreams.leaseOf(request)?.release();
        return encodeReceipts(receipts, endUser !== undefined);
      },
      pull: (request: Uint8Array, context: RawContext) =>
        heldAnswer(answers, context, bounds, async (trusted) => {
          const call = new PullCall(deps, readPull(request, trusted, ports.checksum), context);
          return encodePulled(await call.run().catch(rethrowForStubs), ports.checksum);
        }),
    },
    {},
  );
}

/** Stubs retry by status alone. These errors end with a failover, but their statuses look permanent. */
function rethrowForStubs(cause: unknown): never {
  if (!isDomainError(cause) || (cause.code !== 'CORRUPT_LOG' && cause.code !== 'PROPOSAL_DROPPED')) throw cause;
  const code = cause.code === 'CORRUPT_LOG' ? 'STORAGE_FAILED' : 'NOT_AVAILABLE';
  throw new DomainError(code, cause.message, { outcomeUnknown: cause.outcomeUnknown, cause });
}
