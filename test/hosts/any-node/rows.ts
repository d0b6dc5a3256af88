/** A command line, and what its output must match. `V` stands for the virtual host. */
export type Row = readonly [line: string, ...patterns: string[]];

const ok = 'exit 0$';

/** Each type has a queue of its name with 7 messages. Except for the stream, it has room for 3 more. */
export function reads(types: readonly string[], leader: string, follower: string): readonly Row[] {
  const consumable = types.filter((type) => type !== 'stream');
  const counted = (some: readonly string[]) => some.map((type) => `\n${type}\t\\w+\t7\n`);
  const both = `(${leader}, ?${follower}|${follower}, ?${leader})`;
  return [
    ['list_queues -p V name state messages --api-only', ...types.map((type) => `\n${type}\trunning\t7\n`)],
    ['list_queues -p V name consumers messages_ready --api-only', ...counted(types)],
    ['list_queues -p V name leader online', ...['quorum', 'stream'].map((type) => `\n${type}\t${leader}\t.${both}`)],
    ['list_consumers -p V queue_name ack_required', '\nconsumed\t'],
    ['list_unresponsive_queues -s', `^${ok}`],
    ['list_policies_that_match -p V quorum', 'limit', ok],
    ['quorum_status -p V quorum', `${leader}\\W+leader`, `${follower}\\W+follower`],
    ['stream_status -p V stream', `writer\\W+${leader}`, `replica\\W+${follower}`],
    ['peek -p V quorum 1', 'm0', ok],
    ['health --api-only --queue-length 6,100 -o json', ...consumable.map((type) => `queue-length[^}]*"${type} in V"`)],
    ['health --api-only -p V --queues consumed --min-consumers 2', 'consumed.* has 1'],
    ['watch --for 1s --interval 1', ...types.map((type) => `"vhost":"V","name":"${type}"[^}]*"messages":7`)],
    ['delete_queue -p V --pattern ^[a-z]+$ --dry-run', ...counted(types)],
    ['purge_queue -p V --pattern ^[a-z]+$ --dry-run', ...counted(consumable)],
    ['delete_vhost --pattern ^V$ --dry-run', `\nV\t\\d+\t${7 * types.length + 5 * consumable.length + 4}\n`],
    [
      'set_policy -p V short . {"max-length":2} --priority 9 --dry-run',
      ...consumable.map((type) => `"${type}" in virtual host "V": max-length would delete 5 of 7`),
      'exit 69',
    ],
    ['delete-sharded-queue plan -p V split', 'holds 4 messages', 'exit 69'],
    ['migrate-queues plan -p V --pattern ^classic$ --api-only', '7 messages'],
    ['change-queue plan -p V quorum --set x-max-length=20 --api-only', '7 messages'],
    ...types.flatMap((type): Row[] => [
      [`dump-messages -p V ${type} --yes`, '^(\\{.*\n){7}(?!\\{)', ok],
      [`delete_queue -p V ${type} --if-empty`, 'not empty|do not support|it has 7 messages', 'exit 6[49]'],
    ]),
    ...consumable.flatMap((type): Row[] => [
      [`get_messages -p V ${type} -o json`, '"message_count": ?6'],
      [`move-messages plan -p V classic.dead --to ${type}`, 'has room for 3 of 5 messages'],
    ]),
    ...(types.includes('mirrored') ? [['sync_queue -p V mirrored', ok] as const] : []),
  ];
}

/** `TYPE.dead` has 5 messages that failed in `TYPE`. */
export const moves = (type: string): readonly Row[] => [
  [`move-messages -p V ${type}.dead --to ${type} --limit 1 --yes`, '5 before, 4 now', '7 before, 8 now', ok],
  [
    `move-messages -p V ${type}.dead --to-origin --limit 1 --allow-message-loss --yes`,
    '4 before, 3 now',
    '8 before, 9 now',
    ok,
  ],
];
