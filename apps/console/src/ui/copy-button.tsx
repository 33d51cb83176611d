import { useEffect, useState } from 'preact/hooks';
import { IconButton } from './icon.tsx';

const outcomeShownMs = 2_000;

/** Browsers have no Clipboard API on a page from another machine without HTTPS, but the older command works there. */
async function copy(text: string): Promise<boolean> {
  if (isSecureContext)
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    );
  const supply = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', supply);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', supply);
  return isCopied;
}

/** Reports the outcome next to itself, because a toast would be behind an open dialog. */
export function CopyButton({ label, text }: { label: string; text: () => string }) {
  const [outcome, setOutcome] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setOutcome(''), outcomeShownMs);
    return () => clearTimeout(timer);
  }, [outcome]);
  const onClick = async () => setOutcome((await copy(text())) ? 'Copied' : 'Could not copy');
  return (
    <span class="copy">
      <span role="status">{outcome}</span>
      <IconButton icon={outcome === 'Copied' ? 'check' : 'copy'} label={`Copy ${label}`} onClick={onClick} />
    </span>
  );
}
