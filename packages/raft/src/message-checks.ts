/** Finds the malformed and stray messages, which must not change a node's state. Beyond these checks, Raft trusts its peers. */
import { type Configuration, contradictionIn } from './membership/configuration.ts';
import { isLocalThread, noTerm } from './values/ids.ts';
import { isLocalType, isResponseType, type Message, type MessageType } from './values/message.ts';
import { isEmptySnapshot, type Snapshot } from './values/state.ts';

/** Any leader can serve these, so they need no term. */
const forwardedTypes: ReadonlySet<MessageType> = new Set(['MsgProp', 'MsgReadIndex', 'MsgTransferLeader']);

/** Describes what is wrong with the message, or returns undefined if it is valid. */
export function faultIn(message: Message, configuration: Configuration): string | undefined {
  return faultInOrigin(message, configuration) ?? faultInContents(message);
}

function faultInOrigin({ type, from, term }: Message, configuration: Configuration): string | undefined {
  if (!Number.isSafeInteger(from) || from < 1) return 'its sender is not a valid node ID';
  if (!Number.isSafeInteger(term) || term < 0) return `${term} is not a valid term`;
  if (isLocalThread(from)) return undefined;
  if (isLocalType(type)) return "only this node's host may send it";
  if (term === noTerm && !forwardedTypes.has(type)) return 'it has no term';
  // A request is accepted from anyone, because this node's configuration may be outdated.
  if (isResponseType(type) && !configuration.isMember(from)) return 'it is a response, but its sender is not a member';
  return undefined;
}

function faultInContents(message: Message): string | undefined {
  const { type, entries, snapshot, committedEntry } = message;
  if (committedEntry !== undefined && type !== 'MsgVoteResp' && type !== 'MsgPreVoteResp')
    return 'only the response to a vote request may name a committed entry';
  if (type === 'MsgProp' && entries.length === 0) return 'it proposes no entries';
  if (type === 'MsgApp') return faultInEntries(message);
  if (type !== 'MsgSnap') return undefined;
  if (isEmptySnapshot(snapshot)) return 'it has no snapshot';
  const contradiction = contradictionIn((snapshot as Snapshot).confState);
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
