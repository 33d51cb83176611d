/** Fetches the documents of an OIDC provider. The global `fetch` is not used because it cannot trust a private CA. */
import { readFileSync } from 'node:fs';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { DomainError } from '@fleetmq/shared';

const bytesMax = 1024 * 1024;

/** Redirects are not followed. Throws INVALID_CONFIG if the CA file cannot be read. */
export function createJsonFetcher(caFile: string | undefined): (url: string, signal: AbortSignal) => Promise<unknown> {
  const trust = caFile === undefined ? {} : { ca: readCa(caFile) };
  return async (url, signal) => {
    const { get } = new URL(url).protocol === 'https:' ? https : http;
    const options = {
      ...trust,
      signal,
      agent: false,
      headers: { accept: 'application/json', 'user-agent': 'fleetmq' },
    };
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        get(url, options, resolve).on('error', reject);
      });
      return JSON.parse(await readBody(response));
    } catch (cause) {
      // A host with several addresses fails with an AggregateError, which has a code but no message.
      const { message, code } = cause as NodeJS.ErrnoException;
      throw new Error(`GET ${url}: ${message || code}`, { cause });
    }
  };
}

async function readBody(response: IncomingMessage): Promise<string> {
  if (response.statusCode !== 200) {
    response.destroy();
    throw new Error(`HTTP status ${response.statusCode}`);
  }
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > bytesMax) throw new Error(`the response is larger than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function readCa(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw new DomainError('INVALID_CONFIG', `cannot read security.oidc.ca: ${(cause as Error).message}`, { cause });
  }
}
