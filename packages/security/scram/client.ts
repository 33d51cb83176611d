/**
 * Logs in with SCRAM-SHA-256 (RFC 5802, RFC 7677), without channel binding. The password never leaves the client, and a
 * login succeeds only if the server also proves that it knows the user's credential.
 */
import { base64Decode, base64Encode } from '@bufbuild/protobuf/wire';
import { DomainError } from '@fleetmq/shared';
import { deriveKeys, hmac, isIterationCount, type ScramKeys, scramMechanism, utf8 } from './credential.ts';
import { saslprep } from './saslprep.ts';

/** The fields of AuthenticationResponse that SCRAM reads. */
export interface ScramResponse {
  readonly authData: Uint8Array;
  readonly conversationId: Uint8Array;
}

/** The fields of AuthenticationRequest. */
export interface ScramRequest extends ScramResponse {
  readonly mechanism: string;
}

const serverFirstPattern =
  /^r=([\x21-\x2B\x2D-\x7E]+),s=((?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{4}|[A-Za-z\d+/]{3}=|[A-Za-z\d+/]{2}==)),i=([1-9]\d*)(?:,|$)/;

/** Keep one instance for repeated logins: it caches the derived keys, so only the first login runs PBKDF2. */
export class ScramClient {
  readonly #username: string;
  readonly #password: string;
  #cached: { readonly parameters: string; readonly keys: ScramKeys } | undefined;

  /** Throws INVALID_REQUEST for an invalid password. */
  constructor(username: string, password: string) {
    this.#username = username;
    this.#password = saslprep(password);
  }

  /**
   * Calls `authenticate` twice and returns its second response, which has the session token. Only tests pass a nonce.
   *
   * @throws Whatever `authenticate` throws, or UNAUTHENTICATED if the server's messages are invalid.
   * @example
   * const { sessionToken } = await scram.login((request) => authClient.authenticate(request));
   */
  async login<Response extends ScramResponse>(
    authenticate: (request: ScramRequest) => Promise<Response>,
    clientNonce: string = newNonce(),
  ): Promise<Response> {
    const send = (message: string, conversationId: Uint8Array): Promise<Response> =>
      authenticate({ mechanism: scramMechanism, authData: utf8(message), conversationId });

    const clientFirst = clientFirstOf(this.#username, clientNonce);
    const challenge = await send(`n,,${clientFirst}`, new Uint8Array());
    const serverFirst = new TextDecoder().decode(challenge.authData);
    const { nonce, salt, iterations } = parseServerFirst(serverFirst, clientNonce);

    const { clientKey, storedKey, serverKey } = await this.#keys(salt, iterations);
    const clientFinal = `c=biws,r=${nonce}`;
    const authMessage = `${clientFirst},${serverFirst},${clientFinal}`;
    const proof = (await hmac(storedKey, authMessage)).map((byte, index) => byte ^ (clientKey[index] as number));
    const response = await send(`${clientFinal},p=${base64Encode(proof)}`, challenge.conversationId);

    const [verifier] = new TextDecoder().decode(response.authData).split(',');
    if (verifier === `v=${base64Encode(await hmac(serverKey, authMessage))}`) return response;
    throw invalidServer("it did not prove that it knows the user's credential");
  }

  async #keys(salt: string, iterations: number): Promise<ScramKeys> {
    const parameters = `${salt},${iterations}`;
    if (this.#cached?.parameters === parameters) return this.#cached.keys;
    const keys = await deriveKeys(this.#password, base64Decode(salt), iterations);
    this.#cached = { parameters, keys };
    return keys;
  }
}

/** Like `fetchSalt`, with the user's iteration count too. */
export async function fetchParameters(
  username: string,
  authenticate: (request: ScramRequest) => Promise<ScramResponse>,
): Promise<{ readonly salt: Uint8Array; readonly iterations: number }> {
  const nonce = newNonce();
  const authData = utf8(`n,,${clientFirstOf(username, nonce)}`);
  const challenge = await authenticate({ mechanism: scramMechanism, authData, conversationId: new Uint8Array() });
  const { salt, iterations } = parseServerFirst(new TextDecoder().decode(challenge.authData), nonce);
  return { salt: base64Decode(salt), iterations };
}

/** The name is sent as it is. The server applies SASLprep, after it has looked for an exact match. */
function clientFirstOf(username: string, nonce: string): string {
  return `n=${username.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`;
}

function newNonce(): string {
  return base64Encode(crypto.getRandomValues(new Uint8Array(18)));
}

function parseServerFirst(message: string, clientNonce: string): { nonce: string; salt: string; iterations: number } {
  const [, nonce, salt, count] = serverFirstPattern.exec(message) ?? [];
  if (nonce === undefined || salt === undefined) throw invalidServer('its first message is malformed');
  if (!nonce.startsWith(clientNonce) || nonce === clientNonce) {
    throw invalidServer("its nonce does not extend the client's nonce");
  }
  const iterations = Number(count);
  if (!isIterationCount(iterations)) {
    throw invalidServer(`it asked for ${iterations} iterations, and 4,096 to 10,000,000 are allowed`);
  }
  return { nonce, salt, iterations };
}

function invalidServer(reason: string): DomainError {
  return new DomainError('UNAUTHENTICATED', `the server failed the SCRAM login: ${reason}`);
}
