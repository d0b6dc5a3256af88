/**
 * Starts a monotonic timer and returns a function that gives the elapsed ms. Avoids `performance`, which takes Node 1
 * ms to load.
 */
export function stopwatch(): () => number {
  const started = process.hrtime();
  return () => {
    const [seconds, nanoseconds] = process.hrtime(started);
    return seconds * 1000 + nanoseconds / 1e6;
  };
}
