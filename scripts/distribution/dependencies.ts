/** Installs the runtime and the unbundled libraries for one processor, exactly as the lock file names them. */
import { hash } from "node:crypto";
import { globSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { run } from "../containers/programs.ts";
import { type Lock, nameAt, runtimeLocations } from "../package/lockFile.ts";
import { runNpm } from "../package/npm.ts";
import type { Architecture } from "./form.ts";

/** The path of Node.js in the directory. */
export const RUNTIME = "runtime/node";

export interface Dependency {
	/** Its folder, such as `node_modules/pdfkit`. */
	readonly location: string;
	readonly name: string;
	readonly version: string;
	readonly integrity: string | undefined;
}

/** Sources, source maps and builds for browsers, which no installation loads. */
const UNUSED = [
	"**/*.{map,ts,mts,cts}",
	// fontkit uses only the decompressor of this package, and only in a browser.
	"brotli/{build,compress.js,index.js}",
	"classic-level/{deps,binding.cc,binding.gyp}",
	"classic-level/prebuilds/*/*.musl.node",
	"pdfkit/js/pdfkit.{browser.mjs,standalone.js}",
];

export function listDependencies(lock: Lock, arch: Architecture): Dependency[] {
	return [...runtimeLocations(lock, "linux")]
		.filter((location) => {
			const { cpu = arch, libc = "glibc" } = lock[location]!;
			return [cpu].flat().includes(arch) && [libc].flat().includes("glibc");
		})
		.map((location) => {
			const { version, integrity } = lock[location]!;
			return { location, name: nameAt(lock, location), version, integrity };
		});
}

/**
 * Takes each package from npm's cache or registry. The clone's own `node_modules` serves only its processor, and may
 * have been changed.
 * @param scratch an empty folder
 * @throws Error if a package differs from the lock file's hash
 */
export async function installDependencies(
	directory: string,
	dependencies: readonly Dependency[],
	arch: Architecture,
	scratch: string,
): Promise<void> {
	const specifiers = new Set(dependencies.map(({ name, version }) => `${name}@${version}`));
	const options = ["--prefer-offline", "--ignore-scripts", "--loglevel=error"];
	// From the clone, so that its .npmrc applies.
	await runNpm(["pack", ...options, `--pack-destination=${scratch}`, ...specifiers], import.meta.dirname);
	await unpackVerified(directory, dependencies, scratch);

	const modules = join(directory, "node_modules");
	const node = join(modules, `node-linux-${arch}`);
	mkdirSync(join(directory, RUNTIME, ".."));
	renameSync(join(node, "bin/node"), join(directory, RUNTIME));
	renameSync(join(node, "LICENSE"), join(directory, RUNTIME, "../LICENSE"));
	rmSync(node, { recursive: true });

	const otherPlatforms = globSync("classic-level/prebuilds/*", { cwd: modules }).filter(
		(path) => !path.endsWith(`/linux-${arch}`),
	);
	for (const path of [...otherPlatforms, ...globSync(UNUSED, { cwd: modules })])
		rmSync(join(modules, path), { recursive: true, force: true });
}

/** Finds each package among the tarballs by its hash, so that nothing else can be unpacked. */
export async function unpackVerified(
	directory: string,
	dependencies: readonly Dependency[],
	tarballFolder: string,
): Promise<void> {
	const tarballs = new Map<string | undefined, string>(
		readdirSync(tarballFolder)
			.map((name) => join(tarballFolder, name))
			.map((path) => [`sha512-${hash("sha512", readFileSync(path), "base64")}`, path]),
	);
	for (const { location, name, version, integrity } of dependencies) {
		const tarball = tarballs.get(integrity);
		if (tarball === undefined)
			throw new Error(
				`npm's copy of ${name} ${version} does not have the SHA-512 hash that package-lock.json states. Check npm's registry setting.`,
			);
		await unpackPackage(tarball, join(directory, location));
	}
}

/** Unpacks an npm tarball, without its top folder. */
export async function unpackPackage(tarball: string, folder: string): Promise<void> {
	mkdirSync(folder, { recursive: true });
	await run("tar", ["-xzf", tarball, "-C", folder, "--strip-components=1", "--no-same-owner"]);
}
