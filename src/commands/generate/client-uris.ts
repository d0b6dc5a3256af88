import { BaseCommand } from '../../cli/base-command.js';
import { oneOf, option, optionalFlag, rabbitctlOnly, vhost } from '../../cli/flags/input.js';
import type { Result } from '../../format/result.js';

export default class GenerateClientUris extends BaseCommand<typeof GenerateClientUris> {
  static override readonly section = 'whole_cluster';
  static override summary = "Prints the AMQP addresses of all nodes, for a client's settings";
  static override flags = {
    vhost,
    user: rabbitctlOnly(option('user name in the URIs; they never have a password')),
    tls: rabbitctlOnly(optionalFlag('use the TLS listeners; by default only if there are no plain ones')),
    format: rabbitctlOnly(
      oneOf('one URI per line, all on one line, or only HOST:PORT', ['lines', 'comma', 'addresses'], 'lines'),
    ),
  };
  static override examples = [
    'rabbitctl -C prod generate client-uris -p shop',
    'rabbitctl -C prod generate client-uris --format addresses',
  ];

  async run(): Promise<Result> {
    return (await import('../../generate/client-uris.js')).runClientUris(this.context);
  }
}
