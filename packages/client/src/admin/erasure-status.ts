/** Asks what may still hold the data that has been erased from a topic or queue, and until when. */
import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import { BackupService, type ErasureHolder as WireHolder } from '@fleetmq/gen/client/backup';
import { type CallBounds, checkArgument, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { topicName } from '../producer/append.ts';
import type { AdminCalls } from './calls.ts';

/** A place that may still hold erased data. */
export interface ErasureHolder {
  /**
   * `set-aside` is a broker's `strays/` or `kept/` directory, `cache` is the gateways' memory, `old-versions` is what a
   * versioned bucket keeps, `other-backup` is a backup that this cluster was restored from, `stream` is output of jobs that may not have been erased with them, and `unknown-file` is something that
   * FleetMQ has not written. Later releases may add kinds.
   */
  readonly kind:
    | 'disk'
    | 'set-aside'
    | 'cache'
    | 'backup'
    | 'old-versions'
    | 'other-backup'
    | 'tiered'
    | 'restore-plan'
    | 'stream'
    | 'unknown-file';
  /** The broker whose disk has the data. */
  readonly brokerId?: number;
  /** When the data will have left, if the cluster stays healthy. Undefined if that is unknown, or somebody must act first. */
  readonly untilMs: number | undefined;
  /** Describes the place, and says what to do if there is no date. */
  readonly description: string;
}

/** What may still hold the data that was erased, deleted or finished by `erasedAtMs`. */
export interface ErasureStatus {
  /** Pass this to later calls, to follow the same erasure. */
  readonly erasedAtMs: number;
  /** Empty once the data is gone everywhere. */
  readonly holders: readonly ErasureHolder[];
  /** The latest of the holders' dates, or undefined if one of them has none. Without holders, it is the time of the call. */
  readonly goneByMs: number | undefined;
}

/** The call reads from the store, and waits for brokers that may be down. */
const attemptMinMs = 30_000;
/** The end of the year 9999, which is the limit of a protobuf timestamp. */
const timeMaxMs = 253_402_300_799_999;
/** A time in seconds would mean 1970, and whatever was erased by then is certainly gone. */
const timeMinMs = 100_000_000_000;
const timeRule = is.rule(
  'a time in milliseconds since 1970',
  (value) => typeof value === 'number' && value >= timeMinMs && value <= timeMaxMs,
);

/** `erasedAtMs` is a time by which the erasure was complete. The default is now, by the server's clock. */
export async function erasureStatus(
  calls: AdminCalls,
  topic: string,
  given: CallBounds & { readonly erasedAtMs?: number },
): Promise<ErasureStatus> {
  checkArgument('topic', topic, topicName);
  const options = checkCall('erasureStatus()', given, { erasedAtMs: timeRule });
  const time = options.erasedAtMs !== undefined && { erasedTime: timestampFromMs(Math.ceil(options.erasedAtMs)) };
  const request = { clientId: calls.clientId, topic, ...time };
  const { erasedTime, goneTime, holders } = await calls.idempotent(
    options,
    (channel, call) => channel.unary(BackupService.method.getErasureStatus, request, call),
    attemptMinMs,
  );
  return {
    erasedAtMs: erasedTime === undefined ? 0 : timestampMs(erasedTime),
    holders: holders.map(holderOf),
    goneByMs: goneTime && timestampMs(goneTime),
  };
}

function holderOf({ kind, brokerId, untilTime, description }: WireHolder): ErasureHolder {
  return {
    kind: kind as ErasureHolder['kind'],
    ...(brokerId !== 0 && { brokerId }),
    untilMs: untilTime && timestampMs(untilTime),
    description,
  };
}
