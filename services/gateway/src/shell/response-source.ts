/** Turns a subscription into the response stream of a raw route. */
import type { RawMessage } from '@fleetmq/rpc';
import { type Relay, relaying } from '@fleetmq/shared';

/** `next` returns undefined at the end. */
export type ResponseSource = { next(): Promise<RawMessage | undefined> } & (Disposable | AsyncDisposable);

/** The source is opened for the first response, and disposed of when the stream ends. */
export function streamOf(open: () => Promise<ResponseSource>): AsyncIterableIterator<RawMessage> {
  return relaying((relay) => relayFrom(relay, open));
}

async function* relayFrom(relay: Relay<RawMessage>, open: () => Promise<ResponseSource>): AsyncGenerator<undefined> {
  await using source = await open();
  const next = async (): Promise<IteratorResult<RawMessage>> => {
    const response = await source.next();
    return response === undefined ? { done: true, value: undefined } : { done: false, value: response };
  };
  yield* relay({ next });
}
