/**
 * The one shape of everything that wraps a channel's calls: `(next) => (request)`, for each kind of call that it cares about.
 * A kind that it leaves out costs nothing. Source: `Interceptor` in connect-es, with a function for each kind as in connect-go.
 */
import type { DescMethodBiDiStreaming, DescMethodServerStreaming, DescMethodUnary } from '@bufbuild/protobuf';
import type {
  BidiCall,
  CallCredentials,
  Channel,
  RawMessage,
  ServerStreamCall,
  StreamingChannel,
  UnaryCall,
} from './channel.ts';

export interface UnaryRequest {
  readonly method: DescMethodUnary;
  /** Whether the message and the response are bytes instead of typed messages. */
  readonly isRaw: boolean;
  readonly message: object;
  readonly call: UnaryCall;
}

export interface StreamRequest {
  readonly method: DescMethodServerStreaming;
  readonly message: RawMessage;
  readonly call: ServerStreamCall;
}

interface BidiRequest {
  readonly method: DescMethodBiDiStreaming;
  readonly call: CallCredentials & { readonly signal: AbortSignal };
}

export interface Handlers {
  readonly unary: (request: UnaryRequest) => Promise<object>;
  readonly stream: (request: StreamRequest) => AsyncIterable<Uint8Array>;
  readonly bidi: (request: BidiRequest) => BidiCall;
  readonly hasRoomForBidi: () => boolean;
}

export type Interceptor = { readonly [Kind in keyof Handlers]?: (next: Handlers[Kind]) => Handlers[Kind] };

/** The first interceptor is the outermost. */
export function intercept(channel: Channel, ...interceptors: readonly (Interceptor | undefined)[]): Channel {
  const handlers = interceptors.reduceRight<Handlers>(
    (next, each) => ({
      unary: each?.unary?.(next.unary) ?? next.unary,
      stream: each?.stream?.(next.stream) ?? next.stream,
      bidi: each?.bidi?.(next.bidi) ?? next.bidi,
      hasRoomForBidi: each?.hasRoomForBidi?.(next.hasRoomForBidi) ?? next.hasRoomForBidi,
    }),
    handlersOf(channel),
  );
  return channelOf(handlers, () => channel);
}

export function handlersOf(channel: Channel): Handlers {
  return {
    unary: ({ method, isRaw, message, call }) =>
      isRaw ? channel.rawUnary(method, message as RawMessage, call) : channel.unary(method, message as never, call),
    stream: ({ method, message, call }) => channel.rawServerStream(method, message, call),
    bidi: ({ method, call }) => (channel as StreamingChannel).rawBidi(method, call),
    hasRoomForBidi: () => channel.hasRoomForBidi?.() ?? true,
  };
}

/** `target` returns the channel that the calls currently reach. */
export function channelOf({ unary, stream, bidi, hasRoomForBidi }: Handlers, target: () => Channel): Channel {
  const rawBidi: StreamingChannel['rawBidi'] = (method, call) => bidi({ method, call });
  return {
    get address() {
      return target().address;
    },
    unary: (method, message, call) => unary({ method, isRaw: false, message, call }) as Promise<never>,
    rawUnary: (method, message, call) => unary({ method, isRaw: true, message, call }) as Promise<Uint8Array>,
    rawServerStream: (method, message, call) => stream({ method, message, call }),
    hasRoomForBidi,
    ...(target().rawBidi !== undefined && { rawBidi }),
  };
}
