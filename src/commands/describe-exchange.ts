import { parseObjectArgument } from '../api/json.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { option, text, vhost } from '../cli/flags/input.ts';
import { jsonOption } from '../cli/flags/topology.ts';
import type { Result } from '../format/result.ts';
import { mayReachNode } from '../lists/unseen-consumers.ts';
import type { exchangeDescription } from '../output/answers/queues.ts';
import { asReport, reportResult } from '../output/report.ts';
import { RouteReader } from '../queues/rules/route-reader.ts';
import { checkEnvelope } from '../queues/rules/routes.ts';

export default class DescribeExchange extends BaseCommand<typeof DescribeExchange> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Shows one exchange: its settings, rates and bindings, and where it would route a message';
  static override description =
    "With --routing-key or --headers, it shows which queues a message would reach, and by which bindings. Nothing is published. With SSH, it also asks one node's own router, which reveals a binding that is listed but does not route. The router is not asked if an exchange on the route may have side effects, as x-recent-history has.";
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override guide = 'docs/monitor.md';
  static override repeatable = true;
  // Per request: the statistics wait for a frozen node, and what does not arrive is shown as unknown.
  static override timeout = 10;
  static override args = { exchange: text('name of the exchange; amq.default for the default exchange') };
  static override flags = {
    vhost,
    'routing-key': option('show the route of a message with this routing key'),
    headers: jsonOption('show the route of a message with these headers, as JSON; CC and BCC add routing keys'),
  };
  static override examples = [
    'rabbitctl describe-exchange events -p shop',
    'rabbitctl describe-exchange events -p shop --routing-key order.eu.cancelled',
    'rabbitctl describe-exchange amq.headers --headers \'{"region":"eu"}\' -o json | jq .route.queues',
  ];

  async run(): Promise<Result> {
    const { cluster, settings, args, flags, outputFormat, colour, signal, reportGap } = this.context;
    const exchange = args.exchange === 'amq.default' ? '' : args.exchange;
    const headers = flags.headers && parseObjectArgument(flags.headers, 'headers');
    const message = { exchange, routingKey: flags['routing-key'] ?? '', headers: headers ?? {} };
    checkEnvelope(message);
    const reader = new RouteReader(cluster.api, flags.vhost);
    const [found, { describeExchange }] = await Promise.all([
      reader.existing(exchange),
      import('../describe/exchange.ts'),
    ]);
    const context = {
      cluster,
      signal,
      reportGap,
      mayReachNode: mayReachNode(settings),
      timeout: settings.timeout.value,
    };
    const hasMessage = flags['routing-key'] !== undefined || headers !== undefined;
    const described = await describeExchange(context, reader, found, hasMessage ? message : undefined);
    if (outputFormat !== 'text') return reportResult<typeof exchangeDescription>(asReport(described));
    const { exchangeText } = await import('../describe/exchange-text.ts');
    return (await import('../describe/screen.ts')).screenResult(exchangeText(described, colour.stdout));
  }
}
