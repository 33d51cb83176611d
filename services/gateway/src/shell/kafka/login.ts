/**
 * Establishes who is calling on a Kafka connection: by SASL, or else by the client's certificate. A client may log in
 * again before its session ends (KIP-368), but not as someone else.
 */
import { errorCodes, type Init, success } from '@fleetmq/kafka';
import type { SaslAuthenticateResponse, SaslHandshakeResponse } from '@fleetmq/kafka/messages';
import type { KafkaSocket } from '@fleetmq/rpc';
import type { Caller } from '@fleetmq/security';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { GatewayNode } from '../node.ts';

const mechanisms = ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN', 'OAUTHBEARER'];
const noBytes = new Uint8Array(0);
const utf8 = new TextDecoder();

interface Exchange {
  readonly mechanism: string;
  /** After version 0 of the handshake, SASL messages have no request header. */
  readonly isBare: boolean;
  conversationId: Uint8Array;
}

export class KafkaLogin {
  /** Undefined in open mode, and before the login. */
  caller: Caller | undefined;
  /** The connection must be closed after the response that says why. */
  hasFailed = false;
  readonly #node: GatewayNode;
  readonly #socket: KafkaSocket;
  #exchange: Exchange | undefined;

  constructor(node: GatewayNode, socket: KafkaSocket) {
    this.#node = node;
    this.#socket = socket;
  }

  /** A client with a certificate needs no SASL, although it may still use it before its first other request. */
  get isDone(): boolean {
    const hasCertificate = this.#socket.connection.certificate !== undefined;
    return this.#isOpen || this.caller !== undefined || (hasCertificate && this.#exchange === undefined);
  }

  /** Whether the credentials have expired or were revoked. */
  get hasLapsed(): boolean {
    return this.caller !== undefined && !this.#node.logins.isValid(this.caller);
  }

  get expectsBareMessage(): boolean {
    return this.#exchange?.isBare === true;
  }

  /** Throws UNAUTHENTICATED. */
  assertDone(apiName: string): void {
    if (this.#isOpen || this.caller !== undefined) return;
    try {
      if (!this.isDone) {
        const advice = `set security.protocol=SASL_${this.#socket.connection.encrypted ? 'SSL' : 'PLAINTEXT'}`;
        throw new DomainError('UNAUTHENTICATED', `the client sent ${apiName} without logging in: ${advice}`);
      }
      this.caller = this.#authenticate(undefined) as Caller;
    } catch (error) {
      this.#node.gate.counts.authenticationFailures++;
      throw error;
    }
  }

  handshake(mechanism: string, version: number): Init<SaslHandshakeResponse> {
    this.hasFailed = this.#isOpen || this.#exchange !== undefined || !mechanisms.includes(mechanism);
    if (this.#isOpen || this.#exchange !== undefined) return { errorCode: errorCodes.ILLEGAL_SASL_STATE };
    if (this.hasFailed) return { errorCode: errorCodes.UNSUPPORTED_SASL_MECHANISM, mechanisms };
    this.#exchange = { mechanism, isBare: version === 0, conversationId: noBytes };
    return { mechanisms };
  }

  /** Clients do not retry a failed login, so a temporary failure is thrown instead, which closes the connection. */
  async step(message: Uint8Array): Promise<Init<SaslAuthenticateResponse>> {
    if (this.#exchange === undefined) {
      this.hasFailed = true;
      return { errorCode: errorCodes.ILLEGAL_SASL_STATE, errorMessage: 'SaslHandshake must come first' };
    }
    try {
      const authBytes = await this.bareStep(message);
      const leftMs =
        this.#exchange === undefined ? (this.caller?.expiresAtMs ?? 0) - this.#node.ports.clock.wallMs() : 0;
      return { ...success, authBytes, sessionLifetimeMs: BigInt(Math.max(0, Math.floor(leftMs))) };
    } catch (error) {
      if (!isDomainError(error) || error.retriable) throw error;
      this.hasFailed = true;
      return { errorCode: errorCodes.SASL_AUTHENTICATION_FAILED, errorMessage: error.message };
    }
  }

  /** Returns the server's next SASL message. */
  async bareStep(message: Uint8Array): Promise<Uint8Array> {
    const exchange = this.#exchange as Exchange;
    const { mechanism, conversationId } = exchange;
    if (mechanism === 'OAUTHBEARER') {
      this.#accept(await this.#fromBearer(message));
      return noBytes;
    }
    const { connection, closed } = this.#socket;
    const result = await this.#node.logins.logIn({ mechanism, conversationId, authData: message }, connection, closed);
    exchange.conversationId = result.conversationId;
    if (result.caller !== undefined) this.#accept(result.caller);
    return result.authData;
  }

  /** The message is a GS2 header and key-value pairs that each end with U+0001 (RFC 7628, section 3.1). */
  async #fromBearer(message: Uint8Array): Promise<Caller> {
    const pair = utf8
      .decode(message)
      .split('\u0001')
      .find((each) => each.startsWith('auth='));
    if (pair === undefined) throw new DomainError('INVALID_REQUEST', 'the OAUTHBEARER message has no "auth" value');
    try {
      return await this.#authenticate(pair.slice('auth='.length));
    } catch (error) {
      if (isDomainError(error) && error.code === 'UNAUTHENTICATED') this.#node.gate.counts.authenticationFailures++;
      throw error;
    }
  }

  #authenticate(authorization: string | undefined): Caller | Promise<Caller> {
    const header = (name: string): string | undefined => (name === 'authorization' ? authorization : undefined);
    return this.#node.logins.authenticate({ header, connection: this.#socket.connection });
  }

  #accept(caller: Caller): void {
    if (caller.endUser !== undefined)
      throw new DomainError('UNAUTHENTICATED', "a token with a subject or key grants cannot use Kafka's protocol");
    if (this.caller !== undefined && this.caller.principal !== caller.principal) {
      throw new DomainError('UNAUTHENTICATED', `the connection belongs to ${this.caller.principal}`);
    }
    this.caller = caller;
    this.#exchange = undefined;
  }

  get #isOpen(): boolean {
    return this.#node.config.security.mode === 'open';
  }
}
