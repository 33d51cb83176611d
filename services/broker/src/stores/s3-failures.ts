/** Explains the AWS SDK's errors. Messages about credentials are never passed on, because they may quote one. */

export interface S3Failure {
  readonly name?: string | undefined;
  readonly code?: string | undefined;
  readonly message?: string | undefined;
  readonly $metadata?: { readonly httpStatusCode?: number | undefined };
}

export interface FailedCall {
  readonly bucket: string;
  readonly endpoint: string | undefined;
  /** The IAM action that the call needs. */
  readonly permission: string;
}

export function explainFailure(error: S3Failure, { bucket, endpoint, permission }: FailedCall): string {
  const { name, message, code } = error;
  const server = endpoint === undefined ? 'the S3 endpoint' : `the endpoint ${endpoint}`;
  switch (name) {
    case 'CredentialsProviderError':
      return 'no credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give the machine an IAM role';
    case 'InvalidAccessKeyId':
      return `the access key is wrong; check AWS_ACCESS_KEY_ID (${name})`;
    case 'SignatureDoesNotMatch':
      return `the secret key is wrong; check AWS_SECRET_ACCESS_KEY (${name})`;
    case 'ExpiredToken':
    case 'InvalidToken':
      return `the session token is wrong or has expired; check AWS_SESSION_TOKEN (${name})`;
    case 'AccessDenied':
    case 'AllAccessDisabled':
      return `access is denied; allow ${permission} on bucket ${bucket} (${name})`;
    case 'NoSuchBucket':
      return `bucket ${bucket} does not exist; create it or correct backup.url (${name})`;
    case 'AuthorizationHeaderMalformed':
    case 'PermanentRedirect':
      return `the region or the form of the access key is wrong; check backup.s3.region and AWS_ACCESS_KEY_ID (${name})`;
    case 'RequestTimeTooSkewed':
      return `this machine's clock differs too much from the store's (${name})`;
  }
  const status = error.$metadata?.httpStatusCode;
  if (status === 507 || /QuotaExceeded|StorageFull/.test(name ?? '')) return `the store is full (${name})`;
  if (name === 'TimeoutError' && code === undefined) return `${server} is unreachable or has stalled (timeout)`;
  if (code !== undefined) return `${server} is unreachable (${code})`;
  const [summary = ''] = (message ?? '').slice(0, 200).split('\n');
  return `${status === undefined ? 'the request failed' : `${server} returned HTTP ${status}`} (${name}: ${summary})`;
}
