import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { parseAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";

it.each([
	["digits-clear", true],
	["breast-cancer-vertical-trees", true],
	["digits-norm-bound", false],
	["spambase-explainable", false],
])("tells auditors whether %s shows single contributions", (name, shows) => {
	const spec = resolveSpecification(parseAnyJob(readFileSync(`configs/jobs/${name}.yaml`, "utf8"), name));
	expect(traitsOf(spec).showsContributions ?? false).toBe(shows);
});
