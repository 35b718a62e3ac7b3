/** Builds the files of a release, and tries its archives and its Python and R packages. Needs Python with venv, and R with httr2. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { VERSION } from "../../node/version.ts";
import { run } from "../containers/programs.ts";
import { buildForms, EVERYTHING } from "../distribution/buildForms.ts";
import { tryArchive, tryEmulatedArchive } from "../distribution/trial.ts";
import { writeChecksums } from "./checksums.ts";
import { ROOT } from "./earlierBuild.ts";
import { toPythonVersion, toRVersion } from "./versions.ts";

export const TARBALL = `althing-${VERSION}.tgz`;
const WHEEL = `althing_node-${toPythonVersion(VERSION)}-py3-none-any.whl`;
const R_PACKAGE = `althing_${toRVersion(VERSION)}.tar.gz`;
const PYTHON_BUILDER = "build==1.3.0";

/** Makes a virtual environment with one package, and returns its interpreter. */
async function installForPython(requirement: string, scratch: string): Promise<string> {
	await run("python3", ["-m", "venv", join(scratch, "venv")]);
	const python = join(scratch, "venv/bin/python");
	await run(python, ["-I", "-m", "pip", "install", "--quiet", "--no-compile", requirement]);
	return python;
}

/**
 * Replaces the folder with all that `npm run package` builds, the Python SDK's wheel and source archive, and the R package.
 * @returns their checksums
 */
export async function buildArtifacts(folder: string, scratch: string): Promise<string> {
	await buildForms(folder, EVERYTHING, console.log);

	const python = await installForPython(PYTHON_BUILDER, scratch);
	// The builder explains a failure on its standard output, which `run` would hide.
	execFileSync(python, ["-I", "-m", "build", "--outdir", folder, join(ROOT, "sdk/python")], {
		stdio: "inherit",
	});
	await run("R", ["CMD", "build", join(ROOT, "sdk/r")], folder);

	return writeChecksums(folder);
}

/** Tries each `.tar.gz`: the one for this machine's processor directly, and on x64 the one for arm64 under emulation. */
export async function tryArchives(folder: string, scratch: string): Promise<void> {
	const findArchive = (arch: string) => join(folder, `althing-${VERSION}-linux-${arch}.tar.gz`);
	await chmod(scratch, 0o711);
	await tryArchive(findArchive(process.arch), join(scratch, "native"));
	if (process.arch === "x64") await tryEmulatedArchive(findArchive("arm64"), join(scratch, "emulated"));
}

/** Installs the wheel and the R package in `scratch`, and loads each. */
export async function trySdks(folder: string, scratch: string): Promise<void> {
	const python = await installForPython(join(folder, WHEEL), scratch);
	const inPython = "import althing_node, importlib.metadata as m; print(m.version('althing-node'))";
	assert.equal(await run(python, ["-I", "-c", inPython]), toPythonVersion(VERSION));

	await run("R", ["CMD", "INSTALL", "--library=.", join(folder, R_PACKAGE)], scratch);
	const inR = 'library(althing, lib.loc = "."); cat(getNamespaceVersion("althing"))';
	assert.equal(await run("Rscript", ["-e", inR], scratch), toRVersion(VERSION));
}
