/** Builds the queues and the sender that deliver a producer's accepted records. */

import type { Budget } from './budget.ts';
import type { DeliveryReports } from './delivery-reports.ts';
import type { ProducerDeps } from './deps.ts';
import { IdentitySource } from './identity.ts';
import type { CheckedOptions, ProducerOptions } from './options.ts';
import { Packer } from './packer.ts';
import { Publisher } from './publisher.ts';
import { Sender } from './sender.ts';
import { TopicQueues } from './topic-queues.ts';

export type Pipeline = Omit<TopicQueues, 'relocate'>;

export interface PipelineSetup {
  readonly options: CheckedOptions;
  readonly hooks: Pick<ProducerOptions<unknown, unknown>, 'onRetry' | 'random' | 'partitioner'>;
  readonly deps: ProducerDeps;
  readonly budget: Budget;
  readonly reports: DeliveryReports;
}

export function createPipeline({ options, hooks, deps, budget, reports }: PipelineSetup): Pipeline {
  const { acks, requestTimeoutMs, requestBytes, requestsMax, sendsWhenIdle } = options;
  const { transaction, metadata, ports } = deps;
  const sender = new Sender(
    {
      clientId: deps.clientId,
      transactionalId: transaction?.transactionalId,
      acks,
      idempotent: options.idempotent,
      requestTimeoutMs,
      requestBytes,
      requestsMax,
      sendsWhenIdle,
    },
    {
      ports,
      metadata,
      identities: transaction ?? new IdentitySource(metadata, deps.clientId, requestTimeoutMs),
      isPressed: () => budget.hasWaiters,
      onSettled: reports.settle,
      onRetry: hooks.onRetry,
      relocate: (queue) => queues.relocate(queue),
    },
  );
  const build = { ...options.build, transactional: transaction !== undefined };
  const queues: TopicQueues = new TopicQueues(options, {
    metadata,
    ports,
    budget,
    sender,
    reports,
    // The gateway refuses an end user's transaction, whose records must not be published instead.
    publisher: transaction ? undefined : new Publisher({ options, hooks, deps, reports }),
    missed: transaction?.missed,
    packer: new Packer({ build, checksum: deps.checksum }),
    random: hooks.random ?? ports.random,
    partitioner: hooks.partitioner,
  });
  return queues;
}
