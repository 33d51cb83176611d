/**
 * Builds a Ready, the work that the core needs from its host, and marks it as accepted.
 *
 * Without async storage writes, the host handles each Ready in this order:
 * 1. Write `snapshot`, then `entries`, then `hardState`, so that the commit index never points at missing entries. Sync
 *    them if `mustSync` is set or there is a snapshot. Entries replace whatever the log holds from the first one's
 *    index onward. Finish this before starting step 2.
 * 2. Send `messages`. Apply `snapshot` and then `committedEntries` in order, passing each configuration change to
 *    `applyConfChange`. Serve each read in `readStates` once its index has been applied.
 * 3. Call `advance` once, and only then take the next Ready.
 *
 * With async storage writes, there is no `advance`. The writing and applying arrive as MsgStorageAppend and
 * MsgStorageApply messages for two local queues, which must process them in order and never drop any. When the work is
 * done (for an append, durable), the host sends its `responses` to other nodes, or to `step` if they are for this node.
 * `entries`, `hardState`, `snapshot` and `committedEntries` merely repeat what those messages carry, and all other
 * messages can be sent immediately. A snapshot may be installed while older entries are in the apply queue; those are
 * skipped but still acknowledged.
 */

import type { RaftCore } from './core.ts';
import { hardStateOf, softStateOf } from './core.ts';
import { entriesSize } from './entry-size.ts';
import {
  appendThread,
  applyThread,
  createMessage,
  type Entry,
  emptyHardState,
  type HardState,
  isEmptyHardState,
  isEqualHardState,
  lastIndexOf,
  type Message,
  noIndex,
  noTerm,
  type ReadState,
  type Snapshot,
  type SoftState,
} from './messages.ts';

export interface Ready {
  /** Set only if it has changed since the last Ready. */
  readonly softState: SoftState | undefined;
  /** Set only if it has changed since the last Ready. */
  readonly hardState: HardState | undefined;
  readonly readStates: readonly ReadState[];
  /** The entries to write to storage. */
  readonly entries: readonly Entry[];
  /** The snapshot to write and apply. If it is set, `committedEntries` is empty. */
  readonly snapshot: Snapshot | undefined;
  /** The entries to apply to the state machine. */
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /**
   * Whether the term, vote or log changed, in which case the write must be durable before messages are sent. A change
   * to the commit index alone needs no sync.
   */
  readonly mustSync: boolean;
}

/** The states last reported to the host, and the messages that `advance` will step (none with async writes). */
export interface ReadyState {
  softState: SoftState;
  hardState: HardState;
  stepsOnAdvance: Message[];
}

export function createReadyState(core: RaftCore): ReadyState {
  return { softState: softStateOf(core), hardState: hardStateOf(core), stepsOnAdvance: [] };
}

export function hasReady(core: RaftCore, state: ReadyState): boolean {
  const { log } = core;
  return (
    core.messages.length > 0 ||
    core.messagesAfterAppend.length > 0 ||
    core.readStates.length > 0 ||
    log.unstable.offsetInProgress < log.unstable.offset + log.unstable.length ||
    log.unstable.nextSnapshot() !== undefined ||
    log.hasNextCommitted(!core.config.asyncStorageWrites) ||
    changedSoftState(core, state) !== undefined ||
    changedHardState(core, state) !== undefined
  );
}

/** Returns all outstanding work and marks it as accepted by the host. */
export function takeReady(core: RaftCore, state: ReadyState): Ready {
  const isAsync = core.config.asyncStorageWrites;
  const softState = changedSoftState(core, state);
  const hardState = changedHardState(core, state);
  const entries = core.log.unstable.nextEntries();
  const snapshot = core.log.unstable.nextSnapshot();
  const committedEntries = core.log.nextCommitted(!isAsync);
  const mustSync = entries.length > 0 || core.vote !== state.hardState.vote || core.term !== state.hardState.term;
  const work: StorageWork = { hardState, entries, snapshot, committedEntries };
  const storageMessages = isAsync ? storageRequests(core, work) : durableMessagesToOthers(core);
  const ready: Ready = {
    softState,
    hardState,
    readStates: core.readStates,
    entries,
    snapshot,
    committedEntries,
    messages: [...core.messages, ...storageMessages],
    mustSync,
  };
  if (!isAsync) state.stepsOnAdvance = stepsAfter(core, work);
  accept(core, state, ready);
  return ready;
}

type StorageWork = Pick<Ready, 'hardState' | 'entries' | 'snapshot' | 'committedEntries'>;

function accept(core: RaftCore, state: ReadyState, ready: Ready): void {
  state.softState = ready.softState ?? state.softState;
  state.hardState = ready.hardState ?? state.hardState;
  core.readStates = [];
  core.messages = [];
  core.messagesAfterAppend = [];
  core.log.unstable.acceptInProgress();
  const { committedEntries } = ready;
  if (committedEntries.length > 0) {
    const index = lastIndexOf(committedEntries);
    core.log.acceptApplying(index, entriesSize(committedEntries), !core.config.asyncStorageWrites);
  }
}

function changedSoftState(core: RaftCore, state: ReadyState): SoftState | undefined {
  const { lead, role } = state.softState;
  return core.lead === lead && core.role === role ? undefined : softStateOf(core);
}

function changedHardState(core: RaftCore, state: ReadyState): HardState | undefined {
  const current = hardStateOf(core);
  return isEmptyHardState(current) || isEqualHardState(current, state.hardState) ? undefined : current;
}

/** Without async writes, the host writes before it sends, so messages that wait for the write can be in the Ready. */
function durableMessagesToOthers(core: RaftCore): readonly Message[] {
  return core.messagesAfterAppend.filter((message) => message.to !== core.id);
}

/** Returns the messages that the node steps locally once a Ready is done. */
function stepsAfter(core: RaftCore, work: StorageWork): Message[] {
  const steps = core.messagesAfterAppend.filter((message) => message.to === core.id);
  if (needsAppendResponse(core, work)) steps.push(appendResponse(core, work));
  if (work.committedEntries.length > 0) steps.push(applyResponse(core, work.committedEntries));
  return steps;
}

function storageRequests(core: RaftCore, work: StorageWork): readonly Message[] {
  const requests: Message[] = [];
  const { hardState, entries, snapshot, committedEntries } = work;
  const needsAppend =
    entries.length > 0 || hardState !== undefined || snapshot !== undefined || core.messagesAfterAppend.length > 0;
  if (needsAppend) {
    const { term, vote, commit } = hardState ?? emptyHardState;
    // The storage response must follow the node's messages to itself, because they read the unstable tail and the
    // response trims it.
    const responses = [...core.messagesAfterAppend];
    if (needsAppendResponse(core, work)) responses.push(appendResponse(core, work));
    requests.push(
      createMessage('MsgStorageAppend', {
        to: appendThread,
        from: core.id,
        entries,
        term,
        vote,
        commit,
        snapshot,
        responses,
      }),
    );
  }
  if (committedEntries.length > 0) {
    requests.push(
      createMessage('MsgStorageApply', {
        to: applyThread,
        from: core.id,
        entries: committedEntries,
        responses: [applyResponse(core, committedEntries)],
      }),
    );
  }
  return requests;
}

/**
 * A response is needed whenever there is an unstable tail, even if this Ready has no entries. The response to an
 * earlier append may be ignored because the term has since changed, and then a response with the new term must mark
 * those entries as stable.
 */
function needsAppendResponse(core: RaftCore, work: StorageWork): boolean {
  return core.log.unstable.length > 0 || work.snapshot !== undefined;
}

/**
 * Creates the response that confirms that storage has the log up to its current end. It is valid only within the
 * current term. In later terms, these entries may be overwritten and then restored, and an old response could mark the
 * third version as stable while the second is still being written (the ABA problem). The message therefore carries the
 * term, which `step` checks.
 */
function appendResponse(core: RaftCore, work: StorageWork): Message {
  const hasTail = core.log.unstable.length > 0;
  const last = hasTail ? core.log.lastEntryId() : { index: noIndex, term: noTerm };
  return createMessage('MsgStorageAppendResp', {
    to: core.id,
    from: appendThread,
    term: core.term,
    index: last.index,
    logTerm: last.term,
    snapshot: work.snapshot,
  });
}

/** The response has no term, because applying committed entries is independent of the term. */
function applyResponse(core: RaftCore, entries: readonly Entry[]): Message {
  return createMessage('MsgStorageApplyResp', { to: core.id, from: applyThread, entries });
}
