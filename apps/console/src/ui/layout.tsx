/** The building blocks of a screen. */
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { href } from '../state/route.ts';

export type Tone = 'neutral' | 'good' | 'warning' | 'danger';

export function Brand() {
  return <span class="brand">FleetMQ</span>;
}

export function useTitle(title: string): void {
  useEffect(() => {
    document.title = `${title} · FleetMQ`;
  }, [title]);
}

interface PageProps {
  readonly title: string;
  /** The list that this page is an entry of. */
  readonly parent?: 'Topics' | 'Groups' | 'Queues';
  readonly summary?: ComponentChildren;
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Page({ title, parent, summary, actions, children }: PageProps) {
  useTitle(title);
  return (
    <>
      <div class="page-header">
        <div class="page-title">
          {parent && <a href={href([parent.toLowerCase()])}>{parent}</a>}
          <h1>{title}</h1>
          <p class="muted">{summary}</p>
        </div>
        <div class="row">{actions}</div>
      </div>
      {children}
    </>
  );
}

export function Card({
  title,
  aside,
  children,
}: {
  title?: string;
  aside?: ComponentChildren;
  children: ComponentChildren;
}) {
  return (
    <section class="card">
      {title !== undefined && (
        <div class="card-header">
          <h2>{title}</h2>
          <div class="row muted">{aside}</div>
        </div>
      )}
      {children}
    </section>
  );
}

interface TabsProps {
  readonly base: readonly string[];
  /** The title of each tab by its path segment. */
  readonly tabs: Readonly<Record<string, string>>;
  readonly current: string;
}

export function Tabs({ base, tabs, current }: TabsProps) {
  return (
    <nav class="tabs" aria-label="Views">
      {Object.entries(tabs).map(([name, title]) => (
        <a key={name} href={href([...base, name])} aria-current={name === current ? 'page' : undefined}>
          {title}
        </a>
      ))}
    </nav>
  );
}

/** Labelled values, as large tiles or as a compact list. */
export function Facts({ kind, facts }: { kind: 'tiles' | 'list'; facts: Readonly<Record<string, ComponentChildren>> }) {
  return (
    <dl class={kind}>
      {Object.entries(facts).map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Badge({ tone = 'neutral', children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}
