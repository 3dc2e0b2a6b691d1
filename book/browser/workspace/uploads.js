// Reads the files that the reader wants to import. Nothing here changes their work.
import { allFiles, unzip } from "../editors.js";
import { baseName, lab } from "./lab.js";

const LARGEST_FILE = 1_000_000, LARGEST_ZIP = 50_000_000; // bytes
const MOST_FILES = 200; // lab files in one import, counting copies
const COPY_SUFFIX = /(?: ?\(\d+\))?\.py(?:\.txt)?$/i; // as in "server (2).py" and "server.py.txt"

// Return the lab file that a path stands for. A path without a lab's directory refers to this lab.
function targetOf(path, files) {
  const parts = path.toLowerCase().split(/[/\\]/), name = parts.at(-1).replace(COPY_SUFFIX, ".py");
  if (parts.some((part) => /^(?:\.[^.]|__|site-packages$|autograder$)/.test(part))) return undefined;
  const isInLab = files.some((file) => file.startsWith(`${parts.at(-2)}/`));
  const file = `${isInLab ? parts.at(-2) : lab.lab}/${name}`;
  return files.includes(file) && (isInLab || parts.length <= 2) ? file : undefined;
}

// Decode as editors save: UTF-8 with or without a byte order mark, or UTF-16 with one. Return undefined otherwise.
function decode(bytes) {
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()] ?? "utf-8";
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.includes("\0") ? undefined : text.replace(/\r\n?/g, "\n");
  } catch {
    return undefined;
  }
}

// Return `{ texts, problems }`: a map from lab files to their new texts, and a sentence for each file left out.
export async function readUploads(uploads) {
  const files = Object.keys(allFiles()), found = [], problems = [];
  let accepted = 0;
  const accepts = (path, size) => {
    if (size > LARGEST_FILE) problems.push(`${path} is larger than 1 MB.`);
    else if ((accepted += 1) === MOST_FILES + 1) problems.push(`${path} and the files after it exceed the limit of ${MOST_FILES} files.`);
    return size <= LARGEST_FILE && accepted <= MOST_FILES;
  };
  for (const upload of uploads) {
    const { name, size } = upload, read = async () => new Uint8Array(await upload.arrayBuffer());
    try {
      if (!/\.zip$/i.test(name)) {
        if (!targetOf(name, files)) problems.push(`${name} is not a file that you write in this lab. Those are ${lab.files.map(baseName).join(", ")}.`);
        else if (accepts(name, size)) found.push([name, await read()]);
      } else if (size > LARGEST_ZIP) problems.push(`${name} is larger than 50 MB. Zip only the directory labs.`);
      else {
        const before = accepted + problems.length;
        found.push(...Object.entries(unzip(await read(), { filter: (entry) => Boolean(targetOf(entry.name, files)) && accepts(entry.name, Math.max(entry.size, entry.originalSize)) })));
        if (accepted + problems.length === before) problems.push(`${name} contains no lab files, such as labs/${lab.files[0]}.`);
      }
    } catch {
      problems.push(`${name} could not be read. It may be damaged or encrypted.`);
    }
  }
  const texts = new Map();
  for (const file of new Set(found.map(([path]) => targetOf(path, files)))) {
    const copies = found.filter(([path]) => targetOf(path, files) === file), distinct = new Set(copies.map(([, bytes]) => decode(bytes)));
    const paths = copies.map(([path]) => path).join(" and ");
    if (distinct.size > 1) problems.push(`${paths} are different versions of ${file}. Import only one of them.`);
    else if (distinct.has(undefined)) problems.push(`${paths} is not UTF-8 text. Save it as UTF-8, and import it again.`);
    else texts.set(file, [...distinct][0]);
  }
  return { texts, problems };
}
