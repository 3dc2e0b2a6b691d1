// Unpacks the archives of `solid_archive` in pack.py, which Python's zipfile does much more slowly.
const FILE_HEADER = 0x04034b50, CENTRAL_DIRECTORY = 0x02014b50;

/**
 * @typedef {object} FileSystem The part of Emscripten's `FS` that is used here.
 * @property {(path: string) => void} mkdirTree
 * @property {(path: string, data: Uint8Array, options: {canOwn: boolean}) => void} writeFile
 */

/**
 * Write the members of an uncompressed zip file into the directory `root`.
 * @param {ArrayBuffer} archive
 * @param {FileSystem} fileSystem
 * @param {string} root
 */
export function unpack(archive, fileSystem, root) {
  const view = new DataView(archive), decoder = new TextDecoder(), directories = new Set();
  let offset = 0;
  while (view.getUint32(offset, true) === FILE_HEADER) {
    const size = view.getUint32(offset + 18, true);
    const name = new Uint8Array(archive, offset + 30, view.getUint16(offset + 26, true));
    const start = name.byteOffset + name.length + view.getUint16(offset + 28, true);
    const path = `${root}/${decoder.decode(name)}`, directory = path.slice(0, path.lastIndexOf("/"));
    if (!directories.has(directory)) fileSystem.mkdirTree(directory);
    directories.add(directory);
    fileSystem.writeFile(path, new Uint8Array(archive, start, size).slice(), { canOwn: true });
    offset = start + size;
  }
  if (view.getUint32(offset, true) !== CENTRAL_DIRECTORY) throw new Error("an archive is damaged");
}
