import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import type { Result } from '../format/result.ts';
import { runNodeCheck } from '../status/node-check.ts';

export default class CheckIfMetadataStoreIsInitialized extends BaseCommand<typeof CheckIfMetadataStoreIsInitialized> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails while the metadata store of the node is not initialised; since 4.0.6';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_if_metadata_store_is_initialized'];

  override banner(): Banner {
    return `Checking if metadata store on node ${this.node.name} has finished initializing ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    return runNodeCheck(node, path`health/checks/metadata-store/initialized`, {
      successMessage: `Metadata store on node ${node.name} has completed its initialization`,
      failureMessage: () => `Metadata store on node ${node.name} reports to not yet have finished initialization`,
      json: outputFormat === 'json',
      silent: flags.silent,
    });
  }
}
