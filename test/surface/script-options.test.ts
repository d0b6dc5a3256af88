import { describe, expect, it } from 'vitest';
import { table } from './snapshot.ts';

const commands = await Promise.all(table.names.map(async (name) => ({ name, command: await table.load(name) })));
type Entry = (typeof commands)[number];

const byVerb =
  (names: RegExp, summaries: RegExp) =>
  ({ name, command }: Entry) =>
    names.test(name) || summaries.test(command.summary);

/** For each option: the commands that need it, and the exceptions by their reason. */
const rules: readonly (readonly [string, (entry: Entry) => boolean, Readonly<Record<string, RegExp>>])[] = [
  [
    'if-exists',
    byVerb(/^(delete|clear|remove|forget|purge|close|decommission)[_-]/, /^(Deletes|Removes|Revokes|Clears) /),
    {
      'acts on all that match, and succeeds if none does':
        /^(close_all_(user_)?connections|(streams )?shrink|remove_classic_queue_mirroring_from_policies)$/,
      'names no object that could be absent': /^clear_auth_backend_cache$/,
      'changes a setting, so a second call succeeds': /^disable_vhost_deletion_protection$/,
      'its plan counts a node that has left as done': /^remove-node$/,
      'removes bookkeeping of the MQTT plugin, not an object that users make': /^decommission_mqtt_node$/,
    },
  ],
  [
    'if-not-exists',
    byVerb(/^(add|declare|create|set|import|join)[_-]/, /^(Adds|Creates|Declares) /),
    {
      'creates or replaces, so a second call succeeds':
        /^(set_\w+|add_(signing|uaa)_key|import_definitions|install-links)$/,
      'skips the queues that have the replica': /^((streams )?grow|grow_to_count)$/,
      'succeeds for a node that is a member already': /^(add-node|create-cluster|join_cluster)$/,
    },
  ],
  [
    'all-vhosts',
    ({ name, command }) => /^(list_|update_policy$)/.test(name) && 'vhost' in command.flags,
    {
      'covers all virtual hosts without -p': /^list_(channels|(\w+_)?connections)$/,
      'describes one named queue, exchange or stream':
        /^list_(policies_that_match|stream_group_consumers|stream_tracking)$/,
    },
  ],
];

describe.each(rules)('--%s', (option, needsIt, exceptions) => {
  const concerned = commands.filter(needsIt);
  const names = (entries: readonly Entry[]) => entries.map(({ name }) => name);
  const having = commands.filter(({ command }) => option in command.flags);

  it('is on every command of its kind, apart from the exceptions', () => {
    const isExcepted = ({ name }: Entry) => Object.values(exceptions).some((pattern) => pattern.test(name));
    expect(names(having)).toEqual(names(concerned.filter((entry) => !isExcepted(entry))));
  });

  it.each(Object.entries(exceptions))('has a command for the exception: %s', (_, pattern) => {
    expect(names(concerned)).toContainEqual(expect.stringMatching(pattern));
  });

  it('is never passed to a node tool', () => {
    expect(names(having.filter(({ command }) => !command.flags[option]?.rabbitctlOnly))).toEqual([]);
  });
});
