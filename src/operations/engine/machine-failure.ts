import { CheckFailed, type CliError, ConfigError, NotPermitted, TimedOut, Unavailable } from '../../errors.js';
import type { Engine } from './engine.js';

export const isUnreachable = (error: unknown): error is Unavailable | TimedOut =>
  error instanceof Unavailable || error instanceof TimedOut;

/** True if the machine is unreachable, refuses the login or sudo, has another host key, or fails a command. */
export const isMachineFailure = (error: unknown): error is CliError =>
  isUnreachable(error) || [NotPermitted, ConfigError, CheckFailed].some((kind) => error instanceof kind);

export const allowsUnreachedNode = ({ plan }: Engine): boolean => plan.options.overrides.includes('unreached-node');

/** True if the node's machine fails and the operator allows skipping it. */
export const maySkipNode = (engine: Engine, error: unknown): error is CliError =>
  isMachineFailure(error) && allowsUnreachedNode(engine);
