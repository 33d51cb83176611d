/** Writes a TopicPartition in place. A message with one for each of many partitions then needs no memory for each. */
import { TopicPartitionField } from '@fleetmq/gen/fields';
import type { WireWriter } from './bytes.ts';
import { writeText } from './fields.ts';

/** The fields of a rustmq.common.TopicPartition. */
export interface TopicPartitionName {
  readonly topic: string;
  readonly partition: number;
}

export function writeTopicPartition(writer: WireWriter, field: number, name: TopicPartitionName): void {
  const start = writer.beginMessage(field);
  writeTopicPartitionFields(writer, name);
  writer.endMessage(start);
}

export function writeTopicPartitionFields(writer: WireWriter, { topic, partition }: TopicPartitionName): void {
  writeText(writer, TopicPartitionField.topic, topic);
  writer.varintField(TopicPartitionField.partition, partition);
}
