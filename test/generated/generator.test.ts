import * as fc from "fast-check";
import { expect, test } from "vitest";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { queries } from "../../src/catalog/allTechniques.ts";
import { ALL_TECHNIQUES } from "../../src/catalog/techniques.ts";
import { admit } from "./generator/admission.ts";
import { entryFor, jobSchemaOf, pathTo, type Schema, variantsOf } from "./generator/draft.ts";
import { expectedDatasets, jobsOf } from "./generator/jobs.ts";
import { LEFT_OUT, USUAL, VOCABULARY } from "./generator/vocabulary.ts";
import { endWith, requireReadable } from "./runners/outcome.ts";

/** Lists the places where a draft gets a value, and whether it can draw one. */
function leavesOf(schema: Schema, path = ""): { path: string; isDrawn: boolean }[] {
	const { properties, additionalProperties, items, prefixItems = items && [items], type } = schema;
	if (LEFT_OUT.test(path)) return [];
	if (entryFor(path) && !path.endsWith("*")) return [{ path, isDrawn: true }];

	const inner = variantsOf(schema, path) ?? prefixItems;
	if (inner) return inner.flatMap((one) => leavesOf(one, path));
	if (properties) return Object.entries(properties).flatMap(([key, one]) => leavesOf(one, pathTo(path, key)));

	const named = `${path}.*`;
	if (additionalProperties)
		return [{ path: named, isDrawn: !!entryFor(named) }, ...leavesOf(additionalProperties, named)];
	const isListed = "const" in schema || "enum" in schema;
	return [{ path, isDrawn: isListed || type === "integer" || type === "number" || type === "boolean" }];
}

const leaves = ALL_TECHNIQUES.flatMap((technique) => leavesOf(jobSchemaOf(technique)));

test("draws every key of every technique", () => {
	expect(
		leaves.filter(({ isDrawn }) => !isDrawn),
		"Add these to vocabulary.ts",
	).toEqual([]);
});

test("notices a new key that takes text", () => {
	const shape = z.strictObject({ depth: z.int(), motto: z.string().optional() });
	expect(leavesOf(jobSchemaOf({ ...queries, forms: { shape } }))).toEqual([
		{ path: "depth", isDrawn: true },
		{ path: "motto", isDrawn: false },
	]);
});

test("uses every entry of the vocabulary", () => {
	const used = new Set(leaves.map(({ path }) => entryFor(path) ?? entryFor(path, USUAL)));
	expect([...VOCABULARY, ...USUAL].filter((entry) => !used.has(entry))).toEqual([]);
});

test("repeats a seed's jobs", async () => {
	const jobsFrom = (seed: number) => fc.sample(jobsOf(queries), { seed, numRuns: 2 });
	expect(await jobsFrom(1)).toEqual(await jobsFrom(1));
	expect(await jobsFrom(1)).not.toEqual(await jobsFrom(2));
});

test("most jobs pass validation", { tags: "slow" }, async () => {
	const samples = ALL_TECHNIQUES.map((technique) => fc.sample(jobsOf(technique), { numRuns: 3 }));
	const jobs = (await Promise.all(samples)).flat();
	const verdicts = await Promise.allSettled(jobs.map(async (job) => admit(job.file, expectedDatasets(job))));
	expect(verdicts.filter(({ status }) => status === "fulfilled").length).toBeGreaterThan(0.75 * jobs.length);
});

test("only a typed error may end a job", () => {
	expect(endWith("failed", new AlthingError("training.diverged", "why")).end).toBe("failed");
	expect(() => endWith("refused", new TypeError("why"))).toThrow("why");
	for (const code of ["job.internal_error", "workers.task_failed", "study.bad_state", "encoding.too_large"])
		expect(() => endWith("failed", new AlthingError(code, "why"))).toThrow("why");
});

test("finds missing values in texts", () => {
	expect(() => requireReadable("It", "The mean is NaN.")).toThrow("NaN");
	expect(() => requireReadable("It", "The mean is 3.")).not.toThrow();
});
