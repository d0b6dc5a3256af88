import { type Paint, painter } from '../format/colours.ts';
import { counted } from '../format/prose.ts';
import { quotedName, shownName, visible } from '../format/visible.ts';
import { groupClients } from '../status/clients.ts';
import { gapLines } from './gaps.ts';
import { firstOf, orNone, screenText } from './screen.ts';
import type { UserDescription } from './user.ts';
import { rights } from './user-access.ts';

/** Formats the screen of `describe-user`. The verdicts come last, where a long list of permissions leaves them visible. */
export function userText(description: UserDescription, colour: boolean): string {
  const paint = painter(colour);
  const { user, tags, has_password, limits, permissions, topic_permissions: topics, connections, access } = description;
  const limitLines = Object.entries(limits ?? {}).map(([name, value]) => visible(`${name} = ${value}`));
  const topicLines = topics?.flatMap((one) => patternLines(`for exchange ${shownName(one.exchange ?? '')} `, one));
  return screenText(
    `User ${paint(shownName(user), 'title')}`,
    [
      ['Tags', tags && [tags.map(shownName).join(', ') || 'none']],
      ['Password', has_password === null ? null : [has_password ? 'set' : 'none']],
      ['Limits', limits && orNone(limitLines)],
      ['Permissions', permissions && orNone(permissions.flatMap((one) => patternLines('', one)))],
      ['Topics', topicLines && (topicLines.length === 0 ? ['every routing key is allowed'] : topicLines)],
      ['Connections', connections && orNone(connectionLines(connections))],
      ['Access', access ? accessLines(access, paint) : []],
      [
        'Unknown',
        gapLines(description.unknown.filter(({ subject }) => !subject.startsWith('the verdict'))).map(visible),
      ],
    ],
    paint,
  );
}

type Part<Key extends keyof UserDescription> = NonNullable<UserDescription[Key]>;

/** One line if the patterns are short, and else one for each. */
function patternLines(object: string, patterns: Readonly<Record<string, string | undefined>>): readonly string[] {
  const place = `${object}in ${shownName(patterns.vhost ?? '')}:`;
  const shown = rights.flatMap((right) =>
    patterns[right] === undefined ? [] : `${right} ${shownName(patterns[right])}`,
  );
  const line = `${place} ${shown.join('  ')}`;
  return line.length <= 66 ? [line] : [place, ...shown.map((one) => `  ${one}`)];
}

function connectionLines(connections: Part<'connections'>): readonly string[] {
  const clients = [...Map.groupBy(connections, ({ vhost }) => vhost)].flatMap(([vhost, some]) =>
    groupClients(some.map(({ name, connection_name }) => ({ name, client_properties: { connection_name } }))).map(
      ({ name, host, connections: all }) =>
        `${counted(all.length, 'connection')} to ${shownName(vhost)} ${host === '' ? 'inside the broker' : `from ${visible(host)}`}${name === '' ? '' : `, named ${quotedName(name)}`}`,
    ),
  );
  return firstOf(clients, (some) => some);
}

const uses = {
  queue: { configure: 'declare, delete', write: 'bind', read: 'consume, purge' },
  exchange: { configure: 'declare, delete', write: 'publish', read: 'bind to it' },
} as const;

function accessLines(access: Part<'access'>, paint: Paint): readonly string[] {
  const { kind, name, vhost, routing_key: key, auth_backends: backends } = access;
  const tones = { allowed: 'good', refused: 'bad', depends: 'warn', unknown: 'warn' } as const;
  const verdicts = rights.flatMap((right) => {
    const verdict = access[right].verdict ?? 'unknown';
    return [`${right} (${uses[kind][right]}): ${paint(verdict, tones[verdict])}`, `  ${access[right].reason}`];
  });
  const isReserved = name.startsWith('amq.') && !name.startsWith('amq.gen') && access.configure.verdict === 'allowed';
  const hasOthers = backends?.some((backend) => backend !== 'internal') && access.write.verdict !== null;
  return [
    `to ${kind} ${shownName(name)} in ${shownName(vhost)}${key === null ? '' : `, with routing key ${shownName(key)}`}`,
    ...verdicts,
    ...(kind === 'queue' ? ['Publishing needs write on the exchange, not on the queue.'] : []),
    ...(isReserved ? [`Even so, no client may create a new ${kind} whose name begins with "amq.".`] : []),
    ...(hasOthers
      ? [`auth_backends has ${backends?.join(', ')}. Logins that another backend authorises may differ.`]
      : []),
  ];
}
