import { requireConnection } from '../../cluster/tool-connection.ts';
import { CheckFailed } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { commandToType, lines } from '../../text/advice.ts';

/** Describes a node whose metadata store has lost its files (see src/cluster/prepare-join.ts), and how to save it. */
export function deletedMetadata(node: string): { readonly problem: string; readonly advice: string } {
  return {
    problem: 'writes its metadata to deleted files, and may not boot again after a stop',
    advice: lines(
      "Before RabbitMQ 4.3, rabbitmqctl's reset followed by join_cluster causes this. Do not stop the node or its application.",
      `Check that the cluster can spare it for a moment: ${commandToType('check_if_node_is_quorum_critical', [], { node })}`,
      `Then put the files back, which restarts RabbitMQ on this node and keeps its data: ${commandToType('eval', [restoreFiles], { node })}`,
      'If its data is no longer needed, you can stop the node with the command shutdown, which does not check for this fault.',
    ),
  };
}

/** A second handle keeps each deleted file alive while Ra flushes and closes it, so the copies are complete. */
const restoreFiles = [
  'Files = [{Path, {ok, _} = file:open(Fd, [read, raw, binary])} || Fd <- filelib:wildcard("/proc/self/fd/*")',
  '{ok, Link} <- [file:read_link(Fd)]',
  '{match, [Path]} <- [re:run(Link, "(.*/coordination/.*[.](dets|wal)) .deleted", [unicode, {capture, [1], list}])]]',
  'ok = rabbit:stop()',
  'application:stop(ra)',
  '[{ok, {ok, _}} = {filelib:ensure_dir(Path), file:copy(File, Path)} || {Path, {ok, File}} <- Files]',
  'rabbit:start().',
].join(', ');

/** For a broker whose open files its machine does not show. Throws CheckFailed and the errors of `Node.tool`. */
export async function askForMetadataFiles(node: ToolNode): Promise<'present' | 'deleted'> {
  const expression = 'filelib:is_file(filename:join(maps:get(data_dir, ra_system:fetch(coordination)), "names.dets")).';
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', expression], {
    quiet: true,
    deadline: 60_000,
  });
  requireConnection(node.name, { code, stderr });
  const answer = code === 0 ? /^(true|false)$/m.exec(stdout)?.[1] : undefined;
  if (answer !== undefined) return answer === 'true' ? 'present' : 'deleted';
  throw new CheckFailed(`${node.name} does not report whether its metadata files exist (code ${code})`, {
    node: node.name,
    hint: stderr.trim(),
  });
}
