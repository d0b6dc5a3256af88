import { describeVersionRange } from '../../versions/command-versions.ts';
import type { CommandSpec } from '../declaration/command.ts';

/** Lists a command's requirements, one per line: access to the node, user tag, plugin and version. */
export function commandRequirements(name: string, command: CommandSpec): readonly string[] {
  const { plugin } = command.needs;
  const versionRange = describeVersionRange(name);
  return [
    ...accessRequirements(command),
    ...(plugin === undefined ? [] : [`the plugin ${plugin}`]),
    ...(versionRange === undefined ? [] : [`RabbitMQ ${versionRange}`]),
  ];
}

function accessRequirements({ needs, tool, target }: CommandSpec): readonly string[] {
  const ssh = `SSH to ${target === 'node' ? 'the node' : 'a node'}, with sudo`;
  switch (needs.via) {
    case 'local':
      return ['nothing: it runs locally'];
    case 'node-tool':
      return [`${ssh}, to run ${tool}`];
    case 'cluster':
      return needs.lines;
    case 'http': {
      const tag = needs.tag === 'management' ? 'management or higher' : needs.tag;
      const http = `HTTP: rabbitmq_management, and a user with the tag ${tag}`;
      return tool === undefined ? [http] : [http, `if HTTP cannot answer: ${ssh}`];
    }
  }
}
