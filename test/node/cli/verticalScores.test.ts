import { expect, it } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { scoreFile } from "#node/cli/models/verticalScores.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { NUMBER, schemaOf, scratch } from "../data/files/tables.ts";

const { saved } = scratch();

it("scores a mapped file whose unused column has a format", { tags: "core" }, async () => {
	const registered = schemaOf({ age: NUMBER, dose: NUMBER }, { key: "id" });
	const description = effectiveSchema(registered, derivationKeys.parse({ features: ["age"] }), "model");
	const tree = { column: 0, below: 50, missing: "left", left: { values: [-1] }, right: { values: [1] } };
	const job = {
		technique: "vertical_learning",
		state: "completed",
		spec: { model: { kind: "boosted_trees" } },
		answer: { intercept: [0], parts: [{ description, trees: [tree] }] },
	} as unknown as JobDetail;
	const declared = {
		mapping: { age: "Alter", dose: "Dosis" },
		stated: { formats: { Dosis: { decimal: "comma" } } },
	} as const;

	const { records } = await scoreFile(job, 1, saved("id;Alter\na;30\nb;70\n"), {
		formatsOf: async () => declared,
	});
	expect(records).toEqual([
		{ key: "a", scores: [-1] },
		{ key: "b", scores: [1] },
	]);
});
