/**
 * Classifies and explains the AWS SDK's errors. An explanation quotes the store's own reason, without whatever differs
 * between attempts. Messages about credentials are never passed on, because they may quote one.
 */

export interface S3Failure {
  readonly name?: string | undefined;
  readonly code?: string | undefined;
  readonly message?: string | undefined;
  /** The status with which a proxy refused a tunnel. */
  readonly statusCode?: number;
  readonly $fault?: string;
  readonly $metadata?: {
    readonly httpStatusCode?: number | undefined;
    readonly requestId?: string | undefined;
    readonly attempts?: number;
  };
}

export interface FailedCall {
  readonly bucket: string;
  readonly endpoint: string | undefined;
  /** The IAM action that the call needs. */
  readonly permission: string;
  /** The proxy's origin, which has no password. */
  readonly proxy?: string | undefined;
}

const reasonMax = 500;
const networkCodes =
  /^(ECONN|EPIPE|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|EAI_AGAIN|HPE_|ERR_STREAM_PREMATURE|ERR_PROXY_TUNNEL|ERR_SSL_.*RECORD_MAC)/;

export function statusOf({ $metadata, statusCode }: S3Failure): number | undefined {
  return $metadata?.httpStatusCode ?? statusCode;
}

/** Whether a retry may succeed. An error with status 200 means that the response's body was broken. */
export function isTransient(error: S3Failure): boolean {
  if (['TimeoutError', 'RequestTimeout', 'SlowDown', 'InvalidListing', 'WebPage'].includes(error.name ?? ''))
    return true;
  const status = statusOf(error);
  if (status === undefined) return networkCodes.test(error.code ?? '');
  return [200, 408, 429].includes(status) || (status >= 500 && status !== 501 && status !== 507);
}

/** Whether the store has rejected this request, and would reject it again. */
export function isRefusal(failure: S3Failure): boolean {
  return statusOf(failure) !== undefined && !isTransient(failure) && failure.name !== 'NoSuchBucket';
}

/** Whether other credentials may succeed. Stores differ in how they name an unknown, revoked or expired key. */
export function refusesCredentials(error: S3Failure): boolean {
  const names = ['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired', 'InvalidAccessKeyId'];
  return [401, 403].includes(error.$metadata?.httpStatusCode ?? 0) || names.includes(error.name ?? '');
}

export function explainFailure(error: S3Failure, call: FailedCall): string {
  const problem = credentialsProblem(error.name);
  const cause = problem === undefined ? explainCause(error, call) : `${problem} (${error.name})`;
  if (call.proxy === undefined) return cause;
  const advice = statusOf(error) === 407 ? 'check the user and password in its URL' : 'NO_PROXY exempts a host';
  return `${cause}; the request used the proxy ${call.proxy} (${advice})`;
}

function credentialsProblem(name: string | undefined): string | undefined {
  switch (name) {
    case 'CredentialsProviderError':
      return 'no credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give the machine an IAM role';
    case 'InvalidAccessKeyId':
      return 'the access key is wrong; check AWS_ACCESS_KEY_ID or the credentials file';
    case 'SignatureDoesNotMatch':
      return 'the secret key is wrong; check AWS_SECRET_ACCESS_KEY or the credentials file';
    case 'ExpiredToken':
    case 'InvalidToken':
      return 'the session token is wrong or has expired; check AWS_SESSION_TOKEN or the credentials file';
    default:
      return undefined;
  }
}

function explainCause(error: S3Failure, { bucket, endpoint, permission }: FailedCall): string {
  const { name = '', code } = error;
  const server = endpoint === undefined ? 'the S3 endpoint' : `the endpoint ${endpoint}`;
  const reason = reasonOf(error);
  switch (name) {
    case 'AccessDenied':
    case 'AllAccessDisabled':
      // The store's reason may be another permission, a lock or a spending cap, which this permission would not fix.
      return reason === name
        ? `access is denied; allow ${permission} on bucket ${bucket} (${name})`
        : `access is denied for ${permission} on bucket ${bucket} (${reason})`;
    case 'NoSuchBucket':
      return `bucket ${bucket} does not exist; create it or correct the store's URL (${name})`;
    case 'NoSuchKey':
      return `${server} did not recognize the request; the endpoint must not include the bucket (${reason})`;
    case 'InvalidObjectState':
      return `the object is archived; restore it with the store's tools, and remove the rule that archived it (${reason})`;
    case 'AuthorizationHeaderMalformed':
    case 'PermanentRedirect':
      return `the region or the form of the access key is wrong; check backup.s3.region and AWS_ACCESS_KEY_ID (${reason})`;
    case 'RequestTimeTooSkewed':
      return `this machine's clock differs too much from the store's (${name})`;
  }
  const status = statusOf(error);
  if (status === 507 || /Quota|StorageFull|InsufficientStorage/.test(name)) return `the store is full (${reason})`;
  if (name === 'TimeoutError' && code === undefined) return `${server} is unreachable or has stalled (timeout)`;
  if (error.statusCode !== undefined) return `the proxy returned HTTP ${status} instead of connecting to ${server}`;
  if (code !== undefined && error.$fault === undefined) {
    return code === 'ENOENT'
      ? `the credentials cannot be read (${reason})`
      : `${server} ${connectionProblem(code)} (${code})`;
  }
  return `${status === undefined ? 'the request failed' : `${server} returned HTTP ${status}`} (${reason})`;
}

function connectionProblem(code: string): string {
  if (/SELF_SIGNED|^UNABLE_TO_(GET_ISSUER|VERIFY)/.test(code)) {
    return "has a certificate that is not trusted; for a private CA, set NODE_EXTRA_CA_CERTS to a PEM file with the CA's certificates, and restart the broker";
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return 'has a certificate for another name; use that name in the endpoint';
  if (/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/.test(code))
    return "has a certificate that is not valid now; renew it, or correct this machine's clock";
  if (code.includes('CERT')) return 'failed the TLS certificate check';
  if (/^(EPROTO|ERR_SSL_)/.test(code)) return 'failed to use TLS; check whether it expects http:// instead';
  return 'is unreachable';
}

function reasonOf(error: S3Failure): string {
  const { name = 'Error', message = '', $metadata, $fault } = error;
  // The message is then the XML parser's, not the store's.
  if (statusOf(error) !== undefined && $fault === undefined) return 'the response is not an S3 response';
  let text = (['', name, 'UnknownError'].includes(message) ? name : `${name}: ${message}`).slice(0, 20 * reasonMax);
  const secrets = ['AWS_SESSION_TOKEN', 'AWS_SECRET_ACCESS_KEY', 'AWS_ACCESS_KEY_ID'].map((each) => process.env[each]);
  for (const hidden of [...secrets, $metadata?.requestId])
    if (hidden && hidden.length > 4) text = text.replaceAll(hidden, '***');
  return text
    .replace(/[\s\p{C}]+/gu, ' ')
    .replace(/((?:(?:request|host|trace)[ _-]?id|signature|credential|token) ?[:=] ?)[^ ,;)]+/gi, '$1***')
    .replace(/\bA[KS]IA\w{16}|[a-zA-Z\d+=]{40,}|\d{4}-\d\d-\d\dT[\d:.]+Z|(?<=:\/\/)[^ /]+(?=@)/g, '***')
    .slice(0, reasonMax)
    .toWellFormed()
    .trim();
}
