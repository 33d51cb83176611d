/** Imports the code for passwords, identities and permissions on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

type AuthCode = typeof code;
export const authPart: Part<AuthCode> = { name: 'auth', import: () => import('./part.ts') };
