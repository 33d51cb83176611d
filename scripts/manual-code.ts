/** Renders the manual's code blocks as HTML. Whatever the language, the code stays text. */
import highlighter from 'highlight.js';

export function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** Code wraps at the edge of the page. Plain text may be a diagram, so it scrolls instead, and takes the focus for the keyboard. */
export function codeBlock(code: string, language = 'text'): string {
  const isPlain = language === 'text' || highlighter.getLanguage(language) === undefined;
  if (isPlain) return `<pre tabindex="0"><code>${escapeHtml(code)}</code></pre>\n`;
  const html =
    language === 'console'
      ? code
          .split(/(?<=\n)/)
          .map(transcriptLine)
          .join('')
      : highlight(code, language);
  return `<pre class="highlighted"><code>${html}</code></pre>\n`;
}

/** Prompts and output cannot be selected, so a reader who copies a transcript gets only its commands. */
function transcriptLine(line: string): string {
  if (!line.startsWith('$ ')) return `<samp>${escapeHtml(line)}</samp>`;
  return `<samp>$ </samp>${highlight(line.slice('$ '.length), 'sh')}`;
}

function highlight(code: string, language: string): string {
  const html = highlighter.highlight(code, { language }).value;
  // The library ends a flag at its first dot, but those of the servers' settings continue.
  return html.replace(/(?<=<span class="hljs-attr">--[\w-]+)<\/span>((?:\.[\w-]+)+)/g, '$1</span>');
}
