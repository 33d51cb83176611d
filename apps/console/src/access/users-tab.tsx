import type { Inheritance, UserListing } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatTime, unknown } from '../format.ts';
import { useClient } from '../state/client.ts';
import { useResource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { type Closable, Dialog, FormDialog, useDialog } from '../ui/dialog.tsx';
import { Button, Field, type FormValues, SearchBox, useSearch } from '../ui/form.tsx';
import { IconButton } from '../ui/icon.tsx';
import { Card } from '../ui/layout.tsx';
import { Empty, Loaded } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { aclText } from './grants.tsx';
import { useLockout } from './lockout.tsx';

export function UsersTab() {
  const users = useResource('users', ({ admin }, signal) => admin.users.list({ signal }), 10_000);
  const matches = useSearch();
  const [dialog, open] = useDialog();
  const [heir, setHeir] = useState<Heir | undefined>(undefined);
  const actions = ({ name }: UserListing) => (
    <>
      <IconButton
        icon="edit"
        needs={['ALTER', 'user', name]}
        label={`Change the password of ${name}`}
        onClick={() => open((onClose) => <PasswordDialog user={name} onClose={onClose} />)}
      />
      <IconButton
        icon="trash"
        needs={['DELETE', 'user', name]}
        label={`Delete ${name}`}
        onClick={() => open((onClose) => <DeleteUserDialog user={name} onClose={onClose} />)}
      />
    </>
  );
  const columns: Column<UserListing>[] = [
    { title: 'Name', cell: ({ name }) => <a href={href(['access', 'acls'], { user: name })}>{name}</a> },
    { title: 'Mechanism', width: 12, isMinor: true, cell: ({ mechanism }) => mechanism },
    {
      title: 'Previous password',
      isMinor: true,
      cell: ({ previousPasswordExpiresAt: end }) => (end ? `Accepted until ${formatTime(end.getTime())}` : unknown),
    },
    { title: 'Actions', kind: 'actions', width: 6, cell: actions },
  ];
  return (
    <>
      <div class="row spread">
        <SearchBox label="Search users" />
        <Button
          kind="primary"
          icon="plus"
          needs={['ALTER', 'user']}
          onClick={() => open((onClose) => <PasswordDialog onHeir={setHeir} onClose={onClose} />)}
        >
          Add user
        </Button>
      </div>
      <Card>
        <Loaded resource={users}>
          {(rows) => (
            <Table
              label="Users"
              columns={columns}
              rows={rows.filter(({ name }) => matches(name))}
              keyOf={({ name }) => name}
              empty={<Empty icon="groups" title={rows.length === 0 ? 'No users yet' : 'No user matches the search'} />}
            />
          )}
        </Loaded>
      </Card>
      {dialog}
      {heir && <InheritanceDialog heir={heir} onClose={() => setHeir(undefined)} />}
    </>
  );
}

/** Changes the password of `user`, or else adds a user. */
function PasswordDialog({ user, onHeir, onClose }: Closable & { user?: string; onHeir?: (heir: Heir) => void }) {
  const { users } = useClient().admin;
  const save = async (values: FormValues) => {
    const name = user ?? values.text('name');
    if (!isSecureContext) throw new Error('Setting a password from another machine needs HTTPS.');
    if (values.text('password') !== values.text('repeated')) throw new Error('The passwords differ.');
    // The cluster has one call for both, so adding a user must not replace another's password unnoticed.
    if (user === undefined && (await users.list()).some((existing) => existing.name === name)) {
      throw new Error(`The user ${name} already exists.`);
    }
    const inherited = await users.set(name, values.text('password'));
    if (user !== undefined) return `Changed the password of ${name}.`;
    if (inherited.inheritedAcls.length + inherited.inheritedQuotas.length === 0)
      return `Added ${name}, whom no ACL names yet.`;
    onHeir?.({ name, ...inherited });
    return `Added ${name}.`;
  };
  return (
    <FormDialog
      title={user === undefined ? 'Add a user' : 'Change the password'}
      action="Save"
      onSubmit={save}
      onClose={onClose}
    >
      {user === undefined ? (
        <Field label="Name" name="name" required />
      ) : (
        <p>
          This ends every session and revokes every token of <strong>{user}</strong>.
        </p>
      )}
      <Field label="Password" name="password" type="password" autocomplete="new-password" required />
      <Field label="Repeat the password" name="repeated" type="password" autocomplete="new-password" required />
    </FormDialog>
  );
}

interface Heir extends Inheritance {
  readonly name: string;
}

/** A toast would disappear before the rules have been read. */
function InheritanceDialog({ heir: { name, inheritedAcls, inheritedQuotas }, onClose }: Closable & { heir: Heir }) {
  return (
    <Dialog title={`Added ${name}, who inherits existing rules`} onClose={onClose}>
      <p>These already named the user, and apply now. Delete any that were meant for an earlier user with this name.</p>
      <ul>
        {inheritedAcls.map((acl) => (
          <li key={JSON.stringify(acl)}>{aclText(acl)}</li>
        ))}
        {inheritedQuotas.map(({ clientId }) => (
          <li key={clientId}>a quota for {clientId === undefined ? 'all clients' : `the client ${clientId}`}</li>
        ))}
      </ul>
      <Button onClick={onClose}>Done</Button>
    </Dialog>
  );
}

function DeleteUserDialog({ user, onClose }: Closable & { user: string }) {
  const { users } = useClient().admin;
  const [lockout, guarded] = useLockout();
  const remove = async (values: FormValues) => {
    await guarded(values, (options) => users.delete(user, options));
    return `Deleted user ${user}.`;
  };
  return (
    <FormDialog title="Delete this user?" action="Delete user" isDestructive onSubmit={remove} onClose={onClose}>
      <p>
        This deletes the password of <strong>{user}</strong>, revokes their tokens and disconnects their clients. ACLs
        and quotas that name the user remain, and a new user with this name inherits them.
      </p>
      {lockout}
    </FormDialog>
  );
}
