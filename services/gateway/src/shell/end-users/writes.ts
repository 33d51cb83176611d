/**
 * Serves an end user's Publish and Append. Leaders never look at keys, so the gateway checks them all, and forwards the write
 * with rights to the whole topic. Nothing about the topic is revealed before that check.
 */

import type { ContextValues } from '@connectrpc/connect';
import type { Subject } from '@fleetmq/security';
import { rightsOf, valuesForWriting } from '@fleetmq/security/gate';
import { scopedId } from '@fleetmq/security/login';
import { partitionOfKey } from '@fleetmq/shared';
import { type Author, keysOf, stampHeaders, stampPublication } from '../../domain/end-users/authorship.ts';
import { invalid, type Publication, type Receipt } from '../../domain/messages/publish.ts';
import { encodeEndUserAppend, readEndUserAppend } from '../../wire/end-user-append.ts';
import { type AppendHead, readAppend } from '../../wire/produce.ts';
import { findTopic, type MessageContext } from '../messages/calls.ts';
import { type PublishDeps, publish } from '../messages/publish.ts';
import { append } from '../produce/produce-calls.ts';
import type { Memberships } from '../rooms/memberships.ts';
import type { CallShare } from './call-share.ts';

interface WriteDeps extends PublishDeps {
  readonly endUserWrites: CallShare;
  readonly memberships: Memberships;
}

export async function publishAs(
  deps: WriteDeps,
  caller: Subject,
  publication: Publication,
  context: MessageContext,
): Promise<Receipt[]> {
  const { upstreams, endUserWrites } = deps;
  const { topic, messages } = publication;
  const values = await admitWrite(deps, topic, keysOf(messages), context);
  const stamped = stampPublication(publication, authorOf(caller));
  // A request for several partitions counts at the leader of the first.
  const key = messages[0]?.key;
  const partition = key ? partitionOfKey(key, upstreams.image.topicByName(topic)?.partitionCount ?? 1) : 0;
  const location = upstreams.locate({ topic, partition });
  return await endUserWrites.run(caller, location, context, (left) => publish(deps, stamped, { ...left, values }));
}

export async function appendAs(
  deps: WriteDeps,
  caller: Subject,
  head: AppendHead,
  context: MessageContext,
): Promise<Uint8Array> {
  const { upstreams, endUserWrites, memberships } = deps;
  const { topic, partition, unchanged } = head;
  const given = readEndUserAppend(head.request);
  const values = await admitWrite(deps, topic, keysOf(given.records), context);
  rightsOf({ values }).require('WRITE', 'topic', topic, partition);
  if (unchanged !== undefined) {
    const selection = { keys: new Set(unchanged.keys), prefixes: [] };
    const membership = await memberships.check(context, 'READ', topic, selection);
    rightsOf(context).forKeys('READ', topic, selection, membership?.granted).require('READ', 'topic', topic, partition);
  }

  await upstreams.lookFor([{ topic, partition: Math.max(partition, given.partitionCount - 1) }]);
  const { partitionCount: actualCount } = await findTopic(upstreams, topic);
  const location = upstreams.locate(head, head.topicId);
  if (location.kind === 'missing') throw location.error;
  // The leader refuses an outdated count, unless the request is a retry of one that it has written.
  const partitionCount = Math.min(given.partitionCount || actualCount, actualCount);
  if (given.records.some(({ key }) => key !== undefined && partitionOfKey(key, partitionCount) !== partition))
    throw invalid(`an end user can write a key only to its default partition, which is not ${partition}`);

  const author = authorOf(caller);
  const records = given.records.map((record) => ({ ...record, headers: stampHeaders(record.headers, author) }));
  const idempotencyKey = given.idempotencyKey && author.scope(given.idempotencyKey);
  const stamped = readAppend(encodeEndUserAppend(head, { ...given, records, idempotencyKey, partitionCount }));
  return await endUserWrites.run(caller, location, context, (left) => append(upstreams, stamped, { ...left, values }));
}

/** Returns the values for the inner call, which has the whole topic if the caller has these keys. */
async function admitWrite(
  { memberships }: WriteDeps,
  topic: string,
  keys: ReadonlySet<string>,
  context: MessageContext,
): Promise<ContextValues> {
  const selection = { keys, prefixes: [] };
  const membership = await memberships.check(context, 'WRITE', topic, selection);
  return valuesForWriting(context, topic, selection, membership?.granted);
}

function authorOf(caller: Subject): Author {
  return { subject: caller.endUser?.subject ?? '', scope: (id) => scopedId(caller, id) };
}
