// Some versions limit the size of a global parameter. There, a record that would not fit is stored compressed.

import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { parseJson, printJson } from '../../api/json.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { getOverview, identityColumns } from '../../api/overview.ts';
import { getGlobalParameter, putGlobalParameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { UnreadableRecord } from './stored-version.ts';

/** The format `{ version, packed }`. `packed` is the JSON of the plain value, in Brotli and Base64. */
const packedVersion = 2;

/** The default of runtime_parameters.global.max_value_size. */
export const parameterLimitBytes = 131_072;

export const parameterLimitText = 'the 128 KiB that RabbitMQ allows for a global parameter';

/** The broker may measure a value as an Erlang term, which can be a quarter larger than its JSON. */
const plainBytes = 100_000;

/** Stores a record, packed only if the broker would refuse it otherwise. Throws API errors. */
export async function putRecord(api: ManagementApi, name: string, value: unknown): Promise<void> {
  const isPacked = await needsPacking(api, value);
  await putGlobalParameter(api, name, isPacked ? packed(value) : value);
}

/** Returns the plain value, or undefined if the parameter is not set. Throws UnreadableRecord and API errors. */
export const getRecord = async (api: ManagementApi, name: string): Promise<unknown> =>
  unpacked(await getGlobalParameter(api, name), name);

/** Asks for the version only if the value is large. Throws API errors. */
export async function needsPacking(api: ManagementApi, value: unknown): Promise<boolean> {
  if (Buffer.byteLength(printJson(value)) <= plainBytes) return false;
  const { rabbitmq_version: version = '' } = await getOverview(api, identityColumns);
  return hasFeature(version, 'limit_of_global_parameters');
}

export function packed(value: unknown): { readonly version: number; readonly packed: string } {
  // Higher qualities take seconds, and a run stores its record while clients cannot connect.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };
  return { version: packedVersion, packed: brotliCompressSync(printJson(value), { params }).toString('base64') };
}

/** Returns the bytes that a packed record needs, with a tenth more for what is added after a plan. */
export const packedBytes = (value: unknown): number => Math.ceil(1.1 * packed(value).packed.length);

/** Returns any other value as it is. Throws UnreadableRecord. */
export function unpacked(value: unknown, parameter: string): unknown {
  const { version, packed: text } = asRecord(value);
  if (version !== packedVersion || typeof text !== 'string') return value;
  try {
    return parseJson(brotliDecompressSync(Buffer.from(text, 'base64'), { maxOutputLength: 2 ** 28 }).toString());
  } catch (cause) {
    throw new UnreadableRecord(`global parameter ${parameter} is damaged: its packed text cannot be read`, {
      hint: 'Restore it from exported definitions.',
      cause,
    });
  }
}

/** Stands in for a count that only the run will know. Like real counts, these do not compress. */
export const someCount = (index: number): number => Math.floor(Math.abs(Math.sin(index + 1)) * 1e9) % 100_000;
