/** The list of conversations. The address names the open one, so you can return to it, or open it in another tab. */
import { type ReactNode, useMemo, useState } from 'react';
import { useHash } from '../../common/web/hooks.ts';
import { CurrentUser, DeleteAccount, renderAfterLogin } from '../../common/web/session.tsx';
import { useConversations } from './conversations.ts';
import { Thread } from './thread.tsx';

function Assistant(): ReactNode {
  const hash = useHash();
  const id = useMemo(() => hash || crypto.randomUUID(), [hash]);
  const [conversations] = useConversations();
  const newestFirst = [...conversations].sort(([, a], [, b]) => b.askedAtMs - a.askedAtMs);
  const conversation = conversations.get(id);
  // A narrow screen has space for either the list or the open conversation.
  const [showsList, setShowsList] = useState(false);
  function startNew(): void {
    location.hash = '';
    setShowsList(false);
  }
  return (
    <>
      <nav className={showsList ? 'unfolded' : undefined}>
        <header>
          <CurrentUser />
        </header>
        <button type="button" className="outlined" onClick={startNew}>
          New conversation
        </button>
        <h3>Conversations</h3>
        <ul>
          {newestFirst.map(([each, { title }]) => (
            <li key={each}>
              <a href={`#${each}`} aria-current={each === id} onClick={() => setShowsList(false)}>
                {title}
              </a>
            </li>
          ))}
        </ul>
        <DeleteAccount />
      </nav>
      <main>
        <header>
          <h1>{conversation?.title ?? 'Assistant'}</h1>
          <button type="button" onClick={() => setShowsList(true)}>
            Conversations
          </button>
        </header>
        <Thread key={id} id={id} conversation={conversation} isNew={hash === ''} />
      </main>
    </>
  );
}

renderAfterLogin(<Assistant />);
