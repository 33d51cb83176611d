/**
 * The client's transport port: one `Channel` per server. The portable core knows nothing about HTTP. `node.ts`
 * implements the port over the HTTP/2 lane, and `web.ts` over `fetch`.
 *
 * The hot calls travel as bytes, so that the core encodes them itself and decodes no record unnecessarily. A channel
 * throws only DomainErrors. Every unary call has a deadline; a stream has only its signal.
 */
import type {
  DescMessage,
  DescMethodBiDiStreaming,
  DescMethodServerStreaming,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from '@bufbuild/protobuf';
import { create, toBinary } from '@bufbuild/protobuf';
import { DomainError, type TraceHeaders } from '@fleetmq/shared';

/** One encoded protobuf message, whole or in consecutive pieces. It must not be changed until the call has ended. */
export type RawMessage = Uint8Array | readonly Uint8Array[];

export interface CallCredentials {
  /** Sent as `authorization: Bearer TOKEN`. If it is empty, the call carries no token even if the client has one. */
  readonly token?: string | undefined;
}

export function headersOf({ token, trace }: Pick<UnaryCall, 'token' | 'trace'>): Record<string, string> | undefined {
  return token ? { ...trace, authorization: `Bearer ${token}` } : trace;
}

export interface UnaryCall extends CallCredentials {
  /** The context of the call's span, if it has one. */
  readonly trace?: TraceHeaders | undefined;
  /** At least 1 ms. When it expires, the call fails with TIMEOUT and its outcome is unknown. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Lets a call of AwaitJobs wait on the client's shared stream, for as long as its jobs take. */
  readonly awaitsJobs?: boolean | undefined;
}

export interface ServerStreamCall extends CallCredentials {
  readonly signal: AbortSignal;
  /** Called whenever bytes arrive, even part of a message: on a slow link, one message can take a minute. */
  readonly onData?: ((bytes?: number) => void) | undefined;
  /** The last attempt failed, so this one is not worth interrupting a shared stream at once. */
  readonly isRetry?: boolean | undefined;
  /** The response may not begin until there is news, so a turn does not wait for it. */
  readonly isLongPoll?: boolean | undefined;
  /** The stream is costly to resume, so a browser that is short of connections must not make it take turns. */
  readonly keepsSlot?: boolean | undefined;
  /** Asks such a stream whether it could resume now. If it returns true, the stream is ended. */
  readonly offerTurnEnd?: (() => boolean) | undefined;
  /** Whether the first response contains a denial, in which case a new token may reopen the stream. */
  readonly isDenial?: ((response: Uint8Array) => boolean) | undefined;
}

/** A connection to one server. Implement it only to give the constructor of `Client` a transport of your own. */
export interface Channel {
  /** The server's base URL, used in error messages and as a key. */
  readonly address: string;
  /** Makes a call with one request and one response. */
  unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    call: UnaryCall,
  ): Promise<MessageShape<O>>;
  /** Makes such a call with a request that is already encoded, and returns the encoded response. */
  rawUnary(method: DescMethodUnary, request: RawMessage, call: UnaryCall): Promise<Uint8Array>;
  /** Unread messages stay in the transport's window. The server, `signal` or `return()` ends the stream. */
  rawServerStream(
    method: DescMethodServerStreaming,
    request: RawMessage,
    call: ServerStreamCall,
  ): AsyncIterable<Uint8Array>;
  /** Opens a bidirectional stream. Absent if the transport has none, as in a browser. */
  rawBidi?(method: DescMethodBiDiStreaming, call: CallCredentials & { readonly signal: AbortSignal }): BidiCall;
  /** False if another `rawBidi` stream might starve unary calls, or would lack a fresh token. Absent means true. */
  hasRoomForBidi?(): boolean;
}

export type StreamingChannel = Channel & Required<Pick<Channel, 'rawBidi'>>;

export interface BidiCall {
  /** Throws if the call has ended or its send buffer is full. */
  send(message: RawMessage): void;
  /** Ends the request stream. Responses still arrive. */
  end(): void;
  readonly responses: AsyncIterable<Uint8Array>;
  /** True once the stream should be replaced, because the server will end it when its token expires. */
  isExpiring?(): boolean;
}

/** Keeps one channel per base URL, and closes them together. */
export interface ChannelPool {
  /** Returns the channel to a server, and opens it on first use. */
  channel(address: string): Channel;
  /** Closes all channels. */
  close(): Promise<void>;
}

/** Creates a pool that opens each channel once. `closeAll` runs when the pool is closed. */
export function createChannelPool(
  open: (address: string) => Channel,
  closeAll: () => Promise<void> = () => Promise.resolve(),
): ChannelPool {
  const channels = new Map<string, Channel>();
  return {
    channel(address) {
      let channel = channels.get(address);
      if (channel === undefined) {
        channel = open(address);
        channels.set(address, channel);
      }
      return channel;
    },
    async close() {
      channels.clear();
      await closeAll();
    },
  };
}

/**
 * Throws INVALID_REQUEST with the field's name if the request cannot be encoded, as with a fractional count. Each
 * transport would otherwise report that with its own error.
 */
export function encodeRequest<Schema extends DescMessage>(
  schema: Schema,
  request: MessageInitShape<Schema>,
): Uint8Array {
  try {
    return toBinary(schema, create(schema, request));
  } catch (cause) {
    throw new DomainError('INVALID_REQUEST', (cause as Error).message, { cause });
  }
}
