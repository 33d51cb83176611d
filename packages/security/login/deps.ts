/** What authentication needs from the gateway or broker that it runs in. */
import type { HandlerContext } from '@connectrpc/connect';
import type { ControllerCalls, LatestMetadata, MetadataWatch } from '@fleetmq/metadata/link';
import type { PeerConnection } from '@fleetmq/rpc';
import type { Authorizer, Caller } from '@fleetmq/security';
import type { deriveCredential } from '@fleetmq/security/scram';
import type { Clock, Logger, Random, Timers } from '@fleetmq/shared';
import type { SecuritySettings } from '@fleetmq/shared/node';

/** `token` is a token that this cluster issued, or any credential that cannot be recognized. */
export type LoginMethod = 'SCRAM-SHA-256' | 'SCRAM-SHA-512' | 'PLAIN' | 'Basic' | 'certificate' | 'oidc' | 'token';

export type Connection = Pick<PeerConnection, 'address' | 'encrypted' | 'commonName' | 'certificateExpiresAtMs'> &
  Partial<Pick<PeerConnection, 'certificate'>>;

export interface Credentials {
  /** Returns a request header by its lowercase name. */
  readonly header: (name: string) => string | undefined;
  readonly connection: Connection;
}

export interface LoginDeps {
  readonly settings: Omit<SecuritySettings, 'tls'>;
  readonly watch: Pick<MetadataWatch, 'image' | 'waitForVersion'>;
  readonly latest: Pick<LatestMetadata, 'reach'>;
  readonly calls: Pick<ControllerCalls, 'unary'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** The IP addresses and CIDR ranges of the proxies whose `X-Forwarded-For` is believed. Default: none. */
  readonly trustedProxies?: readonly string[] | undefined;
  /** The connection of any call to AuthService. */
  readonly connectionOf: (context: HandlerContext) => Connection;
  /** The caller that was authenticated for Logout, CreateToken or WhoAmI. Not called in open mode. */
  readonly callerOf: (context: HandlerContext) => Caller | undefined;
  /** Decides the checks of WhoAmI. */
  readonly authorizer: Pick<Authorizer, 'allows' | 'allowsPattern' | 'allowsAnyPartition'>;
  /** Called for every failed login that is written to the audit log, so that a metric can count them. */
  readonly onFailedLogin?: ((method: LoginMethod) => void) | undefined;
  /** Hashes the passwords of PLAIN logins. The default uses the thread pool, which a simulation does not control. */
  readonly deriveCredential?: typeof deriveCredential | undefined;
  /** Fetches a document from the OIDC provider. The default uses the network. */
  readonly fetchJson?: ((url: string, signal: AbortSignal) => Promise<unknown>) | undefined;
}
