/** Whether callers have to log in: the same setting for every service. */
import { DomainError } from '@fleetmq/shared';
import { z } from 'zod';

export const securitySettings = z.strictObject({
  /** Without a default: whoever runs without logins says so. */
  mode: z.enum(['open', 'secured']),
});

/** UNIMPLEMENTED for the secured mode. */
export function requireOpenMode({ mode }: z.output<typeof securitySettings>): void {
  if (mode === 'open') return;
  const text = `security.mode = ${mode} is not built yet: set it to open, on a private network`;
  throw new DomainError('UNIMPLEMENTED', text);
}
