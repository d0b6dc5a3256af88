import { commandToType, lines } from '../../text/advice.ts';
import { manyChannels, ownerOf, withManyChannels } from '../facts/connections.ts';
import { statisticsOff } from '../facts/missing-data.ts';
import { askEach } from '../facts/node-queries.ts';
import { answering, type Snapshot } from '../facts/snapshot.ts';
import {
  formatNumber,
  joinTexts,
  levelOf,
  notChecked,
  noteOrFinding,
  type Outcome,
  outcome,
  subjectsNamed,
} from '../finding.ts';

const check = 'channel-limit';
/** Per cent of the limit from which a connection gets a note. */
const nearlyAll = 90;
/** A note is not worth a longer list. */
const mostListed = 5000;

/** Finds connections that have all or nearly all the channels that they may open (`channel_max`). */
export async function checkChannelLimits(snapshot: Snapshot): Promise<Outcome> {
  const { nodes, limits } = snapshot;
  const [member] = answering(nodes);
  if (member === undefined) return outcome([]);
  const { disable_stats: isOff, object_totals: totals = {} } = member.overview;
  if (isOff) return notChecked([check], statisticsOff);
  if (totals.channels === 0) return outcome([]);
  if ((totals.connections ?? 0) > mostListed && !Number.isFinite(limits[check].warning))
    return notChecked([check], `more than ${formatNumber(mostListed)} connections are listed only with --${check}`);
  const { found, unchecked } = await askEach([member], () => withManyChannels(snapshot, member));
  if (unchecked[0] !== undefined) return notChecked([check], unchecked[0].error.message);
  const full = found
    .map((connection) => ({ connection, open: Number(connection.channels), limit: Number(connection.channel_max) }))
    // 0 is no limit, and a client that asks for a few channels means to use them all.
    .filter(({ open, limit }) => limit > 0 && open >= manyChannels)
    .map((one) => ({ ...one, share: (100 * one.open) / one.limit }))
    .filter(({ share }) => share >= nearlyAll || levelOf(check, share, limits) !== 'ok')
    .toSorted((a, b) => b.share - a.share);
  const [worst] = full;
  if (worst === undefined) return outcome([]);
  const shown = joinTexts(
    full,
    ({ connection, open, limit }) => `${ownerOf(connection)} (${formatNumber(open)} of ${formatNumber(limit)})`,
  );
  return noteOrFinding(limits, {
    check,
    value: worst.share,
    objects: subjectsNamed('client', [...new Set(full.map(({ connection }) => ownerOf(connection)))]),
    problem: `connections are at or near their limit of channels: ${shown}`,
    advice: lines(
      'At the limit, a client can open no further channel. It should reuse its channels, or close each after use.',
      `A restart of the client frees its channels. List the channels of all clients: ${commandToType('list_connections', [], { 'group-clients': true, sort: '-channels' })}`,
    ),
  });
}
