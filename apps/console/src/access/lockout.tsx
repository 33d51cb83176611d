/** Offers to confirm a change that removes the last administrator, but only once the cluster has refused it. */
import type { LockoutOptions } from '@fleetmq/client/web';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Checkbox, type FormValues } from '../ui/form.tsx';

type Guarded = (values: FormValues, change: (options: LockoutOptions) => Promise<unknown>) => Promise<void>;

/** Returns the checkbox for a form, and a function that makes the form's change. */
export function useLockout(): [ComponentChildren, Guarded] {
  const [isRefused, setRefused] = useState(false);
  const guarded: Guarded = async (values, change) => {
    try {
      await change({ confirmLockout: values.text('lockout') !== '' });
    } catch (error) {
      if ((error as { readonly code?: unknown }).code === 'LAST_ADMINISTRATOR') setRefused(true);
      throw error;
    }
  };
  return [isRefused && <Checkbox label="Leave the cluster without an administrator" name="lockout" />, guarded];
}
