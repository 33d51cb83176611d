/**
 * Serves a Watch's feed of a room, and SetPresence. Watching needs READ on the room's key, and entering needs WRITE too. Both are
 * checked again whenever the caller's membership may have changed.
 */
import type { TopicImage } from '@fleetmq/metadata';
import { endUserOf, rightsOf } from '@fleetmq/security/gate';
import { nextSlice, randomId, runningMs } from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';
import type { RoomFeed, TabState } from '../../domain/watch/feeds.ts';
import type { Heartbeat } from '../../domain/watch/roster.ts';
import { changeOf, Seat } from '../../domain/watch/seat.ts';
import type { PresenceChange } from '../../wire/watch/requests.ts';
import { publishAs } from '../end-users/writes.ts';
import { admitKeyRead, quotaClientOf } from '../keys/key-calls.ts';
import { type MessageContext, withSignal } from '../messages/calls.ts';
import { publish } from '../messages/publish.ts';
import type { GatewayNode } from '../node.ts';
import { awaitQuota, type FeedCall, type SendUpdate } from './feed-call.ts';
import { type ChargedSeat, type Listing, type Room, seatKeyOf, selectionOfRoom } from './room.ts';
import { chargedBytesOf, heartbeatMessage } from './rooms.ts';

export async function watchRoom(call: FeedCall, feed: RoomFeed, send: SendUpdate): Promise<void> {
  const { node, context } = call;
  const { signal } = context;
  const tab = feed.enter && {
    ...withSubject(feed.enter, context),
    id: feed.enter.id || randomId(node.ports.random).slice(0, 12),
  };
  let sentCursor = feed.cursor;
  let hasStarted = false;
  while (!signal.aborted) {
    using held = new DisposableStack();
    let hasLapsed = false;
    let room: Room | undefined;
    const topic = await admitRoom(call, feed, held, () => {
      hasLapsed = true;
      room?.waiters.check();
    });
    await awaitQuota(node, () => call.account.charge(0), signal);
    if (signal.aborted) return;
    const opened = held.use(node.rooms.open(topic, feed.room, call.account)).room;
    room = opened;
    const awaitChange = async (cursor: string | undefined): Promise<Listing | undefined> => {
      await opened.waiters.until(() => hasLapsed || opened.failure !== undefined || opened.listing?.cursor !== cursor, {
        signal,
      });
      await new Promise<void>((resolve) => node.keys.pacers.scoped.run(resolve));
      if (opened.failure !== undefined) throw opened.failure;
      return hasLapsed || signal.aborted ? undefined : opened.listing;
    };
    if ((await awaitChange(undefined)) !== undefined && tab !== undefined) await enter(call, opened, tab, held);
    for (let listing = await awaitChange(undefined); listing !== undefined; listing = await awaitChange(sentCursor)) {
      const { cursor, previousCursor, changes, all } = listing;
      if (cursor !== sentCursor)
        await send({ cursor, details: previousCursor === sentCursor ? changes : all, isNews: true });
      else if (!hasStarted) await send({ cursor, isNews: false });
      sentCursor = cursor;
      hasStarted = true;
    }
    await nextSlice(node.ports.timers);
  }
}

export async function setPresence(node: GatewayNode, change: PresenceChange, context: MessageContext): Promise<void> {
  const tab = withSubject(change.tab, context);
  await write(node, { ...change, tab }, changeOf(tab, node.ports.clock.wallMs()), context);
}

/** Calls `onLapse` when the caller has to be checked again. */
async function admitRoom(
  { node, context, clientId }: FeedCall,
  feed: RoomFeed,
  held: DisposableStack,
  onLapse: () => void,
): Promise<TopicImage> {
  const selection = selectionOfRoom(feed.room);
  const { topic: name } = feed;
  if (feed.enter !== undefined) {
    const writing = await node.memberships.check(context, 'WRITE', name, selection);
    rightsOf(context).forKeys('WRITE', name, selection, writing?.granted).require('WRITE', 'topic', name);
    if (writing !== undefined) held.defer(writing.watch(onLapse));
  }
  const { topic, membership } = await admitKeyRead(
    node,
    { clientId, topic: name, topicId: '', selection, partitions: [] },
    context,
  );
  if (membership !== undefined) held.defer(membership.watch(onLapse));
  return topic;
}

/** A tab that returns to this gateway within the grace period costs no write. */
async function enter(call: FeedCall, room: Room, tab: TabState, held: DisposableStack): Promise<void> {
  const { node, context, clientId } = call;
  const { clock } = node.ports;
  const key = seatKeyOf(tab.subject, tab.id);
  let charged = room.seats.get(key);
  if (charged === undefined) {
    const charge = produceChargeOf(call);
    await awaitQuota(node, () => charge(0), context.signal);
    const known = room.roster.tabOf(tab.subject, tab.id);
    const entering = new Seat(node.rooms.gatewayId, tab, known, clock.wallMs());
    const heartbeat = entering.next(clock.wallMs());
    charge(chargedBytesOf(heartbeatMessage(room.name, heartbeat, tab.subject)));
    const change = { clientId, topic: room.topic.name, room: room.name, tab };
    // The write outlasts the stream, so that a tab which has entered always has a seat that makes it leave.
    await call.limited((limited) => write(node, change, heartbeat, withSignal(limited, node.upstreams.stopped)));
    charged = room.seats.get(key) ?? { seat: entering, charge };
  }
  const { seat } = charged;
  room.seats.set(key, charged);
  seat.hold();
  held.defer(() => seat.release(runningMs(clock)));
}

/** The seat outlasts the call, so this keeps nothing else of it. */
function produceChargeOf({ node, context, clientId }: FeedCall): ChargedSeat['charge'] {
  const client = quotaClientOf(context, clientId);
  return (bytes) => node.gate.quotas.charge(client, 'produceBytesPerSecond', bytes);
}

async function write(
  node: GatewayNode,
  change: PresenceChange,
  heartbeat: Heartbeat,
  context: MessageContext,
): Promise<void> {
  const { topic, room, tab, clientId } = change;
  const deps = { ...node.ports, ...node };
  const endUser = endUserOf(context);
  const messages = [heartbeatMessage(room, heartbeat, endUser === undefined ? tab.subject : undefined)];
  const publication = { topic, messages, idempotencyKey: '', clientId };
  await (endUser === undefined ? publish(deps, publication, context) : publishAs(deps, endUser, publication, context));
}

/** Throws INVALID_REQUEST if the tab has no subject. */
function withSubject(tab: TabState, context: MessageContext): TabState {
  const subject = endUserOf(context)?.endUser?.subject ?? tab.subject;
  if (subject === '') throw invalid("presence needs a token with a subject, or else a backend's option subject");
  return { ...tab, subject };
}
