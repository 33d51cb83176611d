/**
 * The state of a Pull reader, which travels in its cursor so that any gateway can serve the next call. The caller can forge
 * it, so it grants nothing: every call is authorized, and the coordinator checks the membership.
 *
 * Invariant: a position passes a message only in the response that delivers it.
 */
import { invalid } from './publish.ts';

export interface Position {
  readonly partition: number;
  /** The next offset to read. Undefined while a member holds the partition without knowing where to start. */
  offset: number | undefined;
  /** Whether it has moved since it was committed. */
  hasMoved: boolean;
}

export interface PullCursor {
  readonly topic: string;
  readonly topicId: string;
  readonly group: string;
  readonly memberId: string;
  /** 0 until the member has joined. */
  memberEpoch: number;
  /** The processing timeout with which it joined. */
  timeoutMs: number;
  /** How many responses in a row it has failed to commit. */
  lateCount: number;
  /** The next read starts at the first partition from this one. */
  turn: number;
  /** Ordered by partition. */
  positions: Position[];
}

export function newCursor(names: Pick<PullCursor, 'topic' | 'topicId' | 'group' | 'memberId'>): PullCursor {
  return { ...names, memberEpoch: 0, timeoutMs: 0, lateCount: 0, turn: 0, positions: [] };
}

/** Throws INVALID_REQUEST if the cursor comes from a call for another topic or group. */
export function assertSameReader(cursor: PullCursor, request: Pick<PullCursor, 'topic' | 'group'>): void {
  for (const field of ['topic', 'group'] as const) {
    if (cursor[field] === request[field]) continue;
    const [was, is] = [cursor[field], request[field]].map((name) => JSON.stringify(name.slice(0, 260)));
    throw invalid(
      `the cursor belongs to ${field} ${was}, not ${is}: send the same ${field}, or start without a cursor`,
    );
  }
}

export type KnownPosition = Position & { offset: number };

/** Returns the positions that can be read, starting with the one whose turn it is. */
export function inTurn({ positions, turn }: PullCursor): KnownPosition[] {
  const known = positions.filter((each): each is KnownPosition => each.offset !== undefined);
  return [...known.filter(({ partition }) => partition >= turn), ...known.filter(({ partition }) => partition < turn)];
}

export function moveTo(position: Position, offset: number): void {
  position.offset = offset;
  position.hasMoved = true;
}
