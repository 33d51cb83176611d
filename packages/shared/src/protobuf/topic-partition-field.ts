/** Writes a TopicPartition in place. A message with one for each of many partitions then needs no memory for each. */
import { TopicPartitionField } from '@fleetmq/gen/internal';
import type { WireWriter } from './bytes.ts';
import type { TopicPartitionName } from './common-fields.ts';
import { writeText } from './fields.ts';

export function writeTopicPartition(writer: WireWriter, field: number, { topic, partition }: TopicPartitionName): void {
  const start = writer.beginMessage(field);
  writeText(writer, TopicPartitionField.topic, topic);
  writer.varintField(TopicPartitionField.partition, partition);
  writer.endMessage(start);
}
