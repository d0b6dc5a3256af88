import { commandOnMachine, commandToType } from '../advice.js';
import { NoConnectionInTime } from '../api/errors.js';
import { TimedOut } from '../errors.js';
import type { NodeAnswers } from './ask-nodes.js';

type Silence = Pick<NodeAnswers, 'problem' | 'speaks'>;

/** Its port takes connections, and not even who we are comes back: a broker that is frozen, or out of processor time. */
export const hangs = ({ problem, speaks }: Silence): boolean =>
  !speaks && problem instanceof TimedOut && !(problem instanceof NoConnectionInTime);

/** It says who we are and nothing of its cluster, for which it asks its peers: one of them holds it up. */
export const isHeldUp = ({ problem, speaks }: Silence): boolean => speaks && problem instanceof TimedOut;

/** The pid file bears the node's name, so this spares the machine's other brokers. `beam` guards against a reused pid. */
const killArgv = (node: string) => [
  'pkill',
  '--signal=KILL',
  '--pidfile',
  `/var/lib/rabbitmq/mnesia/${node}.pid`,
  'beam',
];

/** What to do with a broker that hangs. The others answer again when they have given it up. */
export const hangingAdvice = (node: string): string =>
  [
    `Look whether the machine is busy: ${commandOnMachine(node, ['top'])}`,
    `If the broker itself hangs, end it: ${commandOnMachine(node, killArgv(node))}`,
    `Then start it: ${commandToType('start-node', [node])}`,
    'The other nodes answer again at the latest when they have given it up (net_ticktime, a minute).',
  ].join('\n');
