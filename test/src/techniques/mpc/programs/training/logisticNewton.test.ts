import { describe, expect, it } from "vitest";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { type DatasetSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { logisticRegression } from "#src/techniques/mpc/programs/training/logisticRegression.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { recordsOf } from "../../programJobs.ts";
import { runProgram, SETS_OF_SIXTEEN } from "../clearProgram.ts";

const NO_SCHEMA = {} as DatasetSchema;
const MODEL = { positive: { column: "b", equals: 1 }, features: [{ column: "a", bounds: [0, 1] }] };

/** @param cells how many records have each pair of exposure and outcome; they are dealt out to three organizations */
function fitted(
	cells: readonly (readonly [count: number, exposure: number, outcome: number])[],
	keys: object,
	sets = 1,
) {
	const rows = cells.flatMap(([count, ...row]) => new Array(count).fill(row));
	const sites = [0, 1, 2].map((site) => recordsOf(rows.filter((_, row) => row % 3 === site)));
	const asked = { ...MODEL, recordsPerSite: Math.max(10, Math.ceil(rows.length / 3)), heldOut: 0, ...keys };
	return runProgram(logisticRegression, asked, sites, NO_SCHEMA, undefined, sets).result as {
		coefficients: { coefficient: number }[];
	};
}

/** 1 % of the unexposed and 4 % of the exposed have the outcome. */
const RARE = [
	[99, 0, 0],
	[1, 0, 1],
	[96, 1, 0],
	[4, 1, 1],
] as const;
/** In a 2 x 2 table, the estimates have a closed form (Woolf 1955). */
const ODDS_RATIO = (4 / 96) * 99;
const STANDARD_ERROR = Math.sqrt(1 / 99 + 1 + 1 / 96 + 1 / 4);
const warned = (code: string) => ({ warnings: expect.arrayContaining([expect.objectContaining({ code })]) });

describe("logistic regression by Newton's method", () => {
	it("gives the odds ratio of a rare outcome, beside the penalized classifier", { tags: "slow" }, () => {
		const result = fitted(RARE, {});
		expect(result).toMatchObject({
			coefficients: [
				{
					oddsRatio: expect.closeTo(ODDS_RATIO, 3),
					logOddsRatioStandardError: expect.closeTo(STANDARD_ERROR, 3),
				},
			],
			baselineLogOdds: expect.closeTo(-Math.log(99), 3),
			converged: true,
		});
		expect(result).toMatchObject({ warnings: [{ code: "fit.scaled_coefficient" }] });
		// Gradient descent in the clear with l2 0.001 gives 3.1.
		expect(Math.exp(2 * result.coefficients[0]!.coefficient)).toBeCloseTo(3.1, 1);
	});

	it("does not warn of the classifier's coefficient where that is the log odds ratio", () => {
		const features = [{ column: "a", bounds: [-1, 1] }];
		expect(fitted(RARE, { features, l2: 0, heldOut: 0 })).not.toHaveProperty("warnings");
	});

	it("is as accurate for narrow data in wide bounds, with padding, and with the roundings of 16 parties", () => {
		const features = [{ column: "a", bounds: [-1000, 24] }];
		expect(fitted(RARE, { features, l2: 0, recordsPerSite: 80 }, SETS_OF_SIXTEEN)).toMatchObject({
			coefficients: [
				{
					oddsRatio: expect.closeTo(ODDS_RATIO, 2),
					logOddsRatioStandardError: expect.closeTo(STANDARD_ERROR, 2),
				},
			],
			converged: true,
		});
	});

	it("warns of a stated penalty", () => {
		expect(fitted(RARE, { l2: 0.001, steps: 8 })).toMatchObject({
			coefficients: [{ oddsRatio: expect.closeTo(3.1, 1), logOddsRatioStandardError: null }],
			...warned("fit.penalized"),
		});
	});

	it.each([
		["too few steps", RARE, { steps: 2 }],
		[
			"separated outcomes",
			[
				[9, 0, 0],
				[9, 1, 1],
			],
			{},
		],
		[
			"a group without the outcome",
			[
				[9, 0, 0],
				[5, 1, 0],
				[4, 1, 1],
			],
			{},
		],
	] as const)("gives no odds ratio after %s", (_, cells, keys) => {
		expect(fitted(cells, { l2: 0, ...keys })).toMatchObject({
			coefficients: [{ oddsRatio: null }],
			converged: false,
			...warned("fit.not_converged"),
		});
	});

	it("neither warns nor drops the baseline for a derived column that is never null", {
		tags: ["slow", "core"],
	}, () => {
		const features = { scale: "unit", columns: { dose: { kind: "number", bounds: [0, 9] } } };
		const from = registeredSchemaShape.parse({ name: "trial", features });
		const keys = { derive: [{ name: "a", expression: "dose > 0" }], features: ["a"] };
		const schema = effectiveSchema(from, keys, "model");
		const rows = RARE.flatMap(([count, ...row]) => new Array<typeof row>(count).fill(row));
		const column = (index: 0 | 1) => Float32Array.from(rows, (row) => row[index]);
		const { dataset, label } = recordsOf(rows);
		const all = { dataset: { ...dataset, columns: ["a"], features: column(0), labels: column(1) }, label };
		const asked = { positive: { column: "died", equals: "yes" }, recordsPerSite: 200, heldOut: 0, l2: 0 };
		expect(runProgram(logisticRegression, asked, [all], schema).result).toMatchObject({
			coefficients: [
				{ oddsRatio: expect.closeTo(ODDS_RATIO, 2) },
				{ feature: "a: missing", oddsRatio: null },
			],
			baselineLogOdds: expect.closeTo(-Math.log(99), 2),
			warnings: [{ code: "fit.scaled_coefficient" }],
		});
	});

	it("gives no odds ratio for a constant feature", () => {
		expect(
			fitted(
				[
					[9, 0.3, 0],
					[9, 0.3, 1],
				],
				{ l2: 0, steps: 3 },
			),
		).toMatchObject({ coefficients: [{ oddsRatio: null }], ...warned("mpc.wide_bounds") });
	});
});

describe("the choice of the solver", () => {
	function outputsOf(keys: object): string[] {
		const circuit = new StageCircuit("p127", { parties: 3, contributors: 3, isPrivate: false });
		const choice = logisticRegression.schema.parse({
			name: "logistic_regression",
			...MODEL,
			recordsPerSite: 10,
			steps: 1,
			...keys,
		});
		logisticRegression.write(circuit, choice, NO_SCHEMA);
		return Object.keys(circuit.build().outputs);
	}

	it("is approximate for a job that is too large, or asks for it", () => {
		expect(outputsOf({})).toContain("estimates");
		for (const keys of [{ recordsPerSite: 50_000 }, { solver: "newton" }, { batches: 2 }])
			expect(outputsOf(keys)).not.toContain("estimates");
	});

	it("refuses keys that irls does not support", () => {
		expect(() => outputsOf({ l2: 0, solver: "descent" })).toThrow(
			expect.objectContaining({ code: "job.invalid" }),
		);
	});
});
