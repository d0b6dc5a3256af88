import { asUnknown } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { commandOnMachine, commandToType, lines } from '../../text/advice.ts';
import type { NamedNode } from '../facts/node-queries.ts';
import type { BrokenListener } from '../facts/tls-listeners.ts';
import type { HealthFinding } from '../finding.ts';

/** Reports TLS listeners that break the handshake. With `asksNode`, the node tool says whether the key is the cause. */
export async function judgeBrokenListeners(
  member: NamedNode,
  broken: readonly BrokenListener[],
  asksNode: boolean,
): Promise<readonly HealthFinding[]> {
  const { name: node } = member;
  // The listeners of all protocols but HTTPS and the distribution share one key.
  const keys = new Map<number, Promise<Key | undefined>>();
  const keyOf = (listener: BrokenListener) => {
    const id = listener.isHttps || listener.isDistribution ? listener.port : 0;
    if (asksNode && !keys.has(id)) keys.set(id, askAboutKey(member, listener).catch(asUnknown));
    return keys.get(id);
  };
  return Promise.all(
    broken.map(async (listener): Promise<HealthFinding> => {
      const { label, reason, mayServeOthers } = listener;
      const key = await keyOf(listener);
      const isAtFault = key !== undefined && key.verdict !== 'fits';
      const [cause, remedy] = key === undefined ? [undefined, unknownKey(node, asksNode)] : keyTexts(node, key);
      return {
        check: 'certificates',
        level: mayServeOthers && !isAtFault ? 'warning' : 'critical',
        node,
        problem: `port ${label} accepts connections, but its TLS handshake fails (${reason})${cause ? `: ${cause}` : ''}`,
        advice: lines(
          remedy,
          `After a change of these files, make the listeners load them: ${commandToType('eval', ['ssl:clear_pem_cache().'], { node })}`,
          !isAtFault && `To find another cause: ${commandToType('log_tail', [], { node })}`,
        ),
      };
    }),
  );
}

const verdicts = ['fits', 'foreign', 'unreadable', 'missing', 'empty', 'locked'] as const;

interface Key {
  readonly verdict: (typeof verdicts)[number];
  /** The key's file, or the certificate's if that one is at fault. */
  readonly file: string;
}

const question = script('checks/nodes/scripts/tls-key.erl').replace(/\n\s*/g, ' ').trim();

/** The broker reads the files itself, so the answer holds for its user, and the key stays on the machine. */
async function askAboutKey(
  { node }: NamedNode,
  { port, isHttps, isDistribution = false }: BrokenListener,
): Promise<Key | undefined> {
  const code = `Port = ${port}, IsHttps = ${isHttps}, IsDistribution = ${isDistribution}, ${question}`;
  const { stdout } = await node.tool('rabbitmqctl', ['eval', code], { quiet: true, deadline: 30_000 });
  const [, word, file = ''] = /^key (\w+) (.*)$/m.exec(stdout) ?? [];
  const verdict = verdicts.find((one) => one === word);
  return verdict && { verdict, file };
}

const keyTexts = (node: string, { verdict, file }: Key): readonly [cause: string, remedy: string] =>
  (
    ({
      fits: [
        `its key ${file} is readable and fits the certificate`,
        'Check its ciphers and TLS versions, and whether the node is overloaded.',
      ],
      foreign: [
        `the key ${file} does not fit the certificate`,
        'Install the key that belongs to the first certificate of its certfile.',
      ],
      unreadable: [
        `the broker's user cannot read ${file}`,
        `Let that user read the file and enter its directories. See their owners ${commandOnMachine(node, ['namei', '-l', file])}`,
      ],
      missing: [`${file} does not exist`, 'Put the file back.'],
      empty: [`${file} lacks the key or the certificate`, 'Install both in PEM format.'],
      locked: [
        `the configured password does not open the key ${file}`,
        'Install a key that has this password, or none.',
      ],
    }) as const
  )[verdict];

const unknownKey = (node: string, wasAsked: boolean): string =>
  `Check that the broker's user can read the key, and that it fits the certificate. ${wasAsked ? 'The node tool could not check that.' : `To check both over SSH: ${commandToType('doctor', [node])}`}`;
