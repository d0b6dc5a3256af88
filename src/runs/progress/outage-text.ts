import { queueName } from '../../checks/finding.ts';
import { clockTime, duration, localTime } from '../../format/time-text.ts';
import { shownName, visible } from '../../format/visible.ts';
import { lines } from '../../text/advice.ts';
import { andMore, joinFirst } from '../../text/first-few.ts';
import type { ApplicationRecord, Outage } from '../records/outages.ts';

/** One line for each flow and each refused client. A time has its date unless it is of the day of `now`, which is in ms. */
export function outageLines(outages: readonly Outage[], now: number, limit = 15): readonly string[] {
  const all = distinct(outages);
  const shown = all.slice(0, limit).map((outage) => visible(`${titleOf(outage)} ${stateOf(outage, now)}`));
  return [...shown, ...andMore(all.length - limit, '', '; -o json has all')];
}

/** The paragraph of `status` and `history`. */
export function recordLines(
  record: ApplicationRecord | undefined,
  limit = Number.POSITIVE_INFINITY,
): readonly string[] {
  if (record === undefined) return [];
  const { outages, measured, unknown } = record;
  return [
    `Applications during the run${measured === undefined ? '' : `, last measured at ${localTime(measured)}`}:`,
    ...outageLines(outages, measured === undefined ? 0 : Date.parse(measured), limit).map((line) => `  - ${line}`),
    ...(unknown === undefined ? [] : [`  - not checked: ${visible(unknown)}`]),
  ];
}

export const remainsHeading = 'What remains to do:';

/** Puts the applications that are not back first among the tasks in a run's last `hint`. Undefined if there are none. */
export function withDeadApplications(hint = '', outages: readonly Outage[], now: number): string | undefined {
  const dead = distinct(outages).filter(({ back }) => back === false);
  if (dead.length === 0) return undefined;
  const tasks = dead.slice(0, 5).map((outage) => {
    const since = outage.since === undefined ? '' : ` since ${timeText(outage.since, now)}`;
    return outage.kind === 'refused'
      ? `Mend the application of ${titleOf(outage)}. It has been refused${since}.`
      : `Check or restart the application that was ${titleOf(outage)}. It has been silent${since}.`;
  });
  const list = lines(
    remainsHeading,
    ...tasks.map((task) => `  - ${visible(task)}`),
    ...andMore(dead.length - 5, '    '),
  );
  return hint.startsWith(remainsHeading)
    ? list + hint.slice(remainsHeading.length)
    : [list, hint].filter(Boolean).join('\n\n');
}

/** Omits what a user publishes if the line of a queue names that user, and all but the longest of a client's refusals. */
function distinct(outages: readonly Outage[]): readonly Outage[] {
  const keyOf = ({ kind, vhost, back, ended, clients }: Outage) =>
    JSON.stringify([kind, vhost, back, ended, [...new Set(clients.map(({ user }) => user))]]);
  const named = new Set(outages.filter(isToQueue).map(keyOf));
  return outages.filter((outage) => {
    if (outage.kind === 'refused') return !named.has(keyOf(outage)) && named.add(keyOf(outage));
    return outage.direction === 'consume' || isToQueue(outage) || !named.has(keyOf(outage));
  });
}

/** `publishing to queue orders in shop`. A pause names its findings by these words, so they must not change. */
export function flowTitle(flow: Pick<Outage, 'vhost' | 'direction' | 'queue'> & { readonly user?: string }): string {
  const { vhost, direction, queue, user = '' } = flow;
  if (queue !== undefined)
    return `${direction === 'publish' ? 'publishing to' : 'consuming from'} queue ${queueName(vhost, queue)}`;
  return `${direction === 'publish' ? 'publishing' : 'consuming'} by user ${queueName(vhost, user)}`;
}

function titleOf(outage: Outage): string {
  const { kind, vhost, queue, direction } = outage;
  const [users, place] = [usersOf(outage), vhost === undefined ? '' : ` in ${vhost}`];
  if (kind === 'refused') return `${subjectOf(outage)}${place}`;
  if (queue === undefined)
    return `${direction === 'publish' ? 'publishing' : 'consuming from temporary queues'}${place} (${subjectOf(outage)})`;
  if (isToQueue(outage) ? users.length !== 1 : users.length === 0) return flowTitle(outage);
  return `${flowTitle(outage)} (${isToQueue(outage) ? 'probably ' : ''}${joinFirst(users, 3)})`;
}

function stateOf(outage: Outage, now: number): string {
  const { kind, back, seconds, earlierSeconds, ended, code, cause } = outage;
  const [last, since] = [timeText(outage.last, now), outage.since && timeText(outage.since, now)];
  const about = (time: number) => (time < 8 ? 'briefly' : `for about ${duration(Math.round(time / 5) * 5)}`);
  if (kind === 'refused') {
    const state = back
      ? `is back. It was refused ${about(seconds)}, until ${last}`
      : back === false
        ? `is not back. It has been refused ${since ? `since ${since}` : about(seconds)}`
        : `has not been seen since ${last}. It was refused ${about(seconds)}`;
    return `${state} (error ${code}: ${cause})`;
  }
  if (back === false)
    return `is not back. It has been silent since ${since ?? last}${earlierSeconds ? `, and was silent ${about(earlierSeconds)} earlier in the run` : ''}.`;
  if (back === null) return `has not been measured since ${last}. Earlier it was silent ${about(seconds)}.`;
  if (ended) return `ended by itself at ${last}. Earlier it was silent ${about(seconds)}.`;
  return `is back${since ? ` since ${since}` : ''}. It was silent ${about(seconds)} in all.`;
}

const timeText = (time: string, now: number): string =>
  new Date(time).toDateString() === new Date(now).toDateString() ? clockTime(time) : localTime(time);

const isToQueue = ({ direction, queue }: Outage): boolean => direction === 'publish' && queue !== undefined;

const subjectOf = (outage: Outage): string =>
  isToQueue(outage) && usersOf(outage).length !== 1 ? 'a publisher' : joinFirst(usersOf(outage), 3) || 'a client';

/** `user shop at 10.0.0.7 takes no messages from queue orders in shop; the last was at about 12:03:41`. */
export function lastMessageText(outage: Outage): string {
  const { vhost = '/', queue, direction, last } = outage;
  const source = queue === undefined ? `its temporary queues in ${visible(vhost)}` : `queue ${queueName(vhost, queue)}`;
  const time = `the last was at about ${clockTime(last)}`;
  if (direction === 'consume') return `${subjectOf(outage)} takes no messages from ${source}; ${time}`;
  if (!isToQueue(outage)) return `${subjectOf(outage)} publishes no messages in ${visible(vhost)}; ${time}`;
  const users = usersOf(outage);
  const guess = users.length === 0 ? '' : `, probably from ${users.length > 1 ? 'one of ' : ''}${joinFirst(users, 3)}`;
  return `${source} gets no messages; ${time}${guess}`;
}

const usersOf = ({ clients }: Outage): readonly string[] =>
  [...new Set(clients.map(({ user }) => user))].map((name) => {
    const hosts = clients.flatMap(({ user, host }) => (user === name && host ? host : []));
    const who = name === 'none' ? 'a shovel or federation link' : `user ${shownName(name)}`;
    return hosts.length === 0 ? who : `${who} at ${joinFirst(hosts, 2)}`;
  });
