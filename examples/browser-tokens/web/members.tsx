/** The members of the open room, and the controls that change them. */
import type { ReactNode } from 'react';
import { post, user } from '../../common/web/api.ts';
import { ConfirmButton } from '../../common/web/confirm-button.tsx';
import { Prompt } from '../../common/web/prompt.tsx';
import type { RosterEntry } from '../shared.ts';
import { Avatar } from './avatar.tsx';

interface Props {
  readonly room: string;
  readonly roster: ReadonlyMap<string, RosterEntry>;
  /** The IDs of the users who have the room open. */
  readonly online: string[];
}

export function Members({ room, roster, online }: Props): ReactNode {
  const members = [...roster].filter(([, { isMember }]) => isMember);
  members.sort(([, a], [, b]) => a.name.localeCompare(b.name));

  function removeButton(id: string, name: string): ReactNode {
    const remove = () => post('/remove', { room, user: id });
    if (id !== user.id)
      return <ConfirmButton label="Remove" question={`Remove ${name} from this room?`} onConfirm={remove} />;
    if (members.length > 1)
      return (
        <ConfirmButton
          label="Leave"
          question="Leave this room? To return, you need an invitation."
          onConfirm={remove}
        />
      );
    const question = 'Delete this room and all its messages? This cannot be undone.';
    return <ConfirmButton label="Delete room" question={question} onConfirm={() => post('/delete-room', { room })} />;
  }
  return (
    <aside>
      <h3>Members</h3>
      <ul>
        {members.map(([id, { name }]) => (
          <li key={id}>
            <Avatar name={name} />
            <span>
              {name} {online.includes(id) && <small className="online">online</small>}
            </span>
            {removeButton(id, name)}
          </li>
        ))}
      </ul>
      <Prompt label="User to invite" button="Invite" onSubmit={(guest) => post('/invite', { room, user: guest })} />
    </aside>
  );
}
