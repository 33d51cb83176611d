/**
 * The controllers refuse to add partitions to a compacted topic, because they cannot see whether it has records. A gateway
 * can, so it forces the request if every partition is empty.
 */
import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import type { AddPartitionsRequest } from '@fleetmq/gen/controller/admin';
import { effectiveTopicConfig } from '@fleetmq/metadata';
import { ownCallValues } from '@fleetmq/security/gate';
import type { CallContext } from './broker-calls.ts';
import { atLatest, findOffsets, type Question } from './offset-calls.ts';
import type { Upstreams } from './upstreams.ts';

export async function forcedIfEmpty(
  upstreams: Upstreams,
  request: AddPartitionsRequest,
  context: CallContext,
): Promise<AddPartitionsRequest> {
  const { name } = request;
  if (request.force) return request;
  await upstreams.lookFor([{ topic: name, partition: 0 }]);
  const topic = upstreams.image.topicByName(name);
  if (topic === undefined || topic.internal || topic.restoreId !== undefined) return request;
  if (request.totalCount <= topic.partitionCount) return request;
  if (!effectiveTopicConfig(topic, upstreams.image.cluster, 1).compacts) return request;
  // The caller may have ALTER without DESCRIBE.
  const own = { ...context, values: ownCallValues(), header: () => undefined };
  const offsetsAt = async (start: Question['start']): Promise<number[]> => {
    const questions = Array.from({ length: topic.partitionCount }, (_, partition) => ({
      topic: name,
      partition,
      start,
    }));
    const offsets = await findOffsets(upstreams, questions, IsolationLevel.READ_UNCOMMITTED, own);
    return offsets.map((offset) => {
      if (typeof offset !== 'number') throw offset;
      return offset;
    });
  };
  const starts = await offsetsAt(undefined);
  const ends = await offsetsAt(atLatest);
  return { ...request, force: ends.every((end, partition) => end === starts[partition]) };
}
