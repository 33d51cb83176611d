import { type ReactNode, useState } from 'react';
import { showError } from './api.ts';

interface Props {
  readonly label: string;
  readonly button: string;
  readonly onSubmit: (text: string) => Promise<unknown>;
  readonly onInput?: () => void;
}

/** A form with one field. It is cleared at once, and gets its text back if `onSubmit` fails. */
export function Prompt({ label, button, onSubmit, onInput }: Props): ReactNode {
  const [text, setText] = useState('');
  function submit(event: { preventDefault(): void }): void {
    event.preventDefault();
    setText('');
    onSubmit(text).catch((error) => {
      setText((typed) => typed || text);
      showError(error);
    });
  }
  return (
    <form onSubmit={submit}>
      <input
        aria-label={label}
        placeholder={label}
        value={text}
        onChange={({ target }) => setText(target.value)}
        onInput={onInput}
        autoComplete="off"
        required
      />
      <button type="submit">{button}</button>
    </form>
  );
}
