/** Sends dead letters back, after showing where they will go. Their headers decide that, and any producer can set those. */
import type { Client, QueryRecord } from '@fleetmq/client/web';
import { useEffect, useState } from 'preact/hooks';
import { formatCount, plural, sum } from '../format.ts';
import { useClient } from '../state/client.ts';
import { messageOf } from '../state/errors.ts';
import { type Closable, Dialog, useCloseSignal } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Loading, Notice, toast } from '../ui/states.tsx';
import { SendBack } from './dead-letters.ts';
import { HeldBackNotice, useHeldBack } from './held-back.tsx';
import { queryOptionsOf, type Search } from './search.ts';

type Selection = { readonly record: QueryRecord } | { readonly search: Search };

interface Step {
  readonly name: 'counting' | 'counted' | 'sending' | 'ended';
  readonly pass?: SendBack;
  readonly error?: unknown;
}

const topicsShown = 10;

export function SendBackDialog({ onClose, ...selection }: Closable & Selection) {
  const client = useClient();
  const signal = useCloseSignal();
  const [{ name, pass, error }, setStep] = useState<Step>({ name: 'counting' });
  /** The last offset that was counted in each partition. Later dead letters are not sent. */
  const [ends] = useState(() => new Map<number, number>());
  const run = async (isDryRun: boolean): Promise<void> => {
    const next = new SendBack(client, signal);
    async function* letters() {
      for await (const letter of read(client, selection, signal)) {
        if (isDryRun) ends.set(letter.partition, letter.offset);
        if (letter.offset <= (ends.get(letter.partition) ?? -1)) yield letter;
      }
    }
    const error = await next.run(letters(), { isDryRun }).catch((thrown: unknown) => thrown);
    setStep({ name: isDryRun ? 'counted' : 'ended', pass: next, error });
    if (!isDryRun && signal.aborted) toast(`Stopped after sending ${countsText(next)}.`);
  };
  useEffect(() => void run(true), []);
  const send = (): void => {
    if (name !== 'counted' || pass === undefined) return;
    setStep({ name: 'sending', pass });
    void run(false);
  };
  const isEnded = name === 'ended';
  const canSend = pass !== undefined && pass.counts.size > 0 && error === undefined;
  return (
    <Dialog title="Send back to the source topic" onClose={onClose}>
      {pass === undefined ? (
        <Loading />
      ) : (
        <p role="status">
          <strong>
            {isEnded ? 'Sent' : 'This sends'} {countsText(pass)}.
          </strong>
          {pass.others > 0 && ` Left out: ${plural(pass.others, 'record')} without dead-letter headers.`}
        </p>
      )}
      {'search' in selection && <SearchScope search={selection.search} />}
      {pass !== undefined && pass.failed > 0 && (
        <Notice tone="warning">
          {plural(pass.failed, 'dead letter')} {isEnded ? 'failed' : 'cannot be sent'}.{`\n${pass.problems.join('\n')}`}
        </Notice>
      )}
      {error !== undefined && <Notice tone="danger">Stopped before the end: {messageOf(error)}</Notice>}
      <p class="muted">
        A record keeps its key, value and own headers, and every group that reads its topic receives it again. Its dead
        letter stays here, so sending it twice duplicates it.
      </p>
      <div class="form-actions">
        <Button onClick={onClose}>{isEnded ? 'Done' : 'Cancel'}</Button>
        {!isEnded && (
          <Button kind="primary" disabled={!canSend} isBusy={name === 'sending'} onClick={send}>
            Send back
          </Button>
        )}
      </div>
    </Dialog>
  );
}

/** Names the filter of the last search, because the field may have been edited since. */
function SearchScope({ search }: { search: Search }) {
  const heldBack = useHeldBack(search);
  return (
    <>
      {search.where === '' ? (
        <p>The search has no filter.</p>
      ) : (
        <p>
          The search has the filter <code>{search.where}</code>.
        </p>
      )}
      <HeldBackNotice heldBack={heldBack} />
    </>
  );
}

/** Oldest first, so that the records of a key keep their order. */
function read(client: Client, selection: Selection, signal: AbortSignal) {
  if ('record' in selection) return [selection.record];
  return client.query({ ...queryOptionsOf(selection.search), newestFirst: false, signal });
}

function countsText({ counts }: SendBack): string {
  const total = plural(sum([...counts.values()]), 'record');
  if (counts.size <= 1) return [total, ...counts.keys()].join(' to ');
  const shown = [...counts].slice(0, topicsShown).map(([topic, count]) => `${formatCount(count)} to ${topic}`);
  return `${total}: ${shown.join(', ')}${counts.size > topicsShown ? ' and others' : ''}`;
}
