/** Readers never get a deleted or erased record, so only a log's files show whether it has been removed. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns a function that says whether a segment of the topic has a text. It may throw while a segment is being replaced. */
export async function segmentSearch({ admin }, folder, topic) {
  const { topicId } = (await admin.topics.describe(topic)).topic;
  const pattern = join(folder, `*/partitions/${topicId}-*/*.log`);
  return (text) => globSync(pattern).some((path) => readFileSync(path).includes(text));
}
