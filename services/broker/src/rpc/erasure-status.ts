/** The handlers of GetErasureStatus and ListDiskHolders. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import type { ListDiskHoldersRequest, ListDiskHoldersResponseSchema } from '@fleetmq/gen/broker/backup';
import type { GetErasureStatusRequest, GetErasureStatusResponseSchema } from '@fleetmq/gen/client/backup';
import { goneByMs } from '../domain/erasure-status/holder.ts';
import { inquiryOf } from '../shell/erasure-status/inquiry.ts';
import { holderToProto } from '../wire/erasure-holders.ts';
import type { RpcContext } from './context.ts';

export async function getErasureStatus(
  context: RpcContext,
  { topic, erasedTime }: GetErasureStatusRequest,
  signal: AbortSignal,
): Promise<MessageInitShape<typeof GetErasureStatusResponseSchema>> {
  const inquiry = inquiryOf(context, topic, erasedTime && timestampMs(erasedTime));
  const holders = await context.erasureHolders.list(inquiry, signal);
  const goneMs = goneByMs(holders, inquiry.nowMs);
  return {
    erasedTime: timestampFromMs(inquiry.erasedAtMs),
    holders: holders.map(holderToProto),
    ...(goneMs !== undefined && { goneTime: timestampFromMs(goneMs) }),
  };
}

export async function listDiskHolders(
  context: RpcContext,
  { topic, erasedTimeMs, metadataVersion }: ListDiskHoldersRequest,
  signal: AbortSignal,
): Promise<MessageInitShape<typeof ListDiskHoldersResponseSchema>> {
  context.assertServing();
  await context.watch.waitForVersion(Number(metadataVersion), signal);
  const inquiry = inquiryOf(context, topic, Number(erasedTimeMs));
  return { holders: (await context.erasureHolders.listOwnDisk(inquiry)).map(holderToProto) };
}
