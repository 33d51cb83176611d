/**
 * Forwards a call of AdminService to the controllers' leader. After a change, it waits until this gateway's metadata
 * includes it, so that a client can write to a topic immediately after creating it.
 */
import { type DescMessage, type DescMethodUnary, isMessage, type MessageShape } from '@bufbuild/protobuf';
import { AddPartitionsRequestSchema } from '@fleetmq/gen/controller/admin';
import type { ControllerCalls } from '@fleetmq/metadata/link';
import { traitsOf } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import type { ServiceContext } from '@fleetmq/shared/node';
import type { CallContext } from './broker-calls.ts';
import { budgetMs } from './leader-calls.ts';
import { forcedIfEmpty } from './table-growth.ts';
import { forwardedHeaders, type Upstreams } from './upstreams.ts';

export interface AdminDeps {
  readonly calls: ControllerCalls;
  readonly upstreams: Upstreams;
  readonly ports?: Pick<ServiceContext, 'assertWritable'>;
}

const timeoutDefaultMs = 30_000;
/** The longest wait for a change to appear in the metadata. It takes milliseconds unless the watch is broken. */
const catchUpMs = 2_000;

/** A change is retried only when the previous attempt certainly did nothing. Otherwise, the caller gets TIMEOUT. */
export async function callAdmin<Input extends DescMessage, Output extends DescMessage>(
  { calls, upstreams, ports }: AdminDeps,
  method: DescMethodUnary<Input, Output>,
  request: MessageShape<Input>,
  context: CallContext,
): Promise<MessageShape<Output>> {
  const { signal } = context;
  const idempotent = traitsOf(method).retry === 'safe';
  if (!idempotent) ports?.assertWritable?.();
  const isGrowth = isMessage(request, AddPartitionsRequestSchema);
  const forwarded = isGrowth ? await forcedIfEmpty(upstreams, request, context) : request;
  const options = {
    signal,
    idempotent,
    timeoutMs: budgetMs(context.deadlineMs, timeoutDefaultMs),
    headers: forwardedHeaders(context),
  };
  // The cast is safe because a message is a valid initializer for its own type.
  const response = await calls.unary(method, forwarded as never, options);
  const { metadataVersion } = response as { metadataVersion?: bigint };
  if (!idempotent && metadataVersion !== undefined)
    await upstreams.reachVersion(Number(metadataVersion), catchUpMs, signal);
  if (!idempotent) assertStillWritable(ports);
  return response;
}

/** A change that was in flight when the server stopped accepting writes may have missed its last upload. */
function assertStillWritable(ports: AdminDeps['ports']): void {
  try {
    ports?.assertWritable?.();
  } catch (error) {
    throw new DomainError('TIMEOUT', `the change may not last: ${(error as Error).message}`, { outcomeUnknown: true });
  }
}
