import wrapAnsi from 'wrap-ansi';
import { queueName } from '../checks/finding.js';
import { displayWidth } from '../format/display-width.js';
import { visible } from '../format/visible.js';
import { type Detail, recordedDetails } from './details.js';
import { type Line, segment, type Tone } from './layout.js';
import { ageNote } from './main-list.js';
import { queueKey, type ScreenState, type Subject } from './screen-state.js';

/** Renders the help or the details, folded to the width. Returns undefined while the screen shows the lists. */
export function pageLines(state: ScreenState, width: number): readonly Line[] | undefined {
  const { help, opened } = state.view;
  if (help) return [...labelled(keyHelp, width), [], ...helpNotes.flatMap((note) => textLines(note, width, 'faint'))];
  return opened && detailLines(state, opened, width);
}

function detailLines(state: ScreenState, subject: Subject, width: number): readonly Line[] {
  const { detailed, record, replay } = state;
  const isQueue = subject.kind === 'queue';
  const name = isQueue ? queueName(subject.vhost, subject.name) : subject.name;
  const recorded = record?.queues?.longest.find((queue) => isQueue && queueKey(queue) === queueKey(subject));
  const replayNote = recorded ? 'a recording has only these details' : 'not among the recorded queues at this time';
  const note = replay !== undefined ? replayNote : detailed === undefined ? 'loading …' : detailed.problem;
  return [
    ...textLines(`${subject.kind} ${name}${detailed ? ageNote(detailed.time, state) : ''}`, width, 'chosen'),
    ...(note === undefined ? [] : textLines(note, width, detailed ? 'warn' : 'faint')),
    ...labelled(detailed?.details ?? (recorded ? recordedDetails(recorded) : []), width),
  ];
}

/** Renders two columns, or each text below its label on a narrow screen. */
function labelled(details: readonly Detail[], width: number): readonly Line[] {
  const margin = Math.max(0, ...details.map(([label]) => label.length)) + 2;
  return details.flatMap(([label, text]) => {
    if (!text) return [];
    if (width - margin < 20)
      return [
        ...textLines(label, width, 'title'),
        ...textLines(text, width - 2).map((line) => [segment('  '), ...line]),
      ];
    return textLines(text, width - margin).map((line, at) => [
      segment((at === 0 ? label : '').padEnd(margin), 'title'),
      ...line,
    ]);
  });
}

/** Clients choose some of these texts, so their length is limited. */
function textLines(text: string, width: number, tone?: Tone): readonly Line[] {
  const shown = visible(text.length > 2000 ? `${text.slice(0, 2000)}…` : text);
  const lines =
    displayWidth(shown) <= width ? [shown] : wrapAnsi(shown, Math.max(2, width), { hard: true }).split('\n');
  return lines.map((line) => [segment(line, tone)]);
}

const keyHelp: readonly Detail[] = [
  ['q, Ctrl-C', 'quit'],
  ['tab', 'select the next list: queues, nodes, events'],
  ['↑ ↓, PgUp PgDn, Home End', 'move in the selected list, or scroll this page'],
  ['c', 'switch between queues, connections and channels'],
  ['/', 'filter them by text; Enter searches the cluster'],
  ['Enter', 'show the details of the selected row'],
  ['Esc', 'close the details, or clear the filter'],
  ['← →, s', 'sort queues by total, ready or unacknowledged messages'],
  ['space', 'pause or resume the display'],
  ['Ctrl-L', 'redraw the screen'],
  ['?', 'show or hide this help'],
];

const helpNotes: readonly string[] = [
  'Rates come from the server: the mean of its latest samples, about 5 s.',
  'http: response time of the node for a small request; none: no response.',
  'A node is silent if its peers report it as running but it does not answer.',
];
