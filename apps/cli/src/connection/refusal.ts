/** Explains UNAUTHENTICATED. The cluster gives one text for every cause, but the CLI knows which credentials it sent. */
import { CommandError, describeFailure } from '../failure.ts';
import { type Credentials, loginCommand } from './credentials.ts';
import type { Target } from './target.ts';

class ExplainedRefusal extends CommandError {}

/** Returns any other error unchanged, and one that has been explained before. */
export function explainRefusal(error: unknown, target: Target, credentials: Credentials): unknown {
  const failure = describeFailure(error);
  if (failure.code !== 'UNAUTHENTICATED' || error instanceof ExplainedRefusal) return error;
  const [cause, advice] = diagnose(target, credentials);
  // Keeps what a command has added, such as where `produce` can resume.
  const rest = failure.advice?.split('; ').slice(1) ?? [];
  const details = [...(cause === undefined ? [] : [`  ${cause}`]), ...(failure.details ?? [])];
  return new ExplainedRefusal({ ...failure, details, advice: [advice, ...rest].join('; ') });
}

function diagnose(target: Target, { auth, tls, session }: Credentials): [cause: string | undefined, advice: string] {
  if (session !== undefined) {
    const ended =
      Date.parse(session.expiresAt) <= Date.now()
        ? `expired at ${session.expiresAt}`
        : 'was ended by a logout, a password change or the deletion of its user';
    return [`the session of context ${target.context?.name} ${ended}`, loginCommand(target)];
  }
  if (auth !== undefined && 'username' in auth) return [undefined, 'check the user name and the password'];
  if (auth !== undefined) {
    return [
      'the token has expired, was revoked, or is for another cluster, OIDC issuer or audience',
      'get a new token only if it has expired or was revoked; "login failed" in the server log gives the reason',
    ];
  }
  if (tls?.cert === undefined) return ['the cluster is secured, and you are not logged in', loginCommand(target)];
  return ['the cluster did not accept the client certificate', 'check its issuer and expiry with fleetmq certs show'];
}
