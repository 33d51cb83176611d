/** Fetches the documents of an OIDC provider. The global `fetch` is not used because it cannot trust a private CA. */
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';
import { DomainError } from '@fleetmq/shared';
import { agentFor } from '@fleetmq/shared/runtime/http-proxy';
import { asTrustAnchors } from '@fleetmq/shared/runtime/identity';

const bytesMax = 1024 * 1024;
const tunnelTimeoutMs = 5_000;
/** Kubernetes' API server serves its keys only with the second type. */
const accept = 'application/json, application/jwk-set+json';

/**
 * Redirects are not followed. The token file is read for each request, because Kubernetes rotates it.
 * Throws INVALID_CONFIG if a file cannot be read.
 */
export function createJsonFetcher(
  caFile: string | undefined,
  tokenFile?: string,
): (url: string, signal: AbortSignal) => Promise<unknown> {
  const ca = caFile === undefined ? undefined : asTrustAnchors(readSetting('ca', caFile));
  if (tokenFile !== undefined) readSetting('token-file', tokenFile);
  let secureContext: SecureContext | undefined;
  return async (url, signal) => {
    const destination = new URL(url);
    const { get } = destination.protocol === 'https:' ? https : http;
    try {
      // Node's default is its bundled list, which lacks the CAs that an operator has installed on the machine.
      secureContext ??= createSecureContext({ ca: ca ?? [...getCACertificates(), ...getCACertificates('system')] });
      const token = tokenFile === undefined ? undefined : (await readFile(tokenFile, 'utf8')).trim();
      const headers = { accept, 'user-agent': 'fleetmq', ...(token && { authorization: `Bearer ${token}` }) };
      const options = { signal, headers, agent: agentFor(destination, { secureContext, timeout: tunnelTimeoutMs }) };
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
    const needsLogin = response.statusCode === 401 || response.statusCode === 403;
    const advice = needsLogin ? '; if the provider requires a login, see security.oidc.token-file' : '';
    throw new Error(`HTTP status ${response.statusCode}${advice}`);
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

function readSetting(name: string, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (cause) {
    throw new DomainError('INVALID_CONFIG', `cannot read security.oidc.${name}: ${(cause as Error).message}`, {
      cause,
    });
  }
}
