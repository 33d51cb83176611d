import type { ComponentProps } from 'preact';
import { type Permission, permissionText, useIsAllowed } from '../state/permissions.ts';

export interface Guarded {
  /** Without this permission, the control is disabled and its tooltip names it. */
  readonly needs?: Permission | undefined;
}

type ButtonProps = ComponentProps<'button'>;

/** A plain `<button>`, which every other kind is built on. */
export function GuardedButton({ needs, ...props }: ButtonProps & Guarded) {
  return needs === undefined ? <button type="button" {...props} /> : <CheckedButton needs={needs} {...props} />;
}

function CheckedButton({ needs, ...props }: ButtonProps & { needs: Permission }) {
  const denial = useIsAllowed(needs) === false && { disabled: true, title: `You need ${permissionText(needs)}.` };
  return <button type="button" {...props} {...denial} />;
}
