/** Describes the machine, versions and commit of a measurement. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { arch, availableParallelism, cpus, loadavg, platform, release, totalmem } from "node:os";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("..", import.meta.url));

export interface Machine {
	readonly cpu: string;
	/** The number of cores that this process may use. */
	readonly cores: number;
	readonly memoryGiB: number;
	readonly system: string;
}

export function describeMachine(): Machine {
	return {
		cpu: cpus()[0]?.model.trim() ?? "unknown",
		cores: availableParallelism(),
		memoryGiB: Math.round((totalmem() / 2 ** 30) * 10) / 10,
		system: `${platform()} ${release()} ${arch()}`,
	};
}

/** Runnable processes over the last 1, 5 and 15 minutes. */
export function loadAverage(): readonly number[] {
	return loadavg().map((value) => Math.round(value * 100) / 100);
}

export function versionsOf(libraries: readonly string[]): Record<string, string> {
	const versions: Record<string, string> = { node: process.versions.node, openssl: process.versions.openssl };
	for (const name of libraries) {
		const file = new URL(`../node_modules/${name}/package.json`, import.meta.url);
		versions[name] = JSON.parse(readFileSync(file, "utf8")).version;
	}
	return versions;
}

/**
 * Returns the measured commit, or null outside a checkout. `changed` is true if tracked files differ from it.
 */
export function describeCommit(): { readonly id: string; readonly changed: boolean } | null {
	try {
		return { id: git(ROOT, "rev-parse", "HEAD"), changed: git(ROOT, "status", "--porcelain", "-uno") !== "" };
	} catch {
		return null;
	}
}

/**
 * Returns the commit of `origin/main` whose code the checkout holds, or undefined if there is none. A local commit
 * does not count, because a rebase changes its id. Pages and recorded results may differ. Later commits that change
 * only pages, benchmarks or tests are passed over, so that all measurements of one build name the same commit.
 */
export function publishedCommit(checkout = ROOT): string | undefined {
	try {
		const base = git(checkout, "merge-base", "HEAD", "origin/main");
		const changed = git(checkout, "diff", "--name-only", base, "--", ":!*.md", ":!bench/results/*.json");
		if (changed !== "") return undefined;
		return git(checkout, "log", "-1", "--format=%H", base, "--", ":!*.md", ":!bench", ":!test");
	} catch {
		return undefined;
	}
}

function git(cwd: string, ...args: string[]): string {
	return execFileSync("git", args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
}
