/**
 * Encodes events once for a sender that has many recipients. The bytes are fields of the message that carries the
 * events.
 */
import { toBinary } from '@bufbuild/protobuf';
import { MetadataEventSchema } from '@fleetmq/gen/controller/metadata_log';
import type { MetadataEvent } from '@fleetmq/metadata';
import { WireWriter } from '@fleetmq/shared';
import { eventToProto } from './log.ts';
import { PartitionWriter } from './partition-bytes.ts';

/** Encodes each event, in order, as a MetadataEvent field with the number `field`. */
export function encodeEvents(field: number, events: readonly MetadataEvent[]): Uint8Array {
  const writer = new WireWriter(256);
  const partitions = new PartitionWriter(writer);
  for (const event of events) {
    if (event.kind === 'partition-changed') partitions.writeEventField(field, event.partition);
    else writer.bytesField(field, toBinary(MetadataEventSchema, eventToProto(event)));
  }
  return writer.finish().slice();
}
