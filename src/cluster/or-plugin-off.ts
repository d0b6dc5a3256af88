import { NotFound, NotOverHttp } from '../errors.js';

/** Awaits a plugin's API endpoint. Throws NotOverHttp if the plugin is disabled, because the node tool may still answer. */
export async function fallBackIfPluginDisabled<T>(plugin: string, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof NotFound) throw new NotOverHttp(`the plugin ${plugin} is disabled`, { cause: error });
    throw error;
  }
}
