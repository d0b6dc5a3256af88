import { script } from '../../ssh/script.ts';

/** Runs a node tool. $1 is `sudo` or `plain`, $2 the tool, and the rest its arguments. Run it with `runPastSudo`. */
export const toolScript = script('machines/broker/scripts/run-tool.sh');

/** Like `toolScript`, for `rabbitmq-plugins enable`, `disable` and `set`. */
export const pluginChangeScript = script('machines/broker/scripts/change-plugins.sh');

/** Prefix of the scripts' stderr message if the tool cannot start. The exit code is then `startFailureCode`. */
export const startFailurePrefix = 'rabbitctl-cannot:';
export const startFailureCode = 69;

/** Matches a message from sudo or `toolScript`, never from the tool. */
export const startErrorPattern = new RegExp(
  `^(${startFailurePrefix}|sudo: |sudo-rs: |Sorry, user |\\S+ is not (in the sudoers file|allowed to run sudo))`,
);
