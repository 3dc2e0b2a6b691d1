// Reads the files that the reader wants to import. Nothing here changes their work.
import { allFiles, stubOf, unzip } from "../editors.js";
import { baseName, lab } from "./lab.js";
import { parseProgress, PROGRESS_FILE } from "./progress_file.js";

const LARGEST_FILE = 1_000_000, LARGEST_ZIP = 50_000_000; // bytes
const MOST_FILES = 200; // lab files in one import, counting copies
const COPY_SUFFIX = /(?: ?\(\d+\))?\.py(?:\.txt)?$/i; // as in "server (2).py" and "server.py.txt"
const MODULE = /^(?!__|test_|conftest\.)[a-z_]\w{0,99}\.py$/i;
// Hidden and generated directories, installed packages and the course's own library.
const FOREIGN = /(?:^|\/)(?:\.[^./]|__\w+\/|site-packages\/|autograder\/|labs\/(?:node\/|_compat\.py))/i;
const MOST_NAMED = 20; // files in the sentence about those that were left out

export const labNames = () => [...new Set(Object.keys(allFiles()).map((file) => file.split("/")[0]))];

const slashed = (path) => path.replaceAll("\\", "/");

// Return the lab file, provided file or added module that a path stands for. A path without a lab's directory refers to this lab.
function targetOf(path, files, labs) {
  const parts = slashed(path).replace(COPY_SUFFIX, ".py").split("/"), name = parts.at(-1), directory = parts.at(-2)?.toLowerCase();
  if (name === PROGRESS_FILE) return name;
  const isInLab = labs.includes(directory), file = `${isInLab ? directory : lab.lab}/${name}`;
  if (!isInLab && parts.length > 2) return lab.given.find((given) => given === parts.slice(-3).join("/"));
  const isOfOtherLab = !isInLab && files.some((each) => baseName(each) === name && stubOf(each) !== undefined) && !lab.given.includes(file);
  return files.find((each) => each === file.toLowerCase()) ?? (MODULE.test(name) && !isOfOtherLab ? file : undefined);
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

// Return `{ texts, progress, provided, problems }`: a map from lab files to their new texts, the passed tests,
// the number of provided files, and sentences about all other Python files.
export async function readUploads(uploads) {
  const files = Object.keys(allFiles()), labs = labNames(), found = [], problems = [], strays = [];
  const target = (path) => (FOREIGN.test(slashed(path)) ? undefined : targetOf(path, files, labs));
  let accepted = 0, provided = 0;
  const accepts = (path, size) => {
    const file = target(path), isProvided = lab.given.includes(file);
    if (!file && size && COPY_SUFFIX.test(path) && !FOREIGN.test(slashed(path))) strays.push(path);
    provided += isProvided;
    if (!file || isProvided) return false;
    if (size > LARGEST_FILE) problems.push(`${path} is larger than 1 MB.`);
    else if ((accepted += 1) === MOST_FILES + 1) problems.push(`${path} and the files after it exceed the limit of ${MOST_FILES} files.`);
    return size <= LARGEST_FILE && accepted <= MOST_FILES;
  };
  for (const upload of uploads) {
    const { name, size } = upload, read = async () => new Uint8Array(await upload.arrayBuffer());
    try {
      if (!/\.zip$/i.test(name)) {
        if (!target(name)) problems.push(`${name} is not a file that you write in this lab. Those are ${lab.files.map(baseName).join(", ")}.`);
        else if (accepts(name, size)) found.push([name, await read()]);
      } else if (size > LARGEST_ZIP) problems.push(`${name} is larger than 50 MB. Zip only the directory labs.`);
      else {
        const before = accepted + problems.length;
        found.push(...Object.entries(unzip(await read(), { filter: (entry) => accepts(entry.name, Math.max(entry.size, entry.originalSize)) })));
        if (accepted + problems.length === before) problems.push(`${name} contains no lab files, such as labs/${lab.files[0]}.`);
      }
    } catch {
      problems.push(`${name} could not be read. It may be damaged or encrypted.`);
    }
  }
  const texts = new Map();
  for (const file of new Set(found.map(([path]) => target(path)))) {
    const copies = found.filter(([path]) => target(path) === file), distinct = new Set(copies.map(([, bytes]) => decode(bytes)));
    const paths = copies.map(([path]) => path).join(" and ");
    if (distinct.size > 1) problems.push(`${paths} are different versions of ${file}. Import only one of them.`);
    else if (distinct.has(undefined)) problems.push(`${paths} is not UTF-8 text. Save it as UTF-8, and import it again.`);
    else texts.set(file, [...distinct][0]);
  }
  if (strays.length) {
    const more = strays.length > MOST_NAMED ? ` and ${strays.length - MOST_NAMED} more` : "";
    problems.push(`Not imported: ${strays.slice(0, MOST_NAMED).join(", ")}${more}. A module must be next to a lab's files, as in labs/${lab.lab}/util.py, and your own tests run only on your computer.`);
  }
  let progress = new Map();
  try {
    if (texts.has(PROGRESS_FILE)) progress = parseProgress(texts.get(PROGRESS_FILE), labs);
  } catch ({ message }) {
    problems.push(`${PROGRESS_FILE} ${message}, so run the tests again to restore your progress.`);
  }
  texts.delete(PROGRESS_FILE);
  return { texts, progress, provided, problems };
}
