/** The code for passwords, identities and permissions, which is loaded on demand: see `rpc/parts.ts`. */
export { ScramClient } from '@fleetmq/security/scram';
export { AuthCalls } from './calls.ts';
