/**
 * Assembles the self-contained directory for this machine's processor, without wrapping it. The container image is built
 * this way.
 *
 * Usage: `node scripts/distribution/assemble.ts NPM_TARBALL NEW_FOLDER`.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { assembleDirectory } from "./directory.ts";
import { ARCHITECTURES } from "./form.ts";

const [tarball, directory] = process.argv.slice(2);
const arch = ARCHITECTURES.find((name) => name === process.arch);
if (tarball === undefined || directory === undefined || existsSync(directory))
	throw new Error("Usage: node scripts/distribution/assemble.ts NPM_TARBALL NEW_FOLDER");
if (arch === undefined)
	throw new Error(`Althing runs on ${ARCHITECTURES.join(" and ")}, not on ${process.arch}.`);

await assembleDirectory(resolve(tarball), resolve(directory), arch, new Date());
