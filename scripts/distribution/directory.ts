/**
 * Assembles the self-contained directory that every form wraps: the npm package, its libraries and Node.js, for one
 * processor. It imports no library, because the container image's build runs it without `npm install`.
 */
import {
	chmodSync,
	copyFileSync,
	globSync,
	lstatSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	utimesSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Lock } from "../package/lockFile.ts";
import { requireSameDependencies, rewriteContentsList } from "./contentsList.ts";
import { installDependencies, listDependencies, unpackPackage } from "./dependencies.ts";
import type { Architecture } from "./form.ts";
import { checkNativeFiles } from "./nativeFiles.ts";

/** The path of the command in the directory. */
export const COMMAND = "bin/althing";

/**
 * @param tarball from `npm pack`, for Linux and with this clone's dependencies
 * @param directory a new folder
 * @param modifiedAt the time that every file gets
 * @throws Error if a dependency differs from the lock file, or if a native file needs more than the supported systems have
 */
export async function assembleDirectory(
	tarball: string,
	directory: string,
	arch: Architecture,
	modifiedAt: Date,
): Promise<void> {
	const lock: Lock = JSON.parse(
		readFileSync(join(import.meta.dirname, "../../package-lock.json"), "utf8"),
	).packages;
	const dependencies = listDependencies(lock, arch);
	await unpackPackage(tarball, directory);
	requireSameDependencies(directory, dependencies);
	keepOnnxRuntimeFor(directory, arch);

	const scratch = mkdtempSync(join(tmpdir(), "althing-dependencies-"));
	try {
		await installDependencies(directory, dependencies, arch, scratch);
	} finally {
		rmSync(scratch, { recursive: true, force: true });
	}
	copyFileSync(join(import.meta.dirname, "launcher.sh"), join(directory, COMMAND));
	chmodSync(join(directory, COMMAND), 0o755);

	rewriteContentsList(directory, arch, dependencies, checkNativeFiles(directory, arch));
	normalizeFiles(directory, modifiedAt);
}

function keepOnnxRuntimeFor(directory: string, arch: Architecture): void {
	const binaries = join(directory, "dist/vendor/onnxruntime-node/bin/napi-v6");
	const platforms = globSync("*/*", { cwd: binaries });
	if (!platforms.includes(`linux/${arch}`))
		throw new Error("The npm tarball was not packed for Linux. Pack it with ALTHING_PACK_FOR=linux.");
	for (const platform of platforms)
		if (platform !== `linux/${arch}`) rmSync(join(binaries, platform), { recursive: true });
}

/**
 * Makes everything readable for all, whatever the builder's umask, and gives it one time.
 * @throws Error for a symbolic link, which a wheel cannot hold
 */
export function normalizeFiles(path: string, modifiedAt: Date): void {
	const stats = lstatSync(path);
	if (stats.isSymbolicLink()) throw new Error(`${path} is a symbolic link, which not every form can hold.`);
	chmodSync(path, stats.isDirectory() || (stats.mode & 0o100) !== 0 ? 0o755 : 0o644);
	if (stats.isDirectory()) for (const name of readdirSync(path)) normalizeFiles(join(path, name), modifiedAt);
	utimesSync(path, modifiedAt, modifiedAt);
}
