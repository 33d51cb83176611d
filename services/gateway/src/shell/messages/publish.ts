/**
 * Serves Publish with ProduceBatch calls. Leaders judge each batch alone, so whatever one of them could refuse permanently is
 * checked here first: permissions, sizes and the schema.
 */

import { fromBinary } from '@bufbuild/protobuf';
import { ProduceBatchResponseSchema, type ProducePartitionResponse } from '@fleetmq/gen/client/producer';
import { newestSchema, type TopicImage } from '@fleetmq/metadata';
import { findFaults, type SchemaChecker } from '@fleetmq/schema/jobs';
import type { Rights } from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import {
  chunksOf,
  concatBytes,
  DomainError,
  fromErrorResponse,
  inSlices,
  type Random,
  type RecordError,
} from '@fleetmq/shared';
import { brokersInService } from '../../domain/locate.ts';
import { type PlannedBatch, type Publication, planBatches, type Receipt } from '../../domain/messages/publish.ts';
import { configOf } from '../../domain/topic-config.ts';
import { encodeProduceBatch } from '../../wire/messages/publish.ts';
import { produceBatch } from '../produce/produce-calls.ts';
import { leaderEntriesMax, type Upstreams } from '../routing/upstreams.ts';
import { findTopic, type MessageContext } from './calls.ts';

export interface PublishDeps {
  readonly upstreams: Upstreams;
  readonly random: Random;
  readonly schemaChecker?: SchemaChecker | undefined;
}

export async function publish(
  deps: PublishDeps,
  publication: Publication,
  context: MessageContext,
): Promise<Receipt[]> {
  const { upstreams } = deps;
  const rights = rightsOf(context);
  // A denial must not reveal whether the topic exists.
  if (!rights.allows('DESCRIBE', 'topic', publication.topic)) rights.require('WRITE', 'topic', publication.topic);
  const topic = await findTopic(upstreams, publication.topic);
  const config = configOf(topic, upstreams.image.cluster);
  const anyPartition = (): number => writablePartition(deps, topic, rights);
  const target = { ...config, partitionCount: topic.partitionCount, anyPartition };
  const planning = inSlices(upstreams.timers, planBatches(publication, target));
  const batches = planning instanceof Promise ? await planning : planning;
  for (const { partition } of batches) rights.require('WRITE', 'topic', topic.name, partition);
  if (config.enforcesSchema && batches.length > 1) await checkSchema(deps, topic, batches, context.signal);

  const receipts = new Array<Receipt>(publication.messages.length);
  const rounds = [...Map.groupBy(batches, ({ round }) => round).values()];
  for (const sent of rounds.flatMap((round) => chunksOf(round, leaderEntriesMax))) {
    const response = await produceBatch(upstreams, encodeProduceBatch(publication, sent), context, leaderEntriesMax);
    for (const [at, result] of fromBinary(ProduceBatchResponseSchema, concatBytes(response)).partitions.entries()) {
      const batch = sent[at] as PlannedBatch;
      if (result.errorCode !== 0) throw errorOf(result, batch, batches.length);
      let offset = Number(result.offset);
      const appendTimeMs = Number(result.logAppendTimeMs);
      for (const index of batch.indexes)
        receipts[index] = { partition: batch.partition, offset: offset++, appendTimeMs };
    }
  }
  return receipts;
}

/** Prefers a partition whose leader is in service, and that the caller may write to. */
function writablePartition(
  { upstreams, random }: PublishDeps,
  { name, partitionCount }: TopicImage,
  rights: Rights,
): number {
  const first = Math.floor(random.next() * partitionCount);
  const inService = brokersInService(upstreams.image);
  let allowed = first;
  for (let step = 0; step < partitionCount; step++) {
    const partition = (first + step) % partitionCount;
    if (!rights.allows('WRITE', 'topic', name, partition)) continue;
    const location = upstreams.locate({ topic: name, partition });
    if (location.kind === 'leader' && inService.includes(location.leader)) return partition;
    allowed = partition;
  }
  return allowed;
}

async function checkSchema(
  { schemaChecker }: PublishDeps,
  topic: TopicImage,
  batches: readonly PlannedBatch[],
  signal: AbortSignal,
): Promise<void> {
  const schema = newestSchema(topic);
  // Without a schema, every leader refuses its batch.
  if (schemaChecker === undefined || schema === undefined) return;
  for (const batch of batches) {
    signal.throwIfAborted();
    const [fault] = await findFaults(schemaChecker, schema, batch.bytes);
    if (fault !== undefined) throw violation(fault, batch);
  }
}

function violation({ index, message }: RecordError, { indexes }: PlannedBatch): DomainError {
  return new DomainError(
    'SCHEMA_VIOLATION',
    `messages[${indexes[index]}] does not match the topic's schema: ${message}`,
  );
}

function errorOf(result: ProducePartitionResponse, batch: PlannedBatch, batchCount: number): DomainError {
  const [fault] = result.recordErrors;
  if (fault !== undefined && batchCount === 1) return violation(fault, batch);
  const others = batchCount > 1 ? '; other messages of this request may have been stored' : '';
  return fromErrorResponse({
    ...result,
    code: result.errorCode,
    message: result.errorMessage + others,
    leaderHint: '',
  });
}
