/** The state of a job. `absent`: never started, or cleared. */
export interface JobState {
  readonly state: 'absent' | 'running' | 'succeeded' | 'failed';
  /** Its exit code, once it has ended. */
  readonly code?: number;
}

/**
 * Runs jobs as root. They survive a lost connection, and any later process can query them. Names are
 * `rabbitctl-RUN-STATE`. Methods throw the errors of Host.run.
 */
export interface Launcher {
  /** Starts a job without waiting for it. Does nothing if a job of that name is running. */
  begin(name: string, argv: readonly string[]): Promise<void>;
  state(name: string): Promise<JobState>;
  /** Returns the job's last output lines. */
  output(name: string): Promise<string>;
  /** Removes a finished job. */
  clear(name: string): Promise<void>;
}
