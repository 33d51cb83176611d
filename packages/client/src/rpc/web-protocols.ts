/**
 * The framing of binary Connect and gRPC-Web calls, from Connect's own building blocks. A response that ends without
 * its status is always an error, because it may have been cut short.
 */
import { Code, ConnectError } from '@connectrpc/connect';
import { createEnvelopeReadableStream, encodeEnvelope } from '@connectrpc/connect/protocol';
import * as connect from '@connectrpc/connect/protocol-connect';
import * as grpcWeb from '@connectrpc/connect/protocol-grpc-web';

type Kind = 'unary' | 'server_streaming';

export interface WebProtocol {
  headers(kind: Kind, timeoutMs: number | undefined, own: HeadersInit | undefined): Headers;
  body(kind: Kind, message: Uint8Array): Uint8Array;
  /** Yields the messages of a response, and throws a ConnectError if the call has failed. */
  read(kind: Kind, response: Response): AsyncIterable<Uint8Array>;
}

export const webProtocols: Readonly<Record<'connect' | 'grpc-web', WebProtocol>> = {
  connect: {
    headers: (kind, timeoutMs, own) => connect.requestHeader(kind, true, timeoutMs, own, false),
    body: (kind, message) => (kind === 'unary' ? message : encodeEnvelope(0, message)),
    async *read(kind, response) {
      const { unaryError } = connect.validateResponse(kind, true, response.status, response.headers);
      if (unaryError !== undefined) throw unaryError;
      if (kind === 'unary') return yield new Uint8Array(await response.arrayBuffer());
      yield* readEnvelopes(response, connect.endStreamFlag, (status) => {
        const { error } = connect.endStreamFromJson(status);
        if (error !== undefined) throw error;
      });
    },
  },
  'grpc-web': {
    headers: (_kind, timeoutMs, own) => grpcWeb.requestHeader(true, timeoutMs, own, false),
    body: (_kind, message) => encodeEnvelope(0, message),
    async *read(kind, response) {
      const { foundStatus, headerError } = grpcWeb.validateResponse(response.status, response.headers);
      if (headerError !== undefined) throw headerError;
      if (foundStatus && kind !== 'unary') return;
      yield* readEnvelopes(response, grpcWeb.trailerFlag, (status) =>
        grpcWeb.validateTrailer(grpcWeb.trailerParse(status), response.headers),
      );
    },
  },
};

/** It reads to the end of the body, so that the browser can reuse the connection. */
async function* readEnvelopes(
  { body }: Response,
  statusFlag: number,
  checkStatus: (status: Uint8Array) => void,
): AsyncGenerator<Uint8Array, void> {
  if (body === null) throw new ConnectError('the response has no body');
  const reader = createEnvelopeReadableStream(body).getReader();
  let hasStatus = false;
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    const { flags, data } = next.value;
    if (hasStatus || (flags !== 0 && flags !== statusFlag)) {
      throw new ConnectError(`the response has an unexpected message with the flags ${flags}`, Code.Internal);
    }
    hasStatus = flags === statusFlag;
    if (hasStatus) checkStatus(data);
    else yield data;
  }
  if (!hasStatus) throw new ConnectError('the response ended without a status');
}
