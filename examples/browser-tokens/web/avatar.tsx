import type { ReactNode } from 'react';

/** A user's initial, on a color that depends only on the name. */
export function Avatar({ name = '' }: { readonly name: string | undefined }): ReactNode {
  const hue = [...name].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 360, 0);
  return <i className="avatar" aria-hidden data-initial={name[0]} style={{ background: `hsl(${hue} 50% 42%)` }} />;
}
