/** Keeps each message until the gateway has confirmed it or the user discards it, also across a reload of the tab. */
import { codec, type ViewRecord } from '@fleetmq/client/page';
import { useEffect, useSyncExternalStore } from 'react';
import { client, showError, user } from '../../common/web/api.ts';
import type { Message } from '../shared.ts';

export interface Unsent extends Message {
  readonly room: string;
  readonly state: 'sending' | 'failed';
}

const unsentPerRoomMax = 50;
const storageKey = `unsent/${user.id}`;
const producer = client.producer({ value: codec.json<Message>() });
const listeners = new Set<() => void>();

const saved: Unsent[] = JSON.parse(sessionStorage.getItem(storageKey) ?? '[]');
let outbox: readonly Unsent[] = saved.map((message) => ({ ...message, state: 'failed' }));

/** Throws if the outbox is full. */
export function sendMessage(room: string, text: string): void {
  const count = outbox.filter((message) => message.room === room).length;
  if (count >= unsentPerRoomMax) throw new Error(`This room already has ${count} unsent messages.`);
  const message: Unsent = { id: crypto.randomUUID(), text, room, state: 'sending' };
  save([...outbox, message]);
  void deliver(message);
}

/** The client itself retries for 90 s. */
export async function deliver({ id, text, room }: Unsent): Promise<void> {
  setState(id, 'sending');
  try {
    await producer.send('chat.messages', { id, text }, { key: room });
    forget(id);
  } catch (error) {
    setState(id, 'failed');
    showError(error as Error);
  }
}

export function forget(id: string): void {
  save(outbox.filter((message) => message.id !== id));
}

/** Returns the room's unsent messages. One that appears in `records` was stored, even if its confirmation was lost. */
export function useUnsent(room: string, records: readonly ViewRecord<Message>[]): Unsent[] {
  const inRoom = useSyncExternalStore(subscribe, () => outbox).filter((message) => message.room === room);
  const isStored = ({ id }: Unsent): boolean =>
    records.some(({ subject, value }) => subject === user.id && value.id === id);
  useEffect(() => {
    for (const { id } of inRoom.filter(isStored)) forget(id);
  });
  return inRoom.filter((message) => !isStored(message));
}

function setState(id: string, state: Unsent['state']): void {
  save(outbox.map((message) => (message.id === id ? { ...message, state } : message)));
}

function save(messages: readonly Unsent[]): void {
  sessionStorage.setItem(storageKey, JSON.stringify(messages));
  outbox = messages;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}
