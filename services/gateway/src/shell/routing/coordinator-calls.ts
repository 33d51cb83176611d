/**
 * Forwards group and transaction calls as bytes to the coordinator, which is the leader of the partition that the ID
 * maps to. All of them are safe to retry. The gateway assigns a new member's ID, so a retried JoinGroup cannot create a
 * second member, and a retried LeaveGroup, DeleteGroup or DeleteOffsets that finds nothing counts as a success.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { groupsTopic, partitionOfId, transactionsTopic } from '@fleetmq/metadata';
import {
  concatBytes,
  type ErrorName,
  type Random,
  randomId,
  readText,
  visitFields,
  WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import type { Leader, Location } from '../../domain/locate.ts';
import { type BrokerCall, type CallContext, callBroker } from './broker-calls.ts';
import { isLedBy } from './leader-calls.ts';
import type { Upstreams } from './upstreams.ts';

/** Longer ids are refused by the coordinator, with its own text. */
const idBytesMax = 65_536;
/** The same in the requests of all these calls: group_id or transactional_id. */
const idField = 3;
/** In that of JoinGroup. */
const memberIdField = 4;

/** What says that there is nothing left to end. */
const endedCodes: ReadonlyMap<DescMethod, ErrorName> = new Map<DescMethod, ErrorName>([
  [ConsumerService.method.leaveGroup, 'UNKNOWN_MEMBER'],
  [ConsumerService.method.deleteGroup, 'GROUP_NOT_FOUND'],
  [ConsumerService.method.deleteOffsets, 'GROUP_NOT_FOUND'],
]);

/** The coordinator's answer. */
export async function callCoordinator(
  upstreams: Upstreams,
  method: DescMethod,
  request: Uint8Array,
  context: CallContext,
  random: Random,
): Promise<Uint8Array> {
  const isNew = method === ConsumerService.method.joinGroup && readId(request, memberIdField) === '';
  const message = isNew ? withMemberId(request, randomId(random)) : request;
  const place = { topic: method.parent === ProducerService ? transactionsTopic : groupsTopic, id: idOf(request) };
  const call: BrokerCall = {
    method,
    request: message,
    choose: () => coordinatorOf(upstreams, place),
    isCurrent: (broker) => isLedBy(locationOf(upstreams, place), broker),
    noBrokerText: 'the coordinator partition has no leader',
    doneCode: endedCodes.get(method),
  };
  return await callBroker(upstreams, call, context);
}

/** Whose call it is: the group, or the transactional id; empty for none. */
export function idOf(request: Uint8Array): string {
  return readId(request, idField);
}

/** What the id belongs to. */
interface CoordinatorKey {
  readonly topic: string;
  readonly id: string;
}

/** Before there is a topic any broker will do: it makes it. */
function coordinatorOf(upstreams: Upstreams, place: CoordinatorKey): Leader | undefined {
  const location = locationOf(upstreams, place);
  if (location === undefined) return upstreams.brokersInTurn()[0];
  return location.kind === 'leader' ? location.leader : undefined;
}

/** Undefined: there is no topic yet. */
function locationOf(upstreams: Upstreams, { topic, id }: CoordinatorKey): Location | undefined {
  const image = upstreams.image.topicByName(topic);
  return image && upstreams.locate({ topic, partition: partitionOfId(id, image.partitionCount) });
}

function readId(request: Uint8Array, wanted: number): string {
  let id = '';
  visitFields(new WireReader(request), (field, reader) => {
    if (field === wanted) id = readText(reader, 'an ID', idBytesMax);
  });
  return id;
}

/** Of a field that comes twice the last one counts. */
function withMemberId(request: Uint8Array, memberId: string): Uint8Array {
  return concatBytes([request, writeText(new WireWriter(64), memberIdField, memberId).finish()]);
}
