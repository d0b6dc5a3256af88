import { BaseCommand } from '../cli/base-command.js';
import { option, rabbitctlOnly } from '../cli/flags/input.js';
import { settingsReport } from '../config/settings-report.js';
import { type Result, value } from '../format/result.js';

export default class Settings extends BaseCommand<typeof Settings> {
  static override readonly section = 'help';
  static override summary = 'Shows each setting and where it came from; --import converts a rabbitmqadmin.conf';
  static override readonly formatter = 'table';
  static override returnsRows = true;
  static override flags = {
    import: rabbitctlOnly(option('rabbitmqadmin.conf (v1 or v2) to print as a rabbitctl config file')),
  };
  static override examples = ['rabbitctl -C prod settings', 'rabbitctl settings --import ~/.rabbitmqadmin.conf'];

  async run(): Promise<Result> {
    if (this.flags.import !== undefined) {
      const { importRabbitmqadminConf } = await import('../config/rabbitmqadmin/convert.js');
      return value((await importRabbitmqadminConf(this.flags.import)).trimEnd());
    }
    return {
      kind: 'rows',
      columns: ['node', 'setting', 'value', 'origin'],
      rows: settingsReport(this.settings).map(({ node = '', name, value: set, origin }) => [
        node,
        name,
        set ?? '',
        origin,
      ]),
      streamed: true,
    };
  }
}
