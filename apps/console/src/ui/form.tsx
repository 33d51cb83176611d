/** Buttons, fields and forms. Most fields are uncontrolled, and their form reads them when it is submitted. */
import { parseDuration } from '@fleetmq/client/formats';
import type { ComponentChildren, ComponentProps } from 'preact';
import { useId, useLayoutEffect, useState } from 'preact/hooks';
import { failureOf } from '../state/errors.ts';
import { setParams, useParam } from '../state/route.ts';
import { type Guarded, GuardedButton } from './guarded-button.tsx';
import { Icon, type IconName } from './icon.tsx';
import { Notice } from './states.tsx';

interface ButtonProps extends Guarded {
  readonly type?: 'button' | 'submit';
  readonly kind?: 'plain' | 'primary' | 'danger';
  readonly icon?: IconName;
  readonly isBusy?: boolean;
  readonly disabled?: boolean;
  readonly onClick?: () => void;
  readonly children: ComponentChildren;
}

export function Button({ type = 'button', kind = 'plain', icon, isBusy = false, children, ...rest }: ButtonProps) {
  return (
    <GuardedButton type={type} class={`button ${kind}`} aria-busy={isBusy} {...rest}>
      {icon && <Icon name={icon} />}
      {children}
    </GuardedButton>
  );
}

interface Labelled {
  readonly label: string;
  readonly hint?: ComponentChildren;
}

type ControlProps = { id: string; 'aria-describedby': string };

function Labelled({ label, hint, control }: Labelled & { control: (props: ControlProps) => ComponentChildren }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {control({ id, 'aria-describedby': `${id}-hint` })}
      <div id={`${id}-hint`} class="hint">
        {hint}
      </div>
    </div>
  );
}

export function Field({ label, hint, ...input }: Labelled & ComponentProps<'input'>) {
  const control = (props: ControlProps) => <input autocomplete="off" spellcheck={false} {...input} {...props} />;
  return <Labelled label={label} hint={hint} control={control} />;
}

export function TextArea({ label, hint, ...input }: Labelled & ComponentProps<'textarea'>) {
  const control = (props: ControlProps) => <textarea class="mono" rows={2} spellcheck={false} {...input} {...props} />;
  return <Labelled label={label} hint={hint} control={control} />;
}

interface SelectProps extends Labelled {
  readonly name?: string;
  /** Values that are their own titles, or pairs of a value and its title. */
  readonly options: readonly (string | readonly [value: string, title: string])[];
  readonly selected?: string;
  readonly onChange?: (value: string) => void;
}

export function Select({ label, hint, name, options, selected, onChange }: SelectProps) {
  const pairs = options.map((option) => (typeof option === 'string' ? [option, option] : option));
  // A URL may hold any value, and the control must show the one that is in effect.
  if (selected !== undefined && !pairs.some(([value]) => value === selected)) pairs.push([selected, selected]);
  const control = (props: ControlProps) => (
    <select name={name} onChange={(event) => onChange?.(event.currentTarget.value)} {...props}>
      {pairs.map(([value, title]) => (
        <option key={value} value={value} selected={value === selected}>
          {title}
        </option>
      ))}
    </select>
  );
  return <Labelled label={label} hint={hint} control={control} />;
}

export function Checkbox({
  label,
  ...input
}: {
  label: string;
  name?: string;
  checked?: boolean;
  onChange?: () => void;
}) {
  return (
    <label class="checkbox">
      <input type="checkbox" {...input} />
      {label}
    </label>
  );
}

/** A choice among a few views of the same thing. */
export function Segments({
  names,
  current,
  onChange,
}: {
  names: readonly string[];
  current: string;
  onChange: (name: string) => void;
}) {
  return (
    <div class="segments">
      {names.map((name) => (
        <button key={name} type="button" aria-pressed={name === current} onClick={() => onChange(name)}>
          {name}
        </button>
      ))}
    </div>
  );
}

/** A checkbox whose state is the URL parameter `name`. */
export function ParamCheckbox({ label, name }: { label: string; name: string }) {
  const isOn = useParam(name) !== '';
  return <Checkbox label={label} checked={isOn} onChange={() => setParams({ [name]: isOn ? '' : 1 })} />;
}

/** The search box of a list. Its text is the URL parameter `q`. */
export function SearchBox({ label }: { label: string }) {
  return (
    <input
      type="search"
      class="search"
      aria-label={label}
      placeholder={label}
      value={useParam('q')}
      onInput={(event) => setParams({ q: event.currentTarget.value }, { replace: true })}
    />
  );
}

/** Returns a test for whether a name contains the text of the search box, in any case. */
export function useSearch(): (name: string) => boolean {
  const text = useParam('q').toLowerCase();
  return (name) => name.toLowerCase().includes(text);
}

/** The state of a field that follows the URL, but changes it only when its form is submitted. */
export function useDraft(applied: string): [string, (value: string) => void] {
  const [draft, setDraft] = useState(applied);
  useLayoutEffect(() => setDraft(applied), [applied]);
  return [draft, setDraft];
}

export class FormValues {
  readonly #data: FormData;

  constructor(form: HTMLFormElement) {
    this.#data = new FormData(form);
  }

  text(name: string): string {
    return String(this.#data.get(name) ?? '');
  }

  /** Undefined if the field is empty. */
  number(name: string): number | undefined {
    return this.text(name) === '' ? undefined : Number(this.text(name));
  }

  /** In milliseconds, or undefined if the field is empty. Throws unless the text has a unit. */
  duration(name: string): number | undefined {
    const text = this.text(name).trim();
    return text === '' ? undefined : parseDuration(text);
  }

  has(name: string): boolean {
    return this.#data.has(name);
  }

  /** Reads one `name=value` from each line that is not blank. */
  pairs(name: string): [string, string][] {
    return linesOf(this.text(name)).map((line) => {
      const at = line.indexOf('=');
      if (at < 1) throw new Error(`invalid line "${line}" in ${name}: expected name=value`);
      return [line.slice(0, at), line.slice(at + 1)];
    });
  }
}

export function linesOf(text: string): string[] {
  return text.split(/\r?\n/).filter((line) => line.trim() !== '');
}

export interface FormProps {
  /** If it throws, the form shows the error and keeps its input. */
  readonly onSubmit: (values: FormValues) => unknown;
  readonly onInput?: () => void;
  readonly actions: (isBusy: boolean) => ComponentChildren;
  readonly children?: ComponentChildren;
}

export function Form({ onSubmit, onInput, actions, children }: FormProps) {
  const [{ isBusy, error }, setState] = useState<{ isBusy: boolean; error?: unknown }>({ isBusy: false });
  const submit = async (form: HTMLFormElement): Promise<void> => {
    setState({ isBusy: true });
    try {
      await onSubmit(new FormValues(form));
      setState({ isBusy: false });
    } catch (thrown) {
      setState({ isBusy: false, error: thrown });
    }
  };
  return (
    <form
      class="stack"
      onInput={() => onInput?.()}
      onSubmit={(event) => {
        event.preventDefault();
        if (!isBusy) void submit(event.currentTarget);
      }}
    >
      {children}
      {error !== undefined && <Notice tone="danger">{failureOf(error)}</Notice>}
      <div class="form-actions">{actions(isBusy)}</div>
    </form>
  );
}
