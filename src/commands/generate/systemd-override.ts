import { BaseCommand } from '../../cli/base-command.js';
import { flag, oneOf, parsedOption, parsePositiveInteger, rabbitctlOnly, withDefault } from '../../cli/flags/input.js';
import { UsageError } from '../../errors.js';
import type { Result } from '../../format/result.js';

const numberOption = <T extends number | undefined>(description: string, defaultValue: T) =>
  rabbitctlOnly(withDefault(parsedOption(description, parsePositiveInteger), defaultValue));

export default class GenerateSystemdOverride extends BaseCommand<typeof GenerateSystemdOverride> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Prints a systemd drop-in with limits for rabbitmq-server.service, based on current usage';
  static override flags = {
    'file-descriptors': numberOption(
      'LimitNOFILE; default twice what the busiest node has open, at least 65536',
      undefined,
    ),
    'memory-max': rabbitctlOnly(
      parsedOption(
        'MemoryMax: 12G, 90%; default none. The kernel kills a broker that exceeds it',
        (word: string, name: string): string | undefined => {
          if (/^([1-9]\d*[KMGT]?|[1-9]\d?%|infinity)$/.test(word)) return word;
          throw new UsageError(`--${name} takes an amount of memory such as 12G, 90% or infinity, not "${word}"`);
        },
      ),
    ),
    tasks: numberOption('TasksMax; default set by systemd', undefined),
    'start-seconds': numberOption('TimeoutStartSec; default 3600, because a node may wait for its peers', 3600),
    'stop-seconds': numberOption('TimeoutStopSec; default 600, because a node first writes its data to disk', 600),
    restart: rabbitctlOnly(oneOf('Restart', ['on-failure', 'always', 'no'], 'on-failure')),
    'core-dumps': rabbitctlOnly(flag('LimitCORE=infinity')),
  };
  static override examples = [
    'rabbitctl -C prod generate systemd-override',
    'rabbitctl -C prod generate systemd-override --file-descriptors 262144 --memory-max 12G',
  ];

  async run(): Promise<Result> {
    return (await import('../../generate/systemd-override.js')).runOverride(this.context);
  }
}
