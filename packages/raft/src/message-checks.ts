/** Finds the malformed and stray messages, which must not change a node's state. Beyond these checks, Raft trusts its peers. */
import { type Configuration, contradictionIn } from './membership/configuration.ts';
import { appendThread, applyThread, noIndex, noTerm } from './values/ids.ts';
import type { Message, MessageType } from './values/message.ts';

const storageTypes: ReadonlySet<MessageType> = new Set([
  'MsgStorageAppend',
  'MsgStorageAppendResp',
  'MsgStorageApply',
  'MsgStorageApplyResp',
]);
const responseTypes: ReadonlySet<MessageType> = new Set([
  'MsgPreVoteResp',
  'MsgVoteResp',
  'MsgAppResp',
  'MsgHeartbeatResp',
]);

/** Describes what is wrong with the message, or returns undefined if it is valid. */
export function faultIn(message: Message, configuration: Configuration): string | undefined {
  return faultInOrigin(message, configuration) ?? faultInContents(message);
}

function faultInOrigin({ type, from, term }: Message, configuration: Configuration): string | undefined {
  if (!Number.isSafeInteger(from) || from < 1) return 'its sender is not a valid node ID';
  if (!Number.isSafeInteger(term) || term < 0) return `${term} is not a valid term`;
  const isFromHost = from === appendThread || from === applyThread;
  if (storageTypes.has(type)) return isFromHost ? undefined : "only this node's host may send it";
  if (term === noTerm) return 'it has no term';
  // A request is accepted from anyone, because this node's configuration may be outdated.
  if (responseTypes.has(type) && !configuration.isMember(from))
    return 'it is a response, but its sender is not a member';
  return undefined;
}

function faultInContents(message: Message): string | undefined {
  const { type, snapshot, committedEntry } = message;
  if (committedEntry !== undefined && type !== 'MsgVoteResp' && type !== 'MsgPreVoteResp')
    return 'only the response to a vote request may name a committed entry';
  if (type === 'MsgApp') return faultInEntries(message);
  if (type !== 'MsgSnap') return undefined;
  if (snapshot === undefined || snapshot.index === noIndex) return 'it has no snapshot';
  const contradiction = contradictionIn(snapshot.confState);
  return contradiction && `the configuration of its snapshot is invalid: ${contradiction}`;
}

function faultInEntries({ index, logTerm, term, entries }: Message): string | undefined {
  const areConsecutive = entries.every((entry, position) => entry.index === index + 1 + position);
  if (!areConsecutive) return `its entries do not count up from index ${index + 1}`;
  // A leader's own term is at least that of its last entry.
  const terms = [logTerm, ...entries.map((entry) => entry.term), term];
  const isSorted = terms.every((each, position) => each >= (terms[position - 1] ?? each));
  return isSorted ? undefined : `the terms of its entries do not rise from ${logTerm} to at most ${term}`;
}
