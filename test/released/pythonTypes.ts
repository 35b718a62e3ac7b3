/**
 * The `TypedDict` names that the releases' Python clients declare. After a release, run `node test/released/pythonTypes.ts`
 * to add its names to pythonTypes.json.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { RELEASED_COMMITS } from "./commits.ts";

export const METHODS_FILE = "sdk/python/src/althing_node/methods.py";
export const RECORD = new URL("./pythonTypes.json", import.meta.url);

export interface PythonTypesRecord {
	readonly commits: readonly string[];
	/** Each type's keys in the last release that had it, separated by spaces. */
	readonly types: Readonly<Record<string, string>>;
}

/** Returns the keys of each `TypedDict` in a generated module, and of each alias for one. */
export function readTypedDicts(source: string): Map<string, string[]> {
	const types = new Map<string, string[]>();
	const declaration = /^(?:class (\w+)\(TypedDict\):|(\w+) = TypedDict\(.*)\n((?: {4}.*\n)+)/gm;
	for (const [, asClass, asCall, body = ""] of source.matchAll(declaration))
		types.set((asClass ?? asCall)!, body.match(/(?<=^ {4}"?)\w+(?="?:)/gm) ?? []);
	for (const [, alias, name] of source.matchAll(/^(\w+) = (\w+)$/gm)) {
		const keys = types.get(name!);
		if (keys !== undefined) types.set(alias!, keys);
	}
	return types;
}

if (import.meta.main) {
	const types: Record<string, string> = {};
	// The first release had no such module.
	for (const commit of RELEASED_COMMITS.slice(1)) {
		const source = execFileSync("git", ["show", `${commit}:${METHODS_FILE}`], { encoding: "utf8" });
		for (const [name, keys] of readTypedDicts(source)) types[name] = keys.join(" ");
	}
	const record: PythonTypesRecord = { commits: RELEASED_COMMITS, types };
	writeFileSync(RECORD, `${JSON.stringify(record, undefined, "\t")}\n`);
}
