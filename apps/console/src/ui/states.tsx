/** The loading, empty and error states that every screen shares, and short messages about the outcome of an action. */
import type { ComponentChildren } from 'preact';
import { hasCode, isTransient, messageOf } from '../state/errors.ts';
import type { Resource } from '../state/resource.ts';
import { Store } from '../state/store.ts';
import { CopyButton } from './copy-button.tsx';
import { Icon, type IconName } from './icon.tsx';
import type { Tone } from './layout.tsx';

/** Renders a resource's value, or else why there is none. After a transient failure, it keeps the last value on screen. */
export function Loaded<Value>({
  resource: { value, error },
  children,
}: {
  resource: Resource<Value>;
  children: (value: Value) => ComponentChildren;
}) {
  if (error !== undefined && (value === undefined || !isTransient(error))) return <Failure error={error} />;
  if (value === undefined) return <Loading />;
  return (
    <>
      {error !== undefined && <Notice tone="warning">This may be out of date: {messageOf(error)}</Notice>}
      {children(value)}
    </>
  );
}

export function Loading() {
  return (
    <div class="skeleton" role="status" aria-label="Loading">
      <span />
      <span />
      <span />
    </div>
  );
}

export function Empty({
  icon = 'inbox',
  title,
  children,
}: {
  icon?: IconName;
  title: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="empty">
      <Icon name={icon} />
      <strong>{title}</strong>
      {children}
    </div>
  );
}

/** An empty list from which ACLs may have hidden something. */
export function NoneVisible({ things, resource }: { things: string; resource: string }) {
  return (
    <Empty icon="lock" title={`No ${things} are visible to you`}>
      <p>Either there are none, or you lack DESCRIBE on {resource}.</p>
    </Empty>
  );
}

export function Failure({ error }: { error: unknown }) {
  const isDenied = hasCode(error, 'UNAUTHORIZED');
  const isMissing = hasCode(error, 'TOPIC_NOT_FOUND', 'GROUP_NOT_FOUND');
  const title = isDenied ? 'You do not have permission' : isMissing ? 'Not found' : 'This could not be loaded';
  return (
    <div role="alert">
      <Empty icon={isDenied ? 'lock' : 'alert'} title={title}>
        <p class="message">{messageOf(error)}</p>
        {isTransient(error) && <p>The console keeps trying.</p>}
      </Empty>
    </div>
  );
}

export function Notice({ tone = 'neutral', children }: { tone?: Tone; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === 'danger' ? 'alert' : 'status'}>
      {children}
    </div>
  );
}

const message = new Store('');
let messageTimer: number | undefined;

export function toast(text: string): void {
  message.value = text;
  clearTimeout(messageTimer);
  messageTimer = setTimeout(() => {
    message.value = '';
  }, 6_000);
}

export function Toasts() {
  const text = message.use();
  return <div role="status">{text && <div class="toast">{text}</div>}</div>;
}

/** Text that is meant to be copied, such as a command or a token. */
export function Snippet({ label, text }: { label: string; text: string }) {
  return (
    <div class="snippet">
      <pre>{text}</pre>
      <CopyButton label={label} text={() => text} />
    </div>
  );
}
