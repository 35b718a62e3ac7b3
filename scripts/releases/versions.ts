/** Finds the files that name another version of Althing than package.json does. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Each pattern captures the version, and must match at least once. */
export const VERSION_PLACES: readonly (readonly [file: string, pattern: RegExp])[] = [
	["package-lock.json", /"name": "althing",\s+"version": "(.*)"/g],
	["sdk/python/pyproject.toml", /^version = "(.*)"/gm],
	["sdk/r/DESCRIPTION", /^Version: (.*)/gm],
	["configs/helm/althing/Chart.yaml", /^version: (.*)/gm],
	["configs/helm/althing/Chart.yaml", /^appVersion: (.*)/gm],
	["configs/kuberay/cluster.yaml", /althing-ray:(\S+)/g],
	["configs/althing.service", /althing-(\S+)\.tgz/g],
];

/** Returns one sentence for each disagreement in the checkout at `root`. */
export function versionProblems(root: string): string[] {
	const read = (file: string) => readFileSync(join(root, file), "utf8");
	const { version } = JSON.parse(read("package.json"));

	return VERSION_PLACES.flatMap(([file, pattern]) => {
		const named = new Set(Array.from(read(file).matchAll(pattern), (match) => match[1]));
		if (named.size === 0) return [`${file} names no version. Write ${version} there.`];
		named.delete(version);
		return [...named].map((other) => `${file} names ${other}, but package.json names ${version}.`);
	});
}
