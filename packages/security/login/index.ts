/** Authentication for gateways and brokers. packages/security/login/README.md describes the design. */
export type { LoginDeps } from './deps.ts';
export { createLogins, type Logins } from './logins.ts';
export { readPasswordFile } from './password-file.ts';
export * from './scoped-ids.ts';
export * from './secret-digest.ts';
export { saltKeyId } from './token-keys.ts';
