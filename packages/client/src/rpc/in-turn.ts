/**
 * Presents interchangeable servers as one channel. All calls go to the same server until it is unreachable, and then to
 * the next. Nothing is retried here: the caller's retry, or its reopened stream, reaches the next server.
 */
import type { ErrorName } from '@fleetmq/shared';
import type { Channel, StreamingChannel } from './channel.ts';
import { toClientError } from './errors.ts';

/** Errors from a server that is down or about to be. */
const awayCodes: ReadonlySet<ErrorName> = new Set<ErrorName>(['NOT_AVAILABLE', 'SHUTTING_DOWN', 'TIMEOUT']);

/** `channels` must not be empty, and must all use the same kind of transport. */
export function inTurn(channels: readonly Channel[]): Channel {
  if (channels.length === 1) return channels[0] as Channel;
  let turn = 0;
  const current = (): Channel => channels[turn % channels.length] as Channel;
  /** Concurrent failures on one server cause only one failover. */
  const noteFailure = (channel: Channel, thrown: unknown): void => {
    if (channel === current() && awayCodes.has(toClientError(thrown).code)) turn++;
  };
  const call = async <Result>(run: (channel: Channel) => Promise<Result>): Promise<Result> => {
    const channel = current();
    try {
      return await run(channel);
    } catch (thrown) {
      noteFailure(channel, thrown);
      throw thrown;
    }
  };
  async function* watched(channel: Channel, answers: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      yield* answers;
    } catch (thrown) {
      noteFailure(channel, thrown);
      throw thrown;
    }
  }
  const rawBidi: StreamingChannel['rawBidi'] = (method, options) => {
    const channel = current() as StreamingChannel;
    const opened = channel.rawBidi(method, options);
    return {
      send: (message) => opened.send(message),
      end: () => opened.end(),
      responses: watched(channel, opened.responses),
      isExpiring: () => opened.isExpiring?.() ?? false,
    };
  };
  return {
    get address() {
      return current().address;
    },
    unary: (method, request, options) => call((channel) => channel.unary(method, request, options)),
    rawUnary: (method, request, options) => call((channel) => channel.rawUnary(method, request, options)),
    rawServerStream(method, request, options) {
      const channel = current();
      return watched(channel, channel.rawServerStream(method, request, options));
    },
    hasRoomForBidi: () => current().hasRoomForBidi?.() ?? true,
    ...(channels[0]?.rawBidi !== undefined && { rawBidi }),
  };
}
