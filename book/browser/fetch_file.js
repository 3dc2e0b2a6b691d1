// Downloads the files beside the scripts. Every error names its file.

/**
 * Download a file, and return its contents. `onBytes` gets the size of each part that arrives.
 *
 * Large files are stored as .gz, so that they are small even on hosts that do not compress. Some hosts decompress
 * them, or send "Content-Encoding: gzip" so that the browser does. Only the first two bytes show reliably whether
 * the data is still compressed.
 * @param {string} name
 * @param {{ type?: string, onBytes?: (size: number) => void }} options `type` is the result's MIME type.
 * @returns {Promise<Blob>}
 */
export async function fetchFile(name, { type, onBytes } = {}) {
  const response = await fetch(new URL(name, import.meta.url)).catch(() => undefined);
  if (!response?.ok || !response.body) throw new Error(`${name}: ${response ? `HTTP ${response.status}` : "no connection"}`);
  try {
    return new Blob([await gunzip(await read(response.body, onBytes))], { type });
  } catch {
    throw new Error(`${name}: incomplete download`);
  }
}

/**
 * @param {ReadableStream} body
 * @param {(size: number) => void} [onBytes]
 */
async function read(body, onBytes) {
  const chunks = [], reader = body.getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    chunks.push(chunk.value);
    onBytes?.(chunk.value.length);
  }
  return new Blob(chunks);
}

/** @param {Blob} blob */
async function gunzip(blob) {
  const [first, second] = new Uint8Array(await blob.slice(0, 2).arrayBuffer());
  if (first !== 0x1f || second !== 0x8b) return blob;
  return new Response(blob.stream().pipeThrough(new DecompressionStream("gzip"))).blob();
}
