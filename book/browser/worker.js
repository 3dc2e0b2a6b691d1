// Runs Python in a web worker, so that the page can stop it at any time and survives its crashes.
import { loadBytecode, saveBytecode } from "./bytecode.js";
import { fetchFile } from "./fetch_file.js";
import { loadPyodide } from "./pyodide.js";
import { unpack } from "./unpack.js";

// The editor has a second worker, which runs analysis.py in place of runner.py.
const isAnalysis = self.name === "analysis";
const base = new URL("./", import.meta.url);
const send = (kind, text) => postMessage({ kind, text });
const fetchJson = async (name) => JSON.parse(await (await fetchFile(name)).text());

// Download everything that Python needs, and report the overall progress to the page. Pyodide must get only files that
// have arrived, because it waits forever for one that fails.
async function downloadRuntime() {
  const manifest = await fetchJson("files.json"), totalBytes = Object.values(manifest.files).reduce((a, b) => a + b, 0);
  let loadedBytes = 0;
  const onBytes = (size) => postMessage({ kind: "loading", fraction: (loadedBytes += size) / totalBytes });
  const download = (name, type) => fetchFile(name, { type, onBytes });
  const [wasm, loader, library, lock, ...archives] = await Promise.all([
    download("pyodide.asm.wasm.gz", "application/wasm"),
    download("pyodide.asm.mjs.gz", "text/javascript"),
    download("python_stdlib.zip.gz"),
    fetchJson("lock.json"),
    ...["packages.zip.gz", "course.zip.gz", ...(isAnalysis ? ["jedi.zip.gz"] : [])].map((name) => download(name)),
  ]);
  return { wasm, loader, library, lock, archives, lazy: manifest.lazy };
}

// Download a package synchronously, because an import statement cannot await.
function fetchPackage(python, name) {
  const request = new XMLHttpRequest();
  try {
    request.open("GET", new URL(`${name}.zip`, base), false);
    request.responseType = "arraybuffer";
    request.send();
    python.unpackArchive(request.response, "zip", { extractDir: "/course" });
  } catch (error) {
    // The page then ends this worker, before the error can become the result of a test.
    send("unavailable", `${name}.zip: ${request.status >= 400 ? `HTTP ${request.status}` : "incomplete download"}`);
    throw error;
  }
}

async function start() {
  const { wasm, loader, library, lock, archives, lazy } = await downloadRuntime(), realFetch = self.fetch;
  // Pyodide fetches its WebAssembly under a fixed name, so intercept that request.
  self.fetch = async (resource, ...options) =>
    String(resource?.url ?? resource).endsWith("pyodide.asm.wasm") ? new Response(wasm) : realFetch(resource, ...options);
  const python = await loadPyodide({
    indexURL: base.href,
    stdLibURL: URL.createObjectURL(library),
    createPyodideModule: (await import(URL.createObjectURL(loader))).default,
    lockFileContents: lock,
    env: { HOME: "/", PYTHONDONTWRITEBYTECODE: "1", PYTHONHASHSEED: "1" }, // so that Stop and a reload change no run
  });
  for (const archive of archives) unpack(await archive.arrayBuffer(), python.FS, "/course");
  python.globals.set("saved_bytecode", await loadBytecode());
  python.runPython(`
import gc, sys
sys.path[:0] = ["/course"]
from book.browser.bytecode import BytecodeCache
bytecode = BytecodeCache(saved_bytecode.to_bytes())
bytecode.install()
`);
  if (isAnalysis) return python;
  python.globals.set("lazy_packages", python.toPy(lazy));
  python.globals.set("fetch_package", (name) => fetchPackage(python, name));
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

// There is no top-level await, because a message that arrived during it would be lost.
const ready = start().catch((error) => send("unavailable", error.message));
ready.then((python) => python && send("ready"));

self.onmessage = async ({ data: { name, args } }) => {
  const python = await ready;
  if (!python) return;
  try {
    const runner = python.pyimport(isAnalysis ? "book.browser.analysis" : "book.browser.runner");
    const result = runner[name](...args.map((arg) => python.toPy(arg)), send);
    postMessage({ kind: "ended", ok: result !== false });
    tidyUp(python, !isAnalysis && result !== true); // only a successful cell or game returns true
  } catch (error) {
    send("crashed", String(error));
  }
};
