/** Receives one line of progress for the user. */
export type Report = (line: string) => void;

/** Progress goes to stderr: stdout is for data. */
export const reportToStderr: Report = (line) => {
  process.stderr.write(`${line}\n`);
};

/** Returns a function that formats the elapsed time: `24 s`. */
export function stopwatch(): () => string {
  const start = Date.now();
  return () => `${Math.round((Date.now() - start) / 1000)} s`;
}
