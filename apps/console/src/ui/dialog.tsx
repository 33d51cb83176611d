/** Modal dialogs. The browser's `<dialog>` traps the focus, closes on Escape and returns the focus to its opener. */
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { reloadAll } from '../state/resource.ts';
import { Button, Field, Form, type FormValues } from './form.tsx';
import { IconButton } from './icon.tsx';
import { showLateOutcome } from './late-outcomes.tsx';
import { toast } from './states.tsx';

export interface Closable {
  readonly onClose: () => void;
}

type Render<Live> = (onClose: () => void, latest: Live) => ComponentChildren;

/**
 * Returns the open dialog, if any, and a function that opens one. A dialog keeps the values that it was opened with, except
 * for `live`. Pass the counts that a confirmation states, so that they refresh with the screen behind it.
 */
export function useDialog<Live = void>(live?: Live): [ComponentChildren, (render: Render<Live>) => void] {
  const [render, setRender] = useState<Render<Live> | undefined>(undefined);
  // A dialog may report its closing after the next one has opened.
  const close = (): void =>
    setRender((current: Render<Live> | undefined) => (current === render ? undefined : current));
  const dialog = useMemo(() => render?.(close, live as Live), [render, live]);
  return [dialog, (next) => setRender(() => next)];
}

interface DialogProps extends Closable {
  readonly title: string;
  /** A drawer fills the height of the window at its right edge. */
  readonly kind?: 'centered' | 'wide' | 'drawer' | undefined;
  readonly children: ComponentChildren;
}

export function Dialog({ title, kind = 'centered', onClose, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    element?.querySelector<HTMLElement>('input, select, textarea')?.focus();
    return () => element?.close();
  }, []);
  return (
    <dialog ref={dialog} class={kind} aria-labelledby={titleId} onClose={onClose}>
      <div class="dialog-header">
        <h2 id={titleId}>{title}</h2>
        <IconButton icon="close" label="Close" onClick={onClose} />
      </div>
      <div class="dialog-body stack">{children}</div>
    </dialog>
  );
}

interface FormDialogProps extends Closable {
  readonly title: string;
  /** The text of the button that submits the form. */
  readonly action: string;
  readonly kind?: 'wide';
  readonly isDestructive?: boolean;
  /** The user must type this name before the form is submitted. */
  readonly confirmName?: string;
  /** Makes the change, and returns a sentence that reports it. Undefined keeps the dialog open. */
  readonly onSubmit: (values: FormValues) => Promise<string | undefined>;
  /** Leads the user on after the change, for example to another screen. It is not called if they have closed the dialog. */
  readonly onDone?: ((values: FormValues) => void) | undefined;
  readonly onInput?: () => void;
  readonly children: ComponentChildren;
}

export function FormDialog(props: FormDialogProps) {
  const { title, action, kind, isDestructive, confirmName, onSubmit, onDone, onInput, onClose, children } = props;
  const closing = useCloseSignal();
  const submit = async (values: FormValues): Promise<void> => {
    if (confirmName !== undefined && values.text('confirmation') !== confirmName) {
      throw new Error(`Type ${confirmName} to confirm.`);
    }
    const work = onSubmit(values);
    const showLater = (): void => void showLateOutcome(title.replace(/\?$/, ''), work);
    closing.addEventListener('abort', showLater);
    const outcome = await work.finally(() => closing.removeEventListener('abort', showLater));
    if (outcome === undefined) return;
    reloadAll();
    if (closing.aborted) return;
    toast(outcome);
    onDone?.(values);
    onClose();
  };
  const actions = (isBusy: boolean) => (
    <>
      <Button onClick={onClose}>Cancel</Button>
      <Button type="submit" kind={isDestructive ? 'danger' : 'primary'} isBusy={isBusy}>
        {action}
      </Button>
    </>
  );
  return (
    <Dialog title={title} kind={kind} onClose={onClose}>
      <Form onSubmit={submit} onInput={() => onInput?.()} actions={actions}>
        {children}
        {confirmName !== undefined && <Field label="Type the name to confirm" name="confirmation" required />}
      </Form>
    </Dialog>
  );
}

/** Returns a signal that aborts when the dialog closes. */
export function useCloseSignal(): AbortSignal {
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);
  return closing.signal;
}
