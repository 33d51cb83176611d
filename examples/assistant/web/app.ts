/** The assistant's page. It shows a conversation's finished turns from a view, and the open question from its job's stream. */
import { codec, connect } from '@fleetmq/client/page';
import { type Question, questionsQueue, type Turn, turnsTopic } from '../shared.ts';

/** Set by serve.ts. */
declare const GATEWAY_URL: string;

interface OpenTurn extends Question {
  answer: string;
  state: 'writing' | 'restarted' | 'answered' | 'failed';
}

const list = document.querySelector('ol')!;
const form = document.querySelector('form')!;
const input = document.querySelector('input')!;
const status = document.querySelector('output')!;
const template = document.querySelector('template')!;

// The address names the conversation, so you can return to it, or open it in another tab.
const conversation = location.search.slice(1) || crypto.randomUUID();
history.replaceState(null, '', `?${conversation}`);

const page = await connect({ url: GATEWAY_URL, ping: false });
const questions = page.queue(questionsQueue, { value: codec.json<Question>() });
const turns = page.view({ topic: turnsTopic, onlyKeys: [conversation], value: codec.json<Turn>() });
let open: OpenTurn | undefined;

async function ask({ id, question }: Question): Promise<void> {
  const turn: OpenTurn = { id, question, answer: '', state: 'writing' };
  open = turn;
  // A reloaded page asks again. The queue drops that duplicate by its ID, and the stream starts from the first chunk.
  sessionStorage.setItem(conversation, JSON.stringify({ id, question }));
  render();
  try {
    await questions.add({ id, question }, { key: conversation, jobId: id });
    for await (const event of questions.stream(id)) {
      if (event.type === 'chunk') turn.answer += event.chunk;
      if (event.type === 'restart') Object.assign(turn, { answer: '', state: 'restarted' });
      render();
    }
    turn.state = 'answered';
    sessionStorage.removeItem(conversation);
  } catch (error) {
    Object.assign(turn, { answer: `There is no answer. ${(error as Error).message}`, state: 'failed' });
  }
  render();
}

function askNew(question: string): void {
  void ask({ id: crypto.randomUUID(), question });
}

function render(): void {
  const { records, error } = turns.snapshot();
  const shown: (Turn | OpenTurn)[] = records.map(({ value }) => value);
  if (open && !shown.some(({ id }) => id === open?.id)) shown.push(open);
  while (list.children.length > shown.length) list.lastElementChild!.remove();
  for (const [index, turn] of shown.entries()) {
    const item =
      list.children[index] ?? list.appendChild(template.content.firstElementChild!.cloneNode(true) as Element);
    item.className = 'state' in turn ? turn.state : 'answered';
    setText(item.querySelector('.question')!, turn.question);
    setText(item.querySelector('.answer')!, turn.answer);
  }
  form.querySelector('button')!.disabled = open?.state === 'writing' || open?.state === 'restarted';
  status.className = error ? 'error' : page.connectionState;
  setText(status, error?.message ?? page.connectionState);
}

/** Neither a question nor an answer is ever parsed as HTML. Unchanged text is left alone, so that it stays selected. */
function setText(element: Element, text: string): void {
  if (element.textContent !== text) element.textContent = text;
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  askNew(input.value);
  input.value = '';
});
document.addEventListener('click', ({ target }) => {
  if (!(target instanceof HTMLButtonElement)) return;
  if (target.name === 'suggestion') askNew(target.textContent);
  if (target.name === 'retry') askNew(open!.question);
});
page.on('connection', render);
turns.subscribe(render);

const unfinished = sessionStorage.getItem(conversation);
if (unfinished !== null) void ask(JSON.parse(unfinished));
