/** Packs the package, and installs and runs it as a user would. Each step throws on failure. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { access, mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Commit, commitText } from "../../node/build.ts";
import { VERSION } from "../../node/version.ts";
import { run } from "../containers/programs.ts";
import { runNpm, USERS_NODE } from "./npm.ts";

/** @returns the path of the tarball, which is alone in the new folder */
export async function pack(folder: string): Promise<string> {
	await mkdir(folder);
	await runNpm(["pack", "--loglevel=warn", "--pack-destination", folder], join(import.meta.dirname, "../.."));
	const [tarball] = await readdir(folder);
	return join(folder, tarball!);
}

/** Installs a tarball or a Git URL into a new folder, and fails where npm would warn about the version of Node.js. */
export async function install(source: string, folder: string): Promise<void> {
	await mkdir(folder);
	await writeFile(join(folder, "package.json"), '{ "private": true }');
	await runNpm(["install", "--engine-strict", "--prefer-offline", "--no-audit", "--no-fund", source], folder);
}

/** Checks that the command names this version and commit. */
export function checkVersion(folder: string, commit: Commit | undefined): void {
	const command = join(folder, "node_modules/.bin/althing");
	const { stdout, stderr } = spawnSync(USERS_NODE, [command, "--version"], { encoding: "utf8" });
	assert.equal(stdout, `${VERSION}\n`, stderr);
	assert.equal(stderr.match(/^commit (.*)/m)?.[1], commitText(commit));
}

/** Trains a model on three nodes. */
export async function train(folder: string): Promise<void> {
	const command = join(folder, "node_modules/.bin/althing");
	await run(USERS_NODE, [command, "testnet", "--nodes", "3", "--rounds", "3"], folder);
}

/** Checks that the Ray driver is shipped, and that the workers' command starts and greets. */
export async function checkCluster(folder: string): Promise<void> {
	for (const script of ["rayDriver.py", "predict.py"])
		await access(join(folder, "node_modules/althing/dist", script));
	const command = join(folder, "node_modules/.bin/althing");
	assert.match(execFileSync(USERS_NODE, [command, "map-worker"], { input: "", encoding: "utf8" }), /\{\}$/);
}

/** Checks that the Python and R packages have the files from which they are installed. */
export async function checkSdks(folder: string): Promise<void> {
	const shipped = await readdir(join(folder, "node_modules/althing/sdk"), { recursive: true });
	const sdk = join(import.meta.dirname, "../../sdk");
	const sources = await readdir(sdk, { recursive: true });
	const needed =
		/^python\/(LICENSE|README\.md|pyproject\.toml|src\/.*\.(py|typed))$|^r\/(DESCRIPTION|NAMESPACE|R\/|man\/)/;
	const missing = sources.filter((path) => needed.test(path) && !shipped.includes(path));
	assert.deepEqual(missing, [], "files of the Python and R packages that are not shipped");
}
