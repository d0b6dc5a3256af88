/** Lets one task sleep until an event. Unlike a `Promise.race` with a lasting promise, it keeps nothing per wait. */
export class Wakeup {
  #wake: (() => void) | undefined;

  /** Resolves to false if `ms` pass without a call of `fire`. */
  wait(ms?: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = ms === undefined ? undefined : setTimeout(resolve, Math.min(ms, 2 ** 31 - 1), false);
      this.#wake = () => {
        this.#wake = undefined;
        clearTimeout(timer);
        resolve(true);
      };
    });
  }

  readonly fire = (): void => this.#wake?.();
}
