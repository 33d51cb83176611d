/** The `security` section, which is the same for every service. */
import { DomainError } from '@fleetmq/shared';
import { z } from 'zod';

export const securitySettings = z.strictObject({
  /** Has no default, so that running without authentication is an explicit choice. */
  mode: z.enum(['open', 'secured']),
});

/** Throws UNIMPLEMENTED for the secured mode. */
export function requireOpenMode({ mode }: z.output<typeof securitySettings>): void {
  if (mode === 'open') return;
  const text = `security.mode = ${mode} is not implemented: set it to open and run on a private network`;
  throw new DomainError('UNIMPLEMENTED', text);
}
