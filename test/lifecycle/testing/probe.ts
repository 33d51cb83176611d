/** What the walks of both protocols share. */
import type { DescMethod } from '@bufbuild/protobuf';

/** The names of what the cluster has before the first walk. No request removes them. */
export const fixtures = { topic: 'walked-topic', queue: 'walked-queue', group: 'walked-group' } as const;

/** A request that would destroy something, or that continues a session, names this instead. */
export const absent = 'absent';

export interface Outcome {
  /** The call's own error, or those inside its response. */
  readonly errors: readonly { readonly code: string; readonly retriable: boolean; readonly message?: string }[];
  /** The first response as JSON. */
  readonly response?: string;
}

/** One request to one listener. */
export interface Probe {
  readonly name: string;
  /** Absent for Kafka's APIs. */
  readonly method?: DescMethod;
  readonly listener: string;
  /** The errors with which a running cluster may respond, because the request names something absent or outdated. */
  readonly expectedCodes: readonly string[];
  /** Whether a node can decide on those errors without metadata. */
  readonly needsNoMetadata?: boolean;
  /** Starts the call, and returns a function that sends its request. A stopping listener accepts no new calls. */
  open(signal: AbortSignal): Promise<() => Promise<Outcome>>;
}

/** Yields every object inside a decoded message. */
export function* objectsIn(value: unknown): Generator<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return;
  yield value as Record<string, unknown>;
  for (const inner of Object.values(value)) yield* objectsIn(inner);
}
