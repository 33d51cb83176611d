/** Converts the holders that GetErasureStatus and ListDiskHolders return. */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import { type ErasureHolder, ErasureHolderSchema } from '@fleetmq/gen/client/backup';
import type { Holder } from '../domain/erasure-status/holder.ts';

export function holderToProto({ untilMs, ...holder }: Holder): ErasureHolder {
  return create(ErasureHolderSchema, {
    ...holder,
    ...(untilMs !== undefined && { untilTime: timestampFromMs(untilMs) }),
  });
}

export function holderFromProto({ kind, brokerId, untilTime, description }: ErasureHolder): Holder {
  return { kind, brokerId, untilMs: untilTime && timestampMs(untilTime), description };
}
