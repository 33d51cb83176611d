/** The values that pages and the backend store. */

export interface Message {
  /** The author's page chooses it, and a retry keeps it. */
  readonly id: string;
  readonly text: string;
}

/** It stays when the user leaves, because it names the author of that user's messages. */
export interface RosterEntry {
  readonly name: string;
  readonly isMember: boolean;
}
