/** Finds the files that name another version of Althing than package.json does. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The version between two releases, such as 0.5.0-dev.0 on the way to 0.5.0. */
const DEVELOPMENT = /^(\d+)\.([1-9]\d*)\.0-dev\.(\d+)$/;

export function isDevelopmentVersion(version: string): boolean {
	return DEVELOPMENT.test(version);
}

/** Writes a version as PEP 440 requires, such as 0.5.0.dev0. */
export function toPythonVersion(version: string): string {
	return version.replace(DEVELOPMENT, "$1.$2.0.dev$3");
}

/** R's versions have only numbers, so a development version gets one just below its release, such as 0.4.99.9000. */
export function toRVersion(version: string): string {
	return version.replace(
		DEVELOPMENT,
		(_, major, minor, build) => `${major}.${Number(minor) - 1}.99.${9000 + Number(build)}`,
	);
}

type Place = readonly [file: string, pattern: RegExp, spell?: (version: string) => string];

/** Each pattern captures the version, and must match at least once. */
export const VERSION_PLACES: readonly Place[] = [
	["package-lock.json", /"name": "althing",\s+"version": "(.*)"/g],
	["sdk/python/pyproject.toml", /^version = "(.*)"/gm, toPythonVersion],
	["sdk/r/DESCRIPTION", /^Version: (.*)/gm, toRVersion],
	["configs/helm/althing/Chart.yaml", /^version: (.*)/gm],
	["configs/helm/althing/Chart.yaml", /^appVersion: (.*)/gm],
	["configs/kuberay/cluster.yaml", /althing-ray:(\S+)/g],
];

/** Returns one sentence for each disagreement in the checkout at `root`. */
export function versionProblems(root: string): string[] {
	const read = (file: string) => readFileSync(join(root, file), "utf8");
	const { version } = JSON.parse(read("package.json"));

	return VERSION_PLACES.flatMap(([file, pattern, spell]) => {
		const wanted = spell?.(version) ?? version;
		const named = new Set(Array.from(read(file).matchAll(pattern), (match) => match[1]));
		if (named.size === 0) return [`${file} names no version. Write ${wanted} there.`];
		named.delete(wanted);
		return [...named].map(
			(other) => `${file} names ${other}, but package.json names ${version}. Write ${wanted} there.`,
		);
	});
}
