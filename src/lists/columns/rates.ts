import type { ManagementApi } from '../../api/management-api.ts';
import { getStatisticsMode } from '../../api/overview.ts';
import { messageRate, rateColumns, rateOf } from '../../api/shapes.ts';
import { CheckFailed } from '../../errors.ts';
import type { Term } from '../../format/erlang/term.ts';
import { unknownBlank } from '../../format/result.ts';
import type { Fields, HttpColumn } from './http-column.ts';

export const amountTerm = (amount: number | undefined): Term => amount ?? unknownBlank;

/** Messages a second. `marker` is a field that comes with the object's first statistics. */
export const messageRateColumn = (marker: string, ...counters: readonly string[]): HttpColumn<Fields> => ({
  fields: rateColumns(counters, marker),
  term: (item) => amountTerm(messageRate(item, counters, marker)),
});

export const byteRateColumn = (counter: string): HttpColumn<Fields> => ({
  fields: [`${counter}_details.rate`],
  term: (item) => amountTerm(rateOf(item, counter)),
});

/** Throws CheckFailed if a column is a rate and the server keeps none. Every row would read 0. */
export async function requireRates(api: ManagementApi, columns: readonly string[]): Promise<void> {
  const rates = columns.filter((column) => column.endsWith('_rate'));
  const mode = rates.length === 0 ? 'rates' : await getStatisticsMode(api);
  if (mode === 'rates') return;
  const why =
    mode === 'off' ? 'its management plugin collects no statistics' : 'the setting management.rates_mode is none';
  throw new CheckFailed(`the server keeps no rates, because ${why}`, { hint: `Omit ${rates.join(', ')}.` });
}
