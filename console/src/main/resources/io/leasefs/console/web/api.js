/** HTTP requests to the master. */

const TIMEOUT_MILLIS = 40_000;
const NO_ANSWER = "the master is not answering";

/** A refusal by the master; the status is 0 if there was no answer. */
export class Failure extends Error {
  /**
   * @param {string} message
   * @param {number} status
   */
  constructor(message, status) {
    super(message.trim());
    this.status = status;
  }
}

/** @type {(page: string, parameters: Record<string, unknown>) => string} */
export function url(page, parameters) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== undefined) query.set(name, String(value));
  }
  return `console/${page}?${query}`;
}

/** @type {(address: string, options?: RequestInit) => Promise<Response>} */
export async function send(address, options) {
  const signal = AbortSignal.timeout(TIMEOUT_MILLIS);
  const response = await fetch(address, { signal, ...options }).catch(() => {
    throw new Failure(NO_ANSWER, 0);
  });
  if (!response.ok) throw new Failure(await response.text(), response.status);
  return response;
}

/** @type {(page: string, parameters?: Record<string, unknown>, options?: RequestInit) => Promise<any>} */
export const get = async (page, parameters = {}, options = {}) =>
  (await send(url(page, parameters), options)).json();

/** @type {(page: string, parameters: Record<string, unknown>) => Promise<any>} */
export const post = (page, parameters) => get(page, parameters, { method: "POST" });

/**
 * Streams a local file. It uses XMLHttpRequest, because fetch reports no progress.
 * @type {(address: string, file: File, signal: AbortSignal, onProgress: (sent: number) => void) => Promise<void>}
 */
export function sendFile(address, file, signal, onProgress) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new XMLHttpRequest();
    signal.onabort = () => request.abort();
    request.upload.onprogress = (event) => onProgress(event.loaded);
    request.onloadend = () =>
      request.status === 200
        ? resolve()
        : reject(new Failure(request.responseText || "the connection was lost", request.status));
    request.open("POST", address);
    request.send(file);
  });
}

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));
