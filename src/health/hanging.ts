import { commandOnMachine, commandToType } from '../advice.js';
import { NoConnectionInTime } from '../api/errors.js';
import { TimedOut } from '../errors.js';
import type { NodeAnswers } from './ask-nodes.js';

type Silence = Pick<NodeAnswers, 'problem' | 'speaks'>;

/** True if the port accepts connections but even `whoami` times out: the broker is frozen or starved of CPU. */
export const hangs = ({ problem, speaks }: Silence): boolean =>
  !speaks && problem instanceof TimedOut && !(problem instanceof NoConnectionInTime);

/** True if the node answers `whoami` but cluster-wide requests time out: a peer is blocking them. */
export const isHeldUp = ({ problem, speaks }: Silence): boolean => speaks && problem instanceof TimedOut;

/** The pid file is named after the node, so other brokers on the machine are unaffected. `beam` guards against a reused pid. */
const killArgv = (node: string) => [
  'pkill',
  '--signal=KILL',
  '--pidfile',
  `/var/lib/rabbitmq/mnesia/${node}.pid`,
  'beam',
];

/** Advice for a hanging broker. The other nodes answer again once they consider it down. */
export const hangingAdvice = (node: string): string =>
  [
    `Look whether the machine is busy: ${commandOnMachine(node, ['top'])}`,
    `If the broker itself hangs, end it: ${commandOnMachine(node, killArgv(node))}`,
    `Then start it: ${commandToType('start-node', [node])}`,
    'The other nodes answer again at the latest when they have given it up (net_ticktime, a minute).',
  ].join('\n');
