import type { DescMethod } from '@bufbuild/protobuf';
import type { Transport } from '@connectrpc/connect';

/** Sets `inline_errors` in every request that has the field, for tests that examine the result of a refused write. */
export function withInlineErrors(transport: Transport): Transport {
  return {
    unary: (method, signal, timeoutMs, header, input) =>
      transport.unary(method, signal, timeoutMs, header, inline(method, input)),
    stream: (method, signal, timeoutMs, header, input) =>
      transport.stream(method, signal, timeoutMs, header, inlineEach(method, input)),
  };
}

function inline<Request extends object>({ input }: DescMethod, request: Request): Request {
  return 'inlineErrors' in input.field ? { ...request, inlineErrors: true } : request;
}

async function* inlineEach<Request extends object>(
  method: DescMethod,
  requests: AsyncIterable<Request>,
): AsyncGenerator<Request> {
  for await (const request of requests) yield inline(method, request);
}
