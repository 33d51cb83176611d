/** Converts positions and ranges, which are flat messages except for their remote log. */
import {
  type ArchivePosition,
  ArchivePositionSchema,
  type ArchiveRange,
  ArchiveRangeSchema,
} from '@fleetmq/gen/broker/archive';
import { remoteLogFromProto, remoteLogToProto } from '@fleetmq/metadata/wire';
import type { Position, Range } from '../../domain/backup/position.ts';
import { fromPlain, toPlain } from './numbers.ts';

export function positionToProto({ remote, ...flat }: Position): ArchivePosition {
  return fromPlain(ArchivePositionSchema, { ...flat, remote: remote && remoteLogToProto(remote) });
}

export function positionFromProto(position: ArchivePosition): Position {
  const plain = toPlain<Omit<ArchivePosition, 'remote'>>(position);
  return position.remote === undefined ? plain : { ...plain, remote: remoteLogFromProto(position.remote) };
}

export function rangeToProto({ remote, ...flat }: Range): ArchiveRange {
  return fromPlain(ArchiveRangeSchema, { ...flat, remote: remote && remoteLogToProto(remote) });
}

export function rangeFromProto({ remote, ...flat }: ArchiveRange): Range {
  return { ...toPlain(flat), ...(remote && { remote: remoteLogFromProto(remote) }) };
}
