import { expect, it } from "vitest";
import { featureReader } from "#src/techniques/mpc/programs/training/trainingRecords.ts";
import { programOf } from "#src/techniques/mpc/specification.ts";
import { programJob, recordsOf } from "../../programJobs.ts";
import { runProgram } from "../clearProgram.ts";

it("reads a missing value as the middle of its bounds, not as the previous record's value", () => {
	const { description } = programJob("perceptron", "secret_sharing").data;
	const read = featureReader(
		recordsOf([
			[10, 10],
			[Number.NaN, 0],
		]),
		{},
		description,
	);
	const into = new Float64Array(2);
	for (const row of [0, 1]) read(row, into);
	expect([...into]).toEqual([0, -1]);
});

it("trains a perceptron only on records of its target's categories", () => {
	const spec = programJob(
		"perceptron",
		"secret_sharing",
		{},
		{ target: { column: "a", categories: [1, 2] }, heldOut: 0 },
	);
	const records = recordsOf([
		[1, 0],
		[2, 0],
		[3, 0],
	]);
	const { training } = programOf(spec).inputs(spec.program, records, [], spec.data.description);
	// The last of a row's three numbers marks it as filled.
	expect(training?.filter((value, i) => i % 3 === 2 && value !== 0)).toHaveLength(2);
});

it.each([
	["logistic_regression", { solver: "descent", sigmoid: "narrow" }],
	["perceptron", { hidden: 1 }],
])("%s trains on every record where the batches do not divide the rows", (name, keys) => {
	const spec = programJob(
		name,
		"secret_sharing",
		{},
		{ ...keys, recordsPerSite: 11, heldOut: 0, batches: 2 },
	);
	const rows = Array.from({ length: 11 }, (_, row) => [row % 3, 10 - row]);
	const model = (flipped?: number) => {
		const records = recordsOf(rows);
		if (flipped !== undefined) records.dataset.labels[flipped] = 0;
		const sites = [records, recordsOf([]), recordsOf([])];
		return runProgram(programOf(spec), spec.program, sites, spec.data.description).outputs;
	};
	const unchanged = model();
	for (const row of rows.keys()) expect(model(row), `record ${row}`).not.toEqual(unchanged);
});
