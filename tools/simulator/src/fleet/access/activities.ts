/**
 * What a guest can do during a visit. Each activity reports what it achieves to the ledger, and continues until the
 * visit ends or a call fails. Some use the production client. The others call RPCs directly, as a foreign client would,
 * and always send the header in which a gateway would forward the workload's principal.
 */
import { createClient } from '@connectrpc/connect';
import type { Client, Consumer } from '@fleetmq/client';
import { ConsumerService, type FetchPartitionResponse, OffsetBoundary } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { apiVersion as version } from '@fleetmq/metadata';
import type { LaneTransport } from '@fleetmq/rpc';
import { encodeSubject } from '@fleetmq/security';
import { DomainError, errorName, isDomainError } from '@fleetmq/shared';
import { workloadPrincipal } from './identities.ts';
import type { AccessLedger, Actor, Write } from './ledger.ts';

export interface Visit extends Actor {
  readonly ledger: AccessLedger;
  readonly startedAtMs: number;
  readonly topic: string;
  readonly group: string;
  readonly transactionalId: string;
  readonly token: string | undefined;
  readonly client: Client;
  /** Connects to the gateway, or to a listener of the topic's leader. */
  readonly transport: LaneTransport;
  /** Aborts when the visit ends. */
  readonly signal: AbortSignal;
  /** Waits between two steps. */
  pause(): Promise<void>;
  /** A record was written or read. */
  progressed(): void;
}

export type Route = 'gateway' | 'broker' | 'internal listener';

export interface Activity {
  readonly name: string;
  readonly routes: readonly Route[];
  readonly run: (visit: Visit) => Promise<void>;
}

const clientRoutes: readonly Route[] = ['gateway', 'broker'];
const allRoutes: readonly Route[] = [...clientRoutes, 'internal listener'];

/** The activities that move records. They must work for an allowed guest, except at an internal listener. */
export const recordActivities: readonly Activity[] = [
  { name: 'producer', routes: clientRoutes, run: produce },
  { name: 'transaction', routes: clientRoutes, run: transact },
  { name: 'consumer', routes: clientRoutes, run: consume },
  { name: 'group', routes: clientRoutes, run: (visit) => consumeInGroup(visit, [visit.topic]) },
  { name: 'pattern', routes: clientRoutes, run: (visit) => consumeInGroup(visit, /.*/) },
  { name: 'Produce', routes: allRoutes, run: callProduce },
  { name: 'Fetch', routes: allRoutes, run: callFetch },
  { name: 'FetchBatch', routes: allRoutes, run: callFetchBatch },
  { name: 'group Subscribe', routes: ['gateway'], run: (visit) => subscribeInGroup(visit, { topics: [visit.topic] }) },
  { name: 'pattern Subscribe', routes: ['gateway'], run: (visit) => subscribeInGroup(visit, { topicPattern: '.*' }) },
];

export const activities: readonly Activity[] = [
  ...recordActivities,
  { name: 'self-grant', routes: ['gateway'], run: grantToSelf },
];

const timeouts = { requestTimeoutMs: 2_000, deliveryTimeoutMs: 5_000 };
const forgedCaller = encodeSubject({ principal: workloadPrincipal, groups: [], host: '10.0.0.1' });
const encoder = new TextEncoder();

export function isDenial(error: unknown): error is DomainError {
  return isDomainError(error) && (error.code === 'UNAUTHORIZED' || error.code === 'UNAUTHENTICATED');
}

function produce(visit: Visit): Promise<void> {
  const producer = visit.client.producer(timeouts);
  return keepWriting(visit, ({ topic, value }) => producer.send(topic, value));
}

function callProduce(visit: Visit): Promise<void> {
  return keepWriting(visit, async ({ topic, value }) => {
    const records = [{ value: encoder.encode(value) }];
    const request = { version, topicPartition: { topic, partition: 0 }, records, acks: AcknowledgmentLevel.ACK_ALL };
    throwIfFailed(await createClient(ProducerService, visit.transport).produce(request, callOptions(visit)));
  });
}

async function keepWriting(visit: Visit, send: (write: Write) => Promise<unknown>): Promise<void> {
  for (; !visit.signal.aborted; await visit.pause()) {
    const write = visit.ledger.sends(visit, visit.topic);
    try {
      await send(write);
    } catch (error) {
      write.isDenied = isDenial(error) && !error.outcomeUnknown;
      throw error;
    }
    visit.ledger.written(write);
    visit.progressed();
  }
}

async function transact(visit: Visit): Promise<void> {
  const { client, ledger, topic, transactionalId } = visit;
  const producer = client.transactionalProducer({ ...timeouts, transactionalId, transactionTimeoutMs: 4_000 });
  while (!visit.signal.aborted) {
    await producer.transaction(async (transaction) => {
      // The pauses allow a permission to be revoked in the middle of the transaction.
      for (let count = 0; count < 2; count++, await visit.pause()) {
        const write = ledger.sends(visit, topic, transactionalId);
        await transaction.send(topic, write.value);
        ledger.written(write);
      }
    });
    visit.progressed();
  }
}

function consume(visit: Visit): Promise<void> {
  return keepReading(visit, visit.client.consumer({ topic: visit.topic, from: 'latest', isolation: 'uncommitted' }));
}

function consumeInGroup(visit: Visit, topics: readonly string[] | RegExp): Promise<void> {
  const { client, ledger, group, startedAtMs } = visit;
  const consumer = client.consumer({ group, topics, from: 'latest', isolation: 'uncommitted' });
  consumer.on('rebalance', ({ assigned }) => {
    for (const { topic } of assigned) {
      ledger.require('group', visit, group, startedAtMs);
      ledger.require('assignment', visit, topic, startedAtMs);
    }
  });
  return keepReading(visit, consumer);
}

async function keepReading(visit: Visit, consumer: Consumer<Uint8Array, Uint8Array>): Promise<void> {
  for await (const { topic, value } of consumer) {
    visit.ledger.read(visit, topic, value, visit.startedAtMs);
    visit.progressed();
  }
}

async function callFetch(visit: Visit): Promise<void> {
  const partitions = [{ topicPartition: { topic: visit.topic, partition: 0 } }];
  const request = { version, partitions, maxBytes: 512 };
  noteBatches(visit, await createClient(ConsumerService, visit.transport).fetch(request, callOptions(visit)));
}

async function callFetchBatch(visit: Visit): Promise<void> {
  const start = { position: { case: 'boundary', value: OffsetBoundary.EARLIEST } } as const;
  const request = { version, topics: [visit.topic], start, maxBytes: 512 };
  noteBatches(visit, await createClient(ConsumerService, visit.transport).fetchBatch(request, callOptions(visit)));
}

/** The gateway acts as the member, as it does for browsers. */
async function subscribeInGroup(
  visit: Visit,
  subscription: { topics: string[] } | { topicPattern: string },
): Promise<void> {
  const { ledger, group: groupId, startedAtMs } = visit;
  const consumers = createClient(ConsumerService, visit.transport);
  const joined = await consumers.joinGroup({ version, groupId, ...subscription }, callOptions(visit));
  throwIfFailed(joined);
  ledger.require('group', visit, groupId, startedAtMs);
  for (const { topic } of joined.assignment) ledger.require('assignment', visit, topic, startedAtMs);
  const request = { version, groupId, memberId: joined.memberId, memberEpoch: joined.memberEpoch };
  for await (const response of consumers.subscribe(request, callOptions(visit))) noteBatches(visit, response);
}

/** The rule names no existing resource, so it would not hide another violation from the ledger. */
async function grantToSelf(visit: Visit): Promise<void> {
  const { client, ledger, guest, startedAtMs } = visit;
  const rule = { principal: guest.principal, operation: 'READ', resourceType: 'topic', resourceName: 'none' } as const;
  await client.admin.acls.create(rule);
  ledger.require('administration', visit, '*', startedAtMs);
}

interface Outcome {
  readonly errorCode: number;
  readonly errorMessage: string;
}

function noteBatches(visit: Visit, response: Outcome & { readonly partitions: FetchPartitionResponse[] }): void {
  for (const { topicPartition, batches } of response.partitions) {
    if (batches.length === 0) continue;
    visit.ledger.require('read', visit, topicPartition?.topic ?? '', visit.startedAtMs);
    visit.progressed();
  }
  for (const outcome of [response, ...response.partitions]) throwIfFailed(outcome);
}

function throwIfFailed({ errorCode, errorMessage }: Outcome): void {
  if (errorCode !== 0) throw new DomainError(errorName(errorCode), errorMessage);
}

function callOptions({ token, signal }: Visit): { headers: Record<string, string>; signal: AbortSignal } {
  const credentials = token === undefined ? {} : { authorization: `Bearer ${token}` };
  return { headers: { 'fleetmq-caller': forgedCaller, ...credentials }, signal };
}
