import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { requireConnection } from '../../cluster/tool-connection.ts';
import { CheckFailed } from '../../errors.ts';

/** What a node offers its clients, and must offer again after a restart. */
export interface PluginsAndListeners {
  /** The running plugins, without those that only run because another one needs them. */
  readonly plugins: readonly string[];
  /** A protocol and a port, or the path of a socket: `mqtt:1883`, `amqp:/run/amqp.sock`. */
  readonly listeners: readonly string[];
}

export interface NodePlugins extends PluginsAndListeners {
  /** All running applications, which include the plugins. */
  readonly running: readonly string[];
  /** The path of enabled_plugins. */
  readonly file: string;
  /** All that the node has printed. */
  readonly stdout: string;
}

/**
 * Asks the broker itself, because the statistics lag and may be off. `beside` is another Erlang question for the same call,
 * which prints its answer. If it fails or takes 20 s, it just prints no more. Throws CheckFailed and the errors of `Node.tool`.
 */
export async function readNodePlugins({ name, node }: QueryableMember, beside?: string): Promise<NodePlugins> {
  const expression = `${beside === undefined ? '' : isolated(beside)}${question}`.trim().replace(/\n\s*/g, ' ');
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', expression], { deadline: 60_000 });
  requireConnection(node.name, { code, stderr });
  const values = (key: string) => [...new Set(stdout.match(new RegExp(`(?<=^${key} ).+$`, 'gm')))].sort();
  const [file] = values('plugins_file');
  if (code !== 0 || file === undefined)
    throw new CheckFailed(`${name} did not list its plugins and listeners`, { node: name, hint: stderr.trim() });
  const running = values('running');
  // A broker still lists the WebSocket listener of a plugin that was disabled since its boot.
  const isClosed = (owner: string) => /^web_(mqtt|stomp)$/.test(owner) && !running.includes(`rabbitmq_${owner}`);
  const listeners = values('listener').filter((listener) => !isClosed(ownerOfListener(listener)));
  return { plugins: values('plugin'), listeners, running, file, stdout };
}

const isolated = (expressions: string): string => `
  {Beside, Ended} = spawn_monitor(fun() -> catch begin ${expressions.trim().replace(/\.$/, '')} end end),
  receive {'DOWN', Ended, _, _, _} -> ok after 20000 -> exit(Beside, kill) end,`;

/** `web_mqtt` for `https/web-mqtt:15676`, `mqtt` for `mqtt/ssl:8883`. */
export function ownerOfListener(listener: string): string {
  const protocol = listener.replace(/^https?\/|(\/ssl)?:.*$/g, '').replace('-', '_');
  return protocol === 'amqp' ? 'rabbit' : /^https?$/.test(protocol) ? 'management' : protocol;
}

/** A plugin that the file no longer lists counts too: the next boot drops it. Libraries differ between versions. */
const question = `
  Running = [App || {App, _, _} <- application:which_applications(30000)],
  {ok, File} = application:get_env(rabbit, enabled_plugins_file),
  Listed = rabbit_plugins:read_enabled(File),
  Needed = lists:append([Apps || P <- Running, {ok, Apps} <- [application:get_key(P, applications)]]),
  [io:format("running ~s~n", [P]) || P <- Running],
  [io:format("plugin ~s~n", [P]) || P <- Running,
    lists:member(P, Listed) orelse (lists:prefix("rabbitmq_", atom_to_list(P)) andalso not lists:member(P, Needed))],
  Place = fun({local, Path}, _) -> Path; (_, Port) -> io_lib:format("~w", [Port]) end,
  [io:format("listener ~s:~ts~n", [element(3, L), Place(element(5, L), element(6, L))]) || L <- rabbit_networking:node_listeners(node()),
    element(3, L) =/= clustering],
  io:format("plugins_file ~ts~n", [File]).`;
