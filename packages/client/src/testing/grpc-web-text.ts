/** Adapts a binary gRPC-Web client to the text format, which is base64 on the wire in both directions. */
import assert from 'node:assert/strict';

export async function fetchAsText(input: string | URL | Request, init?: RequestInit): Promise<Response> {
  const headers = new Headers(init?.headers);
  headers.set('content-type', 'application/grpc-web-text');
  const body = Buffer.from(init?.body as Uint8Array).toString('base64');
  const answer = await fetch(input, { ...init, headers, body });
  assert.equal(answer.headers.get('content-type'), 'application/grpc-web-text+proto');
  const decoded = answer.body?.pipeThrough(new TextDecoderStream()).pipeThrough(new TransformStream(decoder()));
  const binary = new Headers(answer.headers);
  binary.set('content-type', 'application/grpc-web+proto');
  return new Response(decoded ?? null, { status: answer.status, headers: binary });
}

/** Decodes four characters at a time, because padding can appear between chunks in the middle of a response. */
function decoder(): Transformer<string, Uint8Array> {
  let rest = '';
  return {
    transform(chunk, controller) {
      const text = rest + chunk;
      const whole = text.length - (text.length % 4);
      rest = text.slice(whole);
      for (let at = 0; at < whole; at += 4) controller.enqueue(Buffer.from(text.slice(at, at + 4), 'base64'));
    },
    flush: () => assert.equal(rest, ''),
  };
}
