import { type MouseEvent, type ReactNode, useState } from 'react';
import { showError } from './api.ts';

interface Props {
  readonly label: string;
  readonly button: string;
  readonly onSubmit: (text: string) => Promise<unknown>;
  readonly onInput?: () => void;
  /** While this is set, the button is a Stop button, and the form cannot be submitted. */
  readonly onStop?: (() => Promise<unknown>) | undefined;
}

/** A form with one field. It is cleared at once, and gets its text back, before any newer text, if `onSubmit` fails. */
export function Prompt({ label, button, onSubmit, onInput, onStop }: Props): ReactNode {
  const [text, setText] = useState('');
  function submit(event: { preventDefault(): void }): void {
    event.preventDefault();
    if (onStop) return;
    setText('');
    onSubmit(text).catch((error) => {
      setText((typed) => `${text} ${typed}`.trimEnd());
      showError(error);
    });
  }
  return (
    <form onSubmit={submit} onClickCapture={ignoreSecondClick}>
      <input
        aria-label={label}
        placeholder={label}
        value={text}
        onChange={({ target }) => setText(target.value)}
        onInput={onInput}
        autoComplete="off"
        required
      />
      {onStop ? (
        <button key="stop" type="button" onClick={() => onStop().catch(showError)}>
          Stop
        </button>
      ) : (
        <button type="submit">{button}</button>
      )}
    </form>
  );
}

/** The first click of a double click can replace the button with its opposite, which must not get the second one. */
function ignoreSecondClick(event: MouseEvent): void {
  if (event.detail < 2) return;
  event.preventDefault();
  event.stopPropagation();
}
