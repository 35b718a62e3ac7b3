/** Checks that a clone is fit for a release. Each check throws an error that says what to mend. */
import { execFileSync } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { sourceCommit } from "../../node/build.ts";
import { isDevelopmentVersion, versionProblems } from "./versions.ts";

/** @returns the hash of the commit */
export function requireCleanTree(root: string): string {
	const commit = sourceCommit(root);
	if (commit === undefined || !existsSync(join(root, ".git")))
		throw new Error("Make a release in a Git clone.");

	// npm would pack untracked files too.
	const changes = execFileSync("git", ["status", "--porcelain", "--untracked-files=all"], {
		cwd: root,
		encoding: "utf8",
	});
	if (changes !== "") throw new Error(`Commit or remove these changes:\n${changes.trimEnd()}`);
	return commit.hash;
}

/** Compares the packages, the configurations and the manual's install commands. */
export function requireOneVersion(root: string, version: string): void {
	const outdated = globSync(["README.md", "docs/**/*.md", "sdk/*/README.md"], { cwd: root }).flatMap((page) =>
		(readFileSync(join(root, page), "utf8").match(/althing-\d\S*\.tgz/g) ?? [])
			.filter((name) => name !== `althing-${version}.tgz`)
			.map((name) => `${page} names ${name}, but package.json names ${version}.`),
	);
	const problems = [...versionProblems(root), ...outdated];
	if (problems.length > 0) throw new Error(problems.join("\n"));
}

export function requireChangelogEntry(changelog: string, version: string): void {
	if (isDevelopmentVersion(version))
		throw new Error(`${version} is a development version. Set the release's version in package.json first.`);

	const [heading = "", ...lines] = (changelog.split(/^## /m)[1] ?? "").split("\n");
	if (heading.replace(/ \(\d{4}-\d\d-\d\d\)$/, "") !== version)
		throw new Error(
			`The changelog's first entry is "${heading}". Name it "${version}" or "${version} (YYYY-MM-DD)".`,
		);
	if (!lines.some((line) => /^[^#\s]/.test(line)))
		throw new Error(`The changelog's entry for ${version} is empty. Say what users gain and must do.`);
}

/** Returns the version of the changelog's second entry. */
export function findPreviousVersion(changelog: string): string {
	const version = /^[\d.]+/.exec(changelog.split(/^## /m)[2] ?? "")?.[0];
	if (version === undefined) throw new Error("The changelog's second entry must be the previous release.");
	return version;
}
