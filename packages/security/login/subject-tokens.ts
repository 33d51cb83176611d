/**
 * Revokes the tokens of an end user, and finds the version that orders a new token after earlier revocations. A revocation
 * covers only the tokens that the caller's own principal has created, because two applications may use one subject.
 *
 * A token's version was committed before the token existed, so every later revocation ends it.
 */
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { LatestMetadata } from '@fleetmq/metadata/link';
import type { Caller } from '@fleetmq/security';
import { checkSubject } from '@fleetmq/security';
import { apiVersion, DomainError } from '@fleetmq/shared';
import type { LoginDeps } from './deps.ts';

export class SubjectTokens {
  readonly #deps: LoginDeps;
  /** It neither pauses between requests nor waits for this node's watch, because every page load waits for it. */
  readonly #latest: LatestMetadata;
  #committedVersion = 0;

  constructor(deps: LoginDeps) {
    const { calls, clock, timers } = deps;
    this.#deps = deps;
    const waitForVersion = async (version: number): Promise<void> => {
      this.#committedVersion = Math.max(this.#committedVersion, version);
    };
    this.#latest = new LatestMetadata({
      watch: { waitForVersion },
      calls,
      clock,
      timers,
      pauseMs: 0,
      patienceMs: 1_000,
    });
  }

  /**
   * Returns a version that includes every revocation that has been acknowledged. Without the controllers, it returns the
   * newest that this node knows, so a token is still issued, but a revocation that this node has missed ends it.
   */
  async issuedVersion(): Promise<number> {
    const { image } = this.#deps.watch;
    await this.#latest.reachUnlessDown();
    return Math.max(this.#committedVersion, image.version);
  }

  /** Resolves once this node refuses the tokens. The gate has already checked that the caller may create tokens. */
  async revoke({ principal, host, scope }: Caller, subject: string, signal: AbortSignal): Promise<void> {
    const { watch, calls, logger } = this.#deps;
    if (scope !== undefined)
      throw new DomainError('UNAUTHORIZED', `a scoped token of ${principal} cannot revoke tokens`);
    const request = { version: apiVersion, principal, subject: checkSubject(subject) };
    const options = { signal, idempotent: true, timeoutMs: 10_000 };
    const { metadataVersion } = await calls.unary(ControllerBrokerService.method.revokeSubject, request, options);
    logger.info({ audit: true, principal, host, subject }, 'tokens revoked');
    await watch.waitForVersion(Number(metadataVersion), signal);
  }
}
