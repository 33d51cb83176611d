/**
 * The outcomes of changes whose dialogs were closed while they were in flight. A request cannot be taken back, so each
 * outcome stays on the page until the user dismisses it.
 */
import { useLayoutEffect } from 'preact/hooks';
import { failureOf, hasCode } from '../state/errors.ts';
import { Store } from '../state/store.ts';
import { IconButton } from './icon.tsx';
import type { Tone } from './layout.tsx';
import { Notice } from './states.tsx';

interface Outcome {
  readonly id: number;
  readonly tone: Tone;
  readonly text: string;
}

const outcomesMax = 10;
const outcomes = new Store<readonly Outcome[]>([]);
let nextId = 0;

function dismiss(id: number): void {
  outcomes.value = outcomes.value.filter((each) => each.id !== id);
}

/** Nothing remains of work that resolves with undefined or was cancelled, because it has changed nothing. */
export async function showLateOutcome(title: string, work: Promise<string | undefined>): Promise<void> {
  const id = nextId++;
  const outcomeOf = (tone: Tone, text: string): Outcome => ({ id, tone, text: `${title}: ${text}` });
  const update = (outcome: Outcome): void => {
    outcomes.value = outcomes.value.map((each) => (each.id === id ? outcome : each));
  };
  const waiting = outcomeOf('warning', 'This had already started, and may still take effect. Waiting for the outcome…');
  outcomes.value = [...outcomes.value, waiting].slice(-outcomesMax);
  try {
    const text = await work;
    if (text === undefined) dismiss(id);
    else update(outcomeOf('neutral', text));
  } catch (error) {
    if (hasCode(error, 'CANCELLED')) dismiss(id);
    else update(outcomeOf('danger', failureOf(error)));
  }
}

export function LateOutcomes() {
  const shown = outcomes.use();
  // They belong to the previous login.
  useLayoutEffect(() => {
    outcomes.value = [];
  }, []);
  return (
    <>
      {shown.map(({ id, tone, text }) => (
        <Notice key={id} tone={tone}>
          <div class="row spread">
            <span>{text}</span>
            <IconButton icon="close" label="Dismiss" onClick={() => dismiss(id)} />
          </div>
        </Notice>
      ))}
    </>
  );
}
