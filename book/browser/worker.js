// Runs Python in a web worker, so that the page can stop it at any time and survives its crashes.
import { loadBytecode, saveBytecode } from "./bytecode.js";
import { gunzip } from "./gunzip.js";
import { loadPyodide } from "./pyodide.js";
import { unpack } from "./unpack.js";

// The editor has a second worker, which runs analysis.py in place of runner.py.
const isAnalysis = self.name === "analysis";
const base = new URL("./", import.meta.url);
// There is no top-level await, because a message that arrived during it would be lost.
const manifest = fetch(new URL("files.json", base)).then((response) => response.json());
let loadedBytes = 0;

// Download a file as a Blob, and report the overall progress to the page.
async function download(name) {
  const totalBytes = Object.values((await manifest).files).reduce((a, b) => a + b, 0);
  const response = await fetch(new URL(name, base));
  if (!response.ok) throw new Error(`${name}: HTTP ${response.status}`);
  const chunks = [];
  const reader = response.body.getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    chunks.push(chunk.value);
    loadedBytes += chunk.value.length;
    postMessage({ kind: "loading", fraction: loadedBytes / totalBytes });
  }
  return new Blob(chunks);
}

// Large files are stored compressed, so that they are small even on hosts that do not compress.
const downloadGzip = async (name, type) => gunzip(await download(name), type);

// Pyodide fetches its WebAssembly under a fixed name, so intercept that request.
const realFetch = self.fetch;
const wasm = downloadGzip("pyodide.asm.wasm.gz", "application/wasm").then((blob) => new Response(blob));
self.fetch = (resource, ...options) =>
  String(resource?.url ?? resource).endsWith("pyodide.asm.wasm") ? wasm : realFetch(resource, ...options);

async function start() {
  const names = ["packages.zip.gz", "course.zip.gz", ...(isAnalysis ? ["jedi.zip.gz"] : [])];
  const archives = Promise.all(names.map(async (name) => (await downloadGzip(name)).arrayBuffer()));
  const library = URL.createObjectURL(await downloadGzip("python_stdlib.zip.gz"));
  const loader = await import(URL.createObjectURL(await downloadGzip("pyodide.asm.mjs.gz", "text/javascript")));
  const python = await loadPyodide({
    indexURL: base.href,
    stdLibURL: library,
    createPyodideModule: loader.default,
    lockFileContents: await (await fetch(new URL("lock.json", base))).json(),
    env: { HOME: "/", PYTHONDONTWRITEBYTECODE: "1", PYTHONHASHSEED: "1" }, // so that Stop and a reload change no run
  });
  for (const archive of await archives) unpack(archive, python.FS, "/course");
  python.globals.set("saved_bytecode", await loadBytecode());
  python.runPython(`
import gc, sys
sys.path[:0] = ["/course"]
from book.browser.bytecode import BytecodeCache
bytecode = BytecodeCache(saved_bytecode.to_bytes())
bytecode.install()
`);
  if (isAnalysis) return python;
  python.globals.set("lazy_packages", python.toPy((await manifest).lazy));
  python.globals.set("fetch_package", (name) => {
    const request = new XMLHttpRequest(); // synchronous, because an import statement cannot await
    request.open("GET", new URL(`${name}.zip`, base), false);
    request.responseType = "arraybuffer";
    request.send();
    python.unpackArchive(request.response, "zip", { extractDir: "/course" });
  });
  python.runPython(`
from book.browser import runner
runner.initialize(set(lazy_packages), fetch_package)
`);
  return python;
}

// Work that can wait until the page has its answer.
function tidyUp(python, mayHaveLooped) {
  const update = python.runPython("bytecode.take_update()");
  if (update) saveBytecode(update.toJs());
  update?.destroy();
  // The next test run's gc.freeze() would keep this run's garbage. After an infinite loop that can be
  // hundreds of thousands of tasks, and every call of asyncio.all_tasks() visits them all.
  if (mayHaveLooped) python.runPython("gc.collect()");
}

const send = (kind, text) => postMessage({ kind, text });
const ready = start();
ready.then(() => send("ready"), (error) => send("crashed", String(error)));

self.onmessage = async ({ data: { name, args } }) => {
  const python = await ready;
  try {
    const runner = python.pyimport(isAnalysis ? "book.browser.analysis" : "book.browser.runner");
    const result = runner[name](...args.map((arg) => python.toPy(arg)), send);
    postMessage({ kind: "ended", ok: result !== false });
    tidyUp(python, !isAnalysis && result !== true); // only a successful cell or game returns true
  } catch (error) {
    send("crashed", String(error));
  }
};
