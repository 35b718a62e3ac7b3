/** Builds an earlier commit of this repository, with the dependencies in its own lock file. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { builtProgram } from "../builtPackage.ts";

export const ROOT = join(import.meta.dirname, "../..");

/** Writes the commit's files to a new folder, and installs its dependencies unless they are the ones installed here. */
export function checkOut(commit: string, folder: string): void {
	mkdirSync(folder);
	const archive = execFileSync("git", ["archive", commit], { cwd: ROOT, maxBuffer: 2 ** 30 });
	execFileSync("tar", ["-x", "-C", folder], { input: archive });

	const readLock = (root: string) => readFileSync(join(root, "package-lock.json"), "utf8");
	if (readLock(folder) === readLock(ROOT))
		symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"));
	else execFileSync("npm", ["install", "--no-save", "--ignore-scripts"], { cwd: folder, stdio: "inherit" });
}

/** Bundles a checkout with its own scripts, and returns the path of its `althing.mjs`. */
export async function programOf(checkout: string): Promise<string> {
	const { default: build } = await import(pathToFileURL(join(checkout, "scripts/builtPackage.ts")).href);
	await build();
	return join(checkout, relative(ROOT, builtProgram("althing.mjs")));
}

/** Returns the `althing.mjs` of a commit. The build is kept in reports/release/earlier until the dependencies change. */
export async function buildCommit(commit: string): Promise<string> {
	const hash = execFileSync("git", ["rev-parse", "--verify", `${commit}^{commit}`], {
		cwd: ROOT,
		encoding: "utf8",
	});
	// A kept checkout may link to the packages that are installed here.
	const lockHash = createHash("sha256")
		.update(readFileSync(join(ROOT, "package-lock.json")))
		.digest("hex");
	const parent = join(ROOT, "reports/release/earlier");
	const checkout = join(parent, `${hash.slice(0, 12)}-${lockHash.slice(0, 12)}`);

	if (!existsSync(checkout)) {
		// An interrupted run must not leave a partial checkout under the final name.
		const partial = `${checkout}.partial`;
		rmSync(partial, { recursive: true, force: true });
		mkdirSync(parent, { recursive: true });
		checkOut(commit, partial);
		renameSync(partial, checkout);
	}
	return programOf(checkout);
}
