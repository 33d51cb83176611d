/**
 * The single exit for messages. It fills in the sender and term, and decides which messages must wait for the disk.
 *
 * Votes and append responses make promises that must survive a crash, so they wait until everything currently unstable
 * is durable. Rejections wait too, because they may depend on a vote or entries that are not yet durable. So do a
 * node's messages to itself, so that its own vote and its own copy of an entry count only once durable. A vote request
 * likewise promises the log that it names (durableVoteRequests in config.ts).
 */
import { assert } from '@fleetmq/shared';
import type { RaftCore } from './core.ts';
import type { Message, MessageType } from './messages.ts';
import { createMessage, noNode } from './messages.ts';

const campaignTypes: ReadonlySet<MessageType> = new Set(['MsgVote', 'MsgVoteResp', 'MsgPreVote', 'MsgPreVoteResp']);
const durableTypes: ReadonlySet<MessageType> = new Set(['MsgAppResp', 'MsgVoteResp', 'MsgPreVoteResp']);

export function send(core: RaftCore, type: MessageType, fields: Partial<Omit<Message, 'type'>>): void {
  const from = fields.from ?? noNode;
  const message = createMessage(type, {
    ...fields,
    from: from === noNode ? core.id : from,
    term: termOf(core, type, fields),
  });
  if (durableTypes.has(type) || (type === 'MsgVote' && core.config.durableVoteRequests)) {
    core.messagesAfterAppend.push(message);
  } else {
    assert(message.to !== core.id, `message should not be self-addressed when sending ${type}`);
    core.messages.push(message);
  }
}

function termOf(core: RaftCore, type: MessageType, fields: Partial<Message>): Message['term'] {
  const term = fields.term ?? 0;
  if (campaignTypes.has(type)) {
    // Only the caller knows the term, because a pre-vote and its response carry one that no node has entered yet.
    assert(term !== 0, `term should be set when sending ${type}`);
    return term as Message['term'];
  }
  assert(term === 0, `term should not be set when sending ${type} (was ${term})`);
  // A forwarded proposal or read has no term, so that any leader can accept it.
  return type === 'MsgProp' || type === 'MsgReadIndex' ? (0 as Message['term']) : core.term;
}
