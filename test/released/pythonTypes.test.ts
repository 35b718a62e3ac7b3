/** The generator names a shape after its first use, so an unrelated new field can rename a released type. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { RELEASED_COMMITS } from "./commits.ts";
import { METHODS_FILE, type PythonTypesRecord, RECORD, readTypedDicts } from "./pythonTypes.ts";

const record: PythonTypesRecord = JSON.parse(readFileSync(RECORD, "utf8"));

it("every released TypedDict of the Python client keeps its name and its keys", { tags: ["core"] }, () => {
	expect(record.commits, "Run `node test/released/pythonTypes.ts`.").toEqual(RELEASED_COMMITS);
	const current = readTypedDicts(readFileSync(new URL(`../../${METHODS_FILE}`, import.meta.url), "utf8"));
	const losses = Object.entries(record.types).flatMap(([name, keys]) => {
		const kept = current.get(name);
		if (kept === undefined) return `${name} is gone`;
		return (keys.match(/\w+/g) ?? []).flatMap((key) => (kept.includes(key) ? [] : `${name} has lost ${key}`));
	});
	expect(losses, "Add a renamed type to FORMER_NAMES in scripts/pythonMethods.ts.").toEqual([]);
});
