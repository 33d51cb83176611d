/**
 * Forwards group, transaction and queue calls as bytes to the coordinator, which is the leader of the partition that
 * the ID maps to. The gateway fills in a missing member ID or incarnation ID, so that its own retry cannot create a
 * second member or fence the caller.
 */
import {
  create,
  type DescMessage,
  type DescMethod,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { JoinGroupRequestSchema } from '@fleetmq/gen/client/consumer';
import { groupsTopic, partitionOfId, transactionsTopic } from '@fleetmq/metadata';
import { readRequestField, traitsOf } from '@fleetmq/rpc';
import { concatBytes, queuesTopic, type Random, randomId, readText, WireWriter, writeText } from '@fleetmq/shared';
import type { Leader, Location } from '../../domain/locate.ts';
import { idBytesMax } from '../../wire/queue.ts';
import { type BrokerCall, type CallContext, callAnyBroker, callBroker } from './broker-calls.ts';
import { isLedBy } from './leader-calls.ts';
import type { Upstreams } from './upstreams.ts';

const stateTopics = { group: groupsTopic, transaction: transactionsTopic, queue: queuesTopic };

/** Returns the encoded response. A call that needs no coordinator goes to any broker. Pass `knownId` if you have read it. */
export async function callCoordinator(
  upstreams: Upstreams,
  method: DescMethod,
  request: Uint8Array,
  context: CallContext,
  random: Random,
  knownId?: string,
): Promise<Uint8Array> {
  const { coordinator } = traitsOf(method);
  const id = knownId ?? readId(method, request, coordinator?.key);
  if (coordinator === undefined || (coordinator.isOptional && id === ''))
    return await callAnyBroker(upstreams, method, request, context);
  const place = { topic: stateTopics[coordinator.of], id };
  const call: BrokerCall = {
    method,
    request: withRetryId(method, request, random),
    choose: () => coordinatorOf(upstreams, place),
    isCurrent: (broker) => isLedBy(locationOf(upstreams, place), broker),
    noBrokerText: 'the coordinator partition has no leader',
  };
  return await callBroker(upstreams, call, context);
}

/** Like `callCoordinator`, for a request that the gateway builds itself. */
export async function askCoordinator<Input extends DescMessage, Output extends DescMessage>(
  { upstreams, random }: { readonly upstreams: Upstreams; readonly random: Random },
  method: DescMethodUnary<Input, Output>,
  request: MessageInitShape<Input>,
  context: CallContext,
): Promise<MessageShape<Output>> {
  const bytes = toBinary(method.input, create(method.input, request));
  return fromBinary(method.output, await callCoordinator(upstreams, method, bytes, context, random));
}

/** Returns the group or queue of a request, and the member or worker that has sent it. */
export function callerOf(method: DescMethod, request: Uint8Array): [scope: string, id: string] {
  const { coordinator, caller } = traitsOf(method);
  return [readId(method, request, coordinator?.key), readId(method, request, caller)];
}

/** An ID, and the internal topic that stores its state. */
interface CoordinatorKey {
  readonly topic: string;
  readonly id: string;
}

/** If the internal topic does not exist yet, the call can go to any broker, which then creates it. */
function coordinatorOf(upstreams: Upstreams, place: CoordinatorKey): Leader | undefined {
  const location = locationOf(upstreams, place);
  if (location === undefined) return upstreams.brokersInTurn()[0];
  return location.kind === 'leader' ? location.leader : undefined;
}

/** Returns undefined if the internal topic does not exist yet. */
export function locationOf(upstreams: Upstreams, { topic, id }: CoordinatorKey): Location | undefined {
  const image = upstreams.image.topicByName(topic);
  return image && upstreams.locate({ topic, partition: partitionOfId(id, image.partitionCount) });
}

function readId(method: DescMethod, request: Uint8Array, field: string | undefined): string {
  return readRequestField(method, request, field, (reader) => readText(reader, 'an ID', idBytesMax)) ?? '';
}

/** Sets the `client_host` of a JoinGroup request, whatever the client has put there. */
export function withClientHost(request: Uint8Array, host: string): Uint8Array {
  const { number } = JoinGroupRequestSchema.field.clientHost;
  return concatBytes([request, new WireWriter(64).textField(number, host).finish()]);
}

/** Appends a random retry ID if the method has one and it is empty. That works because protobuf uses the last value of a field. */
function withRetryId(method: DescMethod, request: Uint8Array, random: Random): Uint8Array {
  const { retryId = '' } = traitsOf(method);
  const field = method.input.field[retryId];
  if (field === undefined || readId(method, request, retryId) !== '') return request;
  return concatBytes([request, writeText(new WireWriter(64), field.number, randomId(random)).finish()]);
}
