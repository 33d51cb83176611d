/** The options and the snapshot of `client.presence()`. */
import type { LiveStatus } from './run.ts';

export interface PresenceMember<State> {
  /** The end user, as the gateway has recorded it. */
  readonly subject: string;
  /**
   * The most recent state that any of the user's tabs still has. Up to 32 tabs of a user count. The user can have
   * chosen any JSON, so check it.
   */
  readonly state: State | undefined;
}

export interface PresenceSnapshot<State> extends LiveStatus {
  /** One for each user who has entered, including this one, sorted by subject. */
  readonly members: readonly PresenceMember<State>[];
}

export interface PresenceOptions {
  /** Who this is, for a backend or a cluster without logins. An end user's token decides that instead. */
  readonly subject?: string | undefined;
}

/** What `set` was given, and when by the monotonic clock. */
export interface OwnState {
  readonly json: string | undefined;
  readonly options: { readonly forMs?: number | undefined };
  readonly atMs: number;
}

export interface PresenceTarget {
  readonly topic: string;
  readonly room: string;
  readonly options: PresenceOptions;
}
