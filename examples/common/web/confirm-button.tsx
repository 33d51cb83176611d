import type { ReactNode } from 'react';
import { showError } from './api.ts';

interface Props {
  readonly label: string;
  readonly question: string;
  readonly onConfirm: () => Promise<unknown>;
}

/** A button for an action that the user cannot undo. */
export function ConfirmButton({ label, question, onConfirm }: Props): ReactNode {
  function click(): void {
    if (confirm(question)) onConfirm().catch(showError);
  }
  return (
    <button type="button" onClick={click}>
      {label}
    </button>
  );
}
