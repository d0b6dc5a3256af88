import { integer, type JsonText, json, option, text, vhost, withDefault } from './input.js';

/** Arguments of set_policy and set_operator_policy. */
export const policyArguments = {
  name: text('name of the policy'),
  pattern: text('regular expression that matches queue and exchange names'),
  definition: json('policy definition, as JSON'),
};

export const policyOptions = {
  vhost,
  priority: integer('policy priority; the highest wins', 0),
  'apply-to': withDefault(
    option('queues, exchanges or all; newer versions also classic_queues, quorum_queues, streams'),
    'all',
  ),
};

interface PolicyCommandInput {
  readonly args: { readonly name: string; readonly pattern: string; readonly definition: JsonText };
  readonly flags: { readonly vhost: string; readonly priority: number; readonly 'apply-to': string | undefined };
}

/** The common ending of both banners. */
export const policyBanner = ({ args, flags }: PolicyCommandInput): string =>
  `"${args.name}" for pattern "${args.pattern}" to "${args.definition.text}" with priority "${flags.priority}" for vhost "${flags.vhost}" ...`;
