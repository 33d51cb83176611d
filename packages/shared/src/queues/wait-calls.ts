/** The calls of a session of shared waits, which `WaitCall` in client/queue.proto defines. wait-session.ts makes them. */

export interface WaitCall<Request> {
  readonly sessionId: string;
  readonly sequence: number;
  readonly waits: { readonly id: number; readonly request: Request }[];
  readonly cancelledIds: number[];
}

export interface EndedWait {
  readonly id: number;
  /** Absent if the wait has failed. */
  readonly response?: Uint8Array | undefined;
  /** When the response was decided, relative to the arrival of the call that carries it. */
  readonly delayMs: number;
}

export interface WaitResult {
  readonly response: Uint8Array;
  /** The response was decided no earlier than this monotonic time. */
  readonly atMs: number;
}

/** A server ends a session that has had no call for this long. */
export const waitSessionLingerMs = 5_000;
export const waitsPerCallMax = 100;
