import type { FeatureRange } from '../../src/versions/capabilities.ts';
import { importPlace } from './import-files.ts';
import { differsByJoinedCells, differsByJoinedLists } from './joined-lists.ts';
import { foreignFormatterRows } from './rows/shapes.ts';

/** Rows that differ on purpose, because the node tool is wrong or unsafe there. */
export interface Difference {
  /** The argv of each affected row. */
  readonly rows: readonly (readonly string[])[];
  /** Also covers rows that contain these words, but only if the tool crashes there (exit 70). */
  readonly crashesOn?: readonly string[];
  /** Also covers every row whose compared outputs differ in exactly this way. */
  readonly explains?: (tool: string, ours: string) => boolean;
  /** A recorded version in this range must differ. Any other version in it may have mended the difference. */
  readonly versions: FeatureRange;
  readonly tool: string;
  readonly ours: string;
  readonly reason: string;
  /** The exit code of rabbitctl. */
  readonly oursCode: number;
  /** The effects of the command differ too. */
  readonly effectToo?: true;
  /** Both sides print the same; only the effects differ. */
  readonly onlyEffect?: true;
}

const all: FeatureRange = {};

/** At most 20 entries. A listed row fails if it does not differ, which keeps the list current. */
export const differences: readonly Difference[] = [
  {
    rows: [['list_users', '--formatter', 'pretty_table']],
    explains: differsByJoinedCells,
    versions: all,
    tool: 'tags joined without a separator, from 4.4 on also in csv; exit 70 and a stack trace if a name has characters outside Latin-1',
    ours: '│ u many tags │ [management, policymaker] │',
    oursCode: 0,
    reason: 'a valid name must not cause a crash, and lists must be readable',
  },
  {
    rows: [['list_permissions', '-p', 'v tab\tbed', '--formatter', 'pretty_table']],
    versions: all,
    tool: 'a tab in a cell becomes blanks',
    ours: 'a tab in a cell is shown as \\t',
    oursCode: 0,
    reason: 'pretty_table is for people, so control characters are made visible',
  },
  {
    rows: [['export_definitions', '-', '--formatter', 'json']],
    // 4.3.6 crashes if an argument contains a list with text.
    crashesOn: ['export_definitions'],
    versions: all,
    tool: '{"message":"{\\"bindings\\":…"}, the document as a string in an object; 4.3.6 exits with 70 if a list contains text, even without the formatter',
    ours: 'the document',
    oursCode: 0,
    reason: 'no other tool can read the wrapped document; import_definitions cannot either',
  },
  {
    rows: [['add_vhost', 'new', '--default-queue-type', 'nonsense']],
    versions: { until: ['4.2.8', '4.3.2'] },
    tool: '3.8.9: no such option, exit 64; 3.10.8: banner, "invalid_queue_type", exit 69; 4.0.5: {:error, :invalid_queue_type, "nonsense"} on stdout, exit 0',
    ours: 'exit 65 like 4.3.6, without a request to the broker',
    oursCode: 65,
    reason: '4.0.5 reports success after a failure; 4.2.8 and 4.3.2 reject the value first, with exit 65',
  },
  {
    rows: [['add_vhost', '']],
    versions: all,
    tool: 'creates a virtual host without a name',
    ours: 'exit 65: a name must not be empty',
    oursCode: 65,
    reason: 'no client and no URL of the HTTP API can address it',
    effectToo: true,
  },
  {
    rows: [['set_policy', '', '.*', '{"max-length":10}']],
    versions: all,
    tool: 'creates a policy without a name',
    ours: 'exit 69: a name must not be empty',
    oursCode: 69,
    reason: 'no URL of the HTTP API can address it',
    effectToo: true,
  },
  {
    rows: [['list_users', '--formatter', 'nonsense'], ...foreignFormatterRows.map(({ argv }) => argv)],
    versions: all,
    tool: 'nonsense: exit 1 and a stack trace; formatters of another command: exit 70 and a stack trace, except that the plugins formatter prints a text in quotes',
    ours: 'exit 64 and a list of the valid formatters',
    oursCode: 64,
    reason: 'a mistyped option must not cause a crash',
  },
  {
    rows: [['list_queues', 'name', 'state', 'type', '--offline']],
    versions: { since: '3.10.0' },
    tool: 'the type of a classic queue that is down is rabbit_classic_queue, and its leader and members are empty',
    ours: 'classic, and the node that it is on',
    oursCode: 0,
    reason: 'a queue keeps its type while it is down; the operator needs to know which node to bring back',
  },
  {
    rows: [
      ['close_all_connections', '--limit', '-3', 'go'],
      ['check_port_listener', '-5'],
    ],
    versions: { since: '4.0.0', until: '4.1.0' },
    tool: 'exit 70 and a stack trace of the tool',
    ours: 'exit 65 and a message that names the invalid number',
    oursCode: 65,
    reason: 'a negative number must not cause a crash',
  },
  {
    rows: [['hash_password', 's3cret']],
    versions: { since: '4.0.0', until: '4.1.0' },
    tool: 'Will hash password s3cret, before the hash',
    ours: 'Will hash the provided password ..., like 4.3.7 and later',
    oursCode: 0,
    reason: 'output ends up in logs, which must not contain passwords',
  },
  {
    // The first row runs only on 4.0.5.
    rows: [
      ['import_definitions', '-'],
      ['import_definitions', `${importPlace}/packed.json.gz`],
    ],
    versions: all,
    tool: 'for -, 4.0.5 exits with 65: File - does not exist; no version can read a gzip file',
    ours: 'imports stdin and gzip files',
    oursCode: 0,
    reason: 'the output of export_definitions - can be piped back in, and backups are often compressed',
    effectToo: true,
  },
  {
    rows: ['json', 'erlang'].map((formatter) => [
      ...['list_stream_tracking', 'events é', '--writer', '--formatter', formatter],
    ]),
    versions: { since: '3.13.0' },
    tool: 'no output if the stream has no tracking data',
    ours: 'an empty list',
    oursCode: 0,
    reason: 'empty output is neither JSON nor an Erlang term, so scripts would need a special case',
  },
  {
    rows: [],
    crashesOn: ['--formatter'],
    versions: all,
    tool: 'exit 70 and a stack trace if the formatter cannot print the result: report for anything but a report, json_stream and string_per_line for a single text, encrypted_conf_value for rows, pretty_table for names outside Latin-1, csv on 4.3.6 at the first cell with a list or tuple (an empty list gives an empty cell)',
    ours: 'the result in the closest format: "[administrator]" in csv',
    oursCode: 0,
    reason: 'the command has run and may have changed something, so its result must be shown',
  },
  {
    rows: [['import_definitions', `${importPlace}/whole.bin`, '--format', 'erlang']],
    versions: { since: '4.2.0' },
    tool: 'says that the import has begun, and imports nothing: the keys of its own export are atoms, and it expects strings',
    ours: 'imports it, as earlier versions do',
    oursCode: 0,
    reason: 'the tool reports success without restoring the backup',
    onlyEffect: true,
  },
  {
    rows: [['export_definitions', '-']],
    versions: { until: '3.9.0' },
    tool: 'bindings without their arguments: {}',
    ours: 'bindings with their arguments',
    oursCode: 0,
    reason: 'a backup must keep the arguments that headers exchanges and others route by',
  },
  {
    rows: [['log_location', '-a', '--formatter', 'json']],
    explains: differsByJoinedLists,
    versions: { since: '4.1.0', until: '4.2.0' },
    tool: 'in the JSON of any command, 4.1.2 to 4.1.4 join a list of strings into one string',
    ours: 'a list. If the node tool answers, only -o json restores it',
    oursCode: 0,
    reason: 'a script cannot separate the items again',
  },
  {
    rows: [['list_deprecated_features', '--used', 'name']],
    versions: { since: '3.13.0', until: '4.0.0' },
    tool: 'always an empty list, also in 4.x, because it calls a module that does not exist',
    ours: 'the features in use',
    oursCode: 0,
    reason: 'the operator needs this list before an upgrade to 4.x',
  },
  {
    rows: [['shovel_status', '-q']],
    explains: (tool, ours) => tool === 'exit 0\n[]' && ours.includes('"termination_reason"'),
    versions: { since: '4.1.0', until: '4.2.0' },
    tool: '4.1.0 to 4.1.3 print an empty list with every formatter',
    ours: 'the shovels, if the plugin rabbitmq_shovel_management is enabled',
    oursCode: 0,
    reason: 'an empty list hides shovels that have failed',
  },
  {
    rows: [['export_definitions', '-']],
    versions: { since: '4.2.0', until: '4.3.0' },
    tool: 'includes the exchange amq.rabbitmq.log',
    ours: 'omits it, like the HTTP API of that version',
    oursCode: 0,
    reason: 'the broker declares this exchange itself',
  },
  {
    rows: [['delete_shovel', 'ended']],
    versions: { since: '3.13.0', until: '4.0.0' },
    tool: 'exit 70 and {:badmatch, false} for a shovel that has terminated; the shovel stays',
    ours: 'deletes it',
    oursCode: 0,
    reason: 'the operator must be able to remove a failed shovel',
    effectToo: true,
  },
];
