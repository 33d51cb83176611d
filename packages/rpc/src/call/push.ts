/**
 * Lets the handler of a server stream send a response synchronously, instead of yielding it. That skips every iterator between the
 * handler and the transport, which together cost more than the socket does when one record goes to thousands of streams.
 *
 * A handler may push only while it is being asked for its next response and has none to yield, so that its responses keep their order.
 */
import { type ContextKey, createContextKey } from '@connectrpc/connect';
import type { RawMessage } from '../lane/frames.ts';

/** Called once, when a response no longer takes memory. `wasSent` is false if it was dropped with its stream. */
export type OnLeft = (wasSent: boolean) => void;

/** Returns false, and does nothing, if the stream cannot take a response now. The handler then yields it. It never throws. */
export type Push = (response: RawMessage, onLeft?: OnLeft) => boolean;

/** Set by the transports that can push. A wrapper that meters responses must replace it with its own. */
export const pushKey: ContextKey<Push | undefined> = createContextKey<Push | undefined>(undefined, {
  description: 'push',
});
