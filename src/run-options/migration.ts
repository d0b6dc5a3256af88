import { conversionOptions, droppableFeatures, parsePattern, splitQueueTypes } from './conversion.ts';
import { combined, option, type Stored } from './declare.ts';
import { anyText, nameList, onOff, parsed } from './flag-kinds.ts';

const { flags } = conversionOptions.conversion;

/** The options that `migrate-queues plan` and `run` share. A run stores them in `migration`. Each key is its flag's name. */
export const selectionOptions = {
  pattern: option('pattern', parsed('only the queues whose names match this regular expression', 'text', parsePattern)),
  policy: option('policy', anyText('only the queues that have this policy or operator policy')),
  into: option('into', anyText('move the queues to this new virtual host, instead of converting them in place')),
  'skip-federation': option(
    'skip-federation',
    onOff('with --into: move messages only with finish, which keeps their routing keys'),
  ),
  drop: option('drop', nameList('features to give up where quorum queues lack them', { choices: droppableFeatures })),
  'keep-classic': conversionOptions.keepClassic,
  /** A list has the words of the option: `TYPE` or `VHOST=TYPE`. */
  'default-queue-type': combined({
    flags: { 'default-queue-type': flags['default-queue-type'] },
    store({ 'default-queue-type': words }) {
      const { defaultQueueType, vhostQueueTypes } = splitQueueTypes(words);
      return vhostQueueTypes ? words : defaultQueueType;
    },
    json: 'texts',
  }),
  'dead-letter-strategy': option<'dead-letter-strategy', string>('dead-letter-strategy', flags['dead-letter-strategy']),
  'delivery-limit': option('delivery-limit', flags['delivery-limit']),
};

type Declared = Stored<typeof selectionOptions>;

/** The flags of a migration, or their stored form. A queue must match all that are given. */
export type Selection = { readonly [Field in keyof Declared]?: Declared[Field] | undefined } & {
  readonly vhost?: string | undefined;
  /** Only the queues that a policy mirrors, without those that would lose a feature. */
  readonly mirrored?: boolean | undefined;
  /** The confirmed plan of an upgrade has promised the default queue type quorum. */
  readonly promisesQuorum?: boolean | undefined;
};
