export { type Access, AclIndex, type AclSubject, covers, type Decision } from './acl-index.ts';
export type { Caller, Session } from './caller.ts';
export { canonicalHost, checkAcl, checkGrant, checkPrincipal, type GrantInput } from './validate.ts';
