// Clients choose names, and a spreadsheet evaluates a cell that begins like a formula.

import type { Outlet } from './outlet.ts';

/** Where the list separator is a semicolon, a spreadsheet starts a cell after each one, in spite of the quotes. */
export const withoutFormulas = (text: string): string => text.replace(/(^|;)(?=[\s"]*[-=+@－＝＋＠])/g, "$1'");

/** Guards the quoted fields of the CSV that passes through, be it a node tool's. `end` writes what was held back. */
export function guardingOutlet(target: Outlet): Outlet & { end(): Promise<void> } {
  // In Latin-1, which keeps the bytes of a tool that prints no UTF-8.
  let held = '';
  return {
    terminal: target.terminal,
    gone: target.gone,
    get closed() {
      return target.closed;
    },
    async write(chunk) {
      held += Buffer.from(chunk).toString('latin1');
      if (held.endsWith('\n') && held.split('"').length % 2 === 1) await this.end();
    },
    end() {
      const text = held;
      held = '';
      return target.write(Buffer.from(text.replace(/"[^"]*(?:""[^"]*)*"/g, guardField), 'latin1'));
    },
  };
}

function guardField(field: string): string {
  const text = Buffer.from(field.slice(1, -1), 'latin1').toString();
  const guarded = /^-\d+(\.\d+)?$/.test(text) ? text : withoutFormulas(text);
  return guarded === text ? field : Buffer.from(`"${guarded}"`).toString('latin1');
}
