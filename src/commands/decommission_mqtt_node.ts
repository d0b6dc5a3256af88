import { type Needs, NodeToolCommand } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';

export default class DecommissionMqttNode extends NodeToolCommand<typeof DecommissionMqttNode> {
  static override readonly section = 'plugin';
  static override summary = 'Up to 3.x: removes a node from the cluster that tracks MQTT clients';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_mqtt' };
  static override hasData = false;
  static override args = { node: text('node to remove') };
  static override examples = ['rabbitctl decommission_mqtt_node rabbit@mq3'];
}
