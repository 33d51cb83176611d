/** Chooses between the login and the screens, and draws the navigation around them. */
import type { Identity } from '@fleetmq/client/web';
import type { ComponentType } from 'preact';
import { useEffect, useErrorBoundary, useRef, useState } from 'preact/hooks';
import { OverviewScreen } from './overview/overview-screen.tsx';
import type { ScreenProps } from './screens.tsx';
import { LoginScreen } from './session/login-screen.tsx';
import { endSession, logOut, session, startSession } from './session/session.ts';
import { ClientContext } from './state/client.ts';
import { isGatewayLost } from './state/connection.ts';
import { hasCode } from './state/errors.ts';
import { isDark, toggleTheme } from './state/page.ts';
import { useResource } from './state/resource.ts';
import { href, route } from './state/route.ts';
import { Icon, IconButton } from './ui/icon.tsx';
import { LateOutcomes } from './ui/late-outcomes.tsx';
import { Brand } from './ui/layout.tsx';
import { Failure, Loading, Notice, Toasts } from './ui/states.tsx';

const sections = [
  { name: 'overview', title: 'Overview' },
  { name: 'topics', title: 'Topics' },
  { name: 'groups', title: 'Groups' },
  { name: 'queues', title: 'Queues' },
  { name: 'transactions', title: 'Transactions' },
  { name: 'access', title: 'Access' },
] as const;

export function App() {
  const state = session.use();
  useEffect(startSession, []);
  if (state.step === 'login') return <LoginScreen {...state} />;
  if (state.step === 'ready') {
    return (
      <ClientContext.Provider value={state.client}>
        <Shell identity={state.identity} />
      </ClientContext.Provider>
    );
  }
  return (
    <main class="gate">
      <h1>
        <Brand />
      </h1>
      {state.error === undefined ? <Loading /> : <Failure error={state.error} />}
    </main>
  );
}

function Shell({ identity }: { identity: Identity }) {
  const [section = 'overview', name] = route.use().path;
  const screen = `${section}/${name}`;
  const main = useRef<HTMLElement>(null);
  // Keyboard and screen reader users continue at the new screen, as they would after a page load.
  useEffect(() => {
    if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [screen]);
  return (
    <div class="shell">
      <header class="sidebar">
        <Brand />
        <nav aria-label="Sections">
          {sections.map(({ name, title }) => (
            <a key={name} href={href([name])} aria-current={name === section ? 'page' : undefined}>
              <Icon name={name} />
              {title}
            </a>
          ))}
        </nav>
        <a class="manual" href="docs/" target="_blank" rel="noopener">
          <Icon name="manual" />
          Manual
        </a>
        <Account identity={identity} />
      </header>
      <main ref={main} tabIndex={-1}>
        <ConnectionNotice />
        <LateOutcomes />
        <Screen key={screen} section={section} name={name} identity={identity} />
      </main>
      <Toasts />
    </div>
  );
}

function Screen(props: ScreenProps) {
  const [error] = useErrorBoundary();
  if (error !== undefined) return <Failure error={error} />;
  return props.section === 'overview' ? <OverviewScreen /> : <LazyScreen {...props} />;
}

let LoadedScreen: ComponentType<ScreenProps> | undefined;

function LazyScreen(props: ScreenProps) {
  const [hasSettled, setSettled] = useState(LoadedScreen !== undefined);
  useEffect(() => {
    const loading = import('./screens.tsx').then(({ OtherScreen }) => (LoadedScreen = OtherScreen));
    void Promise.allSettled([loading]).then(() => setSettled(true));
  }, []);
  if (LoadedScreen !== undefined) return <LoadedScreen {...props} />;
  if (!hasSettled) return <Loading />;
  return (
    <Notice tone="warning">The gateway was down or has been upgraded. Reload the page to open this screen.</Notice>
  );
}

function Account({ identity: { principal, method } }: { identity: Identity }) {
  const dark = isDark.use();
  const name = method === 'none' ? 'Open cluster' : principal.replace(/^User:(oidc:[^#]*#)?/, '');
  return (
    <div class="account">
      <span class="clip" title={principal}>
        {name}
      </span>
      <IconButton
        icon={dark ? 'sun' : 'moon'}
        label={`Use the ${dark ? 'light' : 'dark'} theme`}
        onClick={toggleTheme}
      />
      {(method === 'password' || method === 'oidc') && (
        <IconButton icon="logout" label="Log out" onClick={() => void logOut()} />
      )}
    </div>
  );
}

/** Notices a lost gateway and an expired login, whichever screen is open. */
function ConnectionNotice() {
  const { error } = useResource('identity', (client, signal) => client.whoAmI({ signal, timeoutMs: 2_500 }));
  const hasEnded = hasCode(error, 'UNAUTHENTICATED');
  useEffect(() => {
    if (hasEnded) void endSession('Your session has ended. Log in again to continue where you were.');
  }, [hasEnded]);
  const isLost = error !== undefined && !hasEnded;
  useEffect(() => {
    isGatewayLost.value = isLost;
  }, [isLost]);
  if (!isLost) return null;
  return <Notice tone="warning">The gateway is not responding, so this page may be out of date. Reconnecting…</Notice>;
}
