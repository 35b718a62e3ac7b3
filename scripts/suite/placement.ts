/** Decides which part of the suite runs a test. Files are paths from the repository's root. */
import { readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";
import { LONG_TESTS, SHARDED_TESTS, SUPPLEMENT_TESTS } from "./longTests.ts";
import { ALWAYS, CORE, EXTENDED, PART_NAMES, SHARDS, SIMULATED, SUPPLEMENT } from "./shards.ts";

export const ROOT = join(import.meta.dirname, "../..");

export function isAmong(file: string, tests: readonly string[]): boolean {
	return tests.some((glob) => matchesGlob(file.replace(/\.test\.ts$/, ""), `test/${glob}`));
}

/**
 * Returns the name of the part that runs a test: the one that a tag names, or else that of its file.
 * @throws Error if there is none, or more than one
 */
export function partOf(file: string, tags: readonly string[]): string {
	const named = PART_NAMES.filter((name) => tags.includes(name));
	if (named.length > 1) throw new Error(`A test in ${file} is tagged ${named.join(" and ")}. Keep one tag.`);
	if (named[0] !== undefined) return named[0];

	if (isAmong(file, ["simulated/**"])) return SIMULATED.name;

	const isQuickUnitTest = isAmong(file, ALWAYS.unitTests) && !tags.includes("slow");
	if (isAmong(file, ALWAYS.tests) || (isQuickUnitTest && !isAmong(file, SHARDED_TESTS))) {
		if (isAmong(file, SUPPLEMENT_TESTS)) return SUPPLEMENT.name;
		return isAmong(file, LONG_TESTS) ? EXTENDED.name : CORE.name;
	}

	const shard = SHARDS.find(({ tests }) => isAmong(file, tests));
	if (shard === undefined) throw new Error(`No shard runs ${file}. Add it to scripts/suite/shards.ts.`);
	return shard.name;
}

/** Returns the parts that load a file, judging by the tags that are written in it. */
export function partsLoading(file: string): Set<string> {
	const source = readFileSync(join(ROOT, file), "utf8");
	const options = (source.match(/\btags: [^}]*/g) ?? []).join();
	const written = [
		...(options.match(/(?<=")\w+(?=")/g) ?? []),
		...(source.match(/(?<=@module-tag )\w+/g) ?? []),
	];
	const tags = ["slow", ...PART_NAMES].filter((tag) => written.includes(tag));
	return new Set([partOf(file, []), ...tags.map((tag) => partOf(file, [tag]))]);
}

/** Returns the Vitest tag expression that selects a part's tests in a file. */
export function tagsFilterOf(part: string, file: string): string {
	const unnamed = `!(${PART_NAMES.join(" || ")})`;
	const choices = [part];
	if (partOf(file, []) === part) choices.push(`(${unnamed} && !slow)`);
	if (partOf(file, ["slow"]) === part) choices.push(`(${unnamed} && slow)`);
	return choices.join(" || ");
}
