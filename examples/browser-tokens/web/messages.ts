/** How every view reads messages. */
import { codec, type ViewOptions } from '@fleetmq/client/page';
import type { Message } from '../shared.ts';

const json = codec.json<Message>();

/** A member can write any value. A view leaves out those for which this throws. */
function decode(bytes: Uint8Array): Message {
  const { id, text } = json.decode(bytes);
  if (typeof id !== 'string' || typeof text !== 'string') throw new Error('invalid message');
  return { id, text };
}

export const messageOptions: Pick<ViewOptions<Message>, 'topic' | 'value' | 'idOf'> = {
  topic: 'chat.messages',
  value: { encode: json.encode, decode },
  // A message whose confirmation was lost is stored again by Retry. This makes the copies one message.
  idOf: ({ value }) => value.id,
};
