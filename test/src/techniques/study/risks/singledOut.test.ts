/** What the gradients of several scenarios reveal of a record with an extreme prediction. */
import { describe, expect, it } from "vitest";
import { dot } from "#src/statistics/matrices.ts";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import { findSafeWeights } from "#src/techniques/study/risks/leverageGuard.ts";
import { Span } from "#src/techniques/study/trial/span.ts";
import type { Row } from "../presentation/publishing.ts";
import { jobOf, schemaOf, siteOf, TABLES, type Table, tryOn } from "../trial/trying.ts";
import { listCodes, OUTLIER, run, standardizeAt } from "./cases.ts";

const DOSES = [0, 1, 2, 3, 4];

/** Returns the weights of each dose's gradient. */
function computeSlopes(): Float64Array[] {
	const [intercept, x, dose] = run<GlmFit>(OUTLIER, standardizeAt([0])).result.coefficients.map(
		(one) => one.estimate!,
	);
	return DOSES.map((own) =>
		Float64Array.from(
			OUTLIER,
			(row) => 1 / (2 + 2 * Math.cosh(intercept! + x! * Number(row.x) + dose! * own)),
		),
	);
}

function findLargestLeverage(weights: readonly Float64Array[]): number {
	const rows = OUTLIER.map((_, row) => Float64Array.of(1, ...weights.map((own) => own[row]!)));
	const span = new Span(1 + weights.length, () => {});
	for (const row of rows) span.add(row.slice());
	const measure = span.leverages(1);
	return Math.max(...rows.map((row) => measure(row).leverage));
}

describe("the scenarios of one analysis", { tags: "slow" }, () => {
	it("get weights that single out no record", () => {
		const slopes = computeSlopes();
		const frame = { rows: OUTLIER.length, unitStarts: Uint32Array.from([...OUTLIER.keys(), OUTLIER.length]) };
		const pool = { records: frame.rows, organizations: 1, smallestCell: 10, frameOf: () => frame as never };
		const steps = findSafeWeights(
			pool,
			slopes.map((own) => ({ norm: Math.sqrt(dot(own, own)), values: () => own })),
		);
		let step = steps.next();
		while (!step.done) step = steps.next(step.value.local({} as never));

		expect(findLargestLeverage(slopes)).toBeGreaterThan(0.98);
		expect(findLargestLeverage(step.value!.replace(slopes))).toBeLessThan(0.98);
	});

	it("get no intervals if such weights would be far from the slopes", () => {
		const rows = OUTLIER.map(({ x, dose }, at) => ({
			x: at === 0 ? 6 : Number(x) / 20,
			dose: at === 0 ? 0 : dose!,
			y: Math.round(50 * Math.exp((Number(at === 0 ? 0 : x) * Number(dose)) / 200)) + (at % 3),
		}));
		const analysis = { ...standardizeAt([0, 4]), formula: "y ~ x:dose", family: "poisson" };
		const { result } = run<GlmFit>(rows, analysis);
		expect(listCodes(result)).toEqual(["study.no_standardized_intervals"]);
		expect(result.standardized!.estimates[0]).toMatchObject({ estimate: expect.any(Number), lower: null });
	});
});

describe("scenarios that are spread over several analyses", { tags: "slow" }, () => {
	const tabulate = (rows: readonly Row[]): Table =>
		Object.fromEntries(["x", "dose", "y"].map((name) => [name, rows.map((row) => row[name]!)]));
	const table = tabulate(OUTLIER);
	const spread = DOSES.map((dose) => standardizeAt([dose]));
	const flagged = [expect.stringMatching(/the 5 standardized estimates .* may single out 1 of your records/)];
	const jobWith = (analyses: object[], derive?: object) =>
		jobOf(schemaOf(table), { analyses, ...(derive && { derive }) });

	it("each pass their guard, so the trial holds the later ones", async () => {
		for (const analysis of spread) expect(listCodes(run<GlmFit>(OUTLIER, analysis).result)).toEqual([]);
		const { findings, flaggedAnalyses } = await tryOn(table, jobWith(spread));
		expect(findings).toEqual(flagged);
		expect(flaggedAnalyses).toContain(4);
		expect(flaggedAnalyses).not.toContain(0);
	});

	it("are flagged across jobs, unless the study repeats accepted ones", async () => {
		const earlier = [{ title: "job first", study: jobWith(spread.slice(0, 4)), isAccepted: true }];
		expect((await tryOn(table, jobWith(spread.slice(4)), earlier)).findings).toEqual(flagged);
		expect((await tryOn(table, jobWith(spread.slice(3, 4)), earlier)).findings).toEqual([]);
	});

	it("are flagged if shifted copies of the column get the same value", async () => {
		const derive = Object.fromEntries(
			DOSES.map((dose) => [`d${dose}`, { expression: `dose - ${dose}`, bounds: [-4, 4] }]),
		);
		const analyses = DOSES.map((dose) => ({
			kind: "glm",
			formula: `y ~ x + d${dose}`,
			standardize: [{ [`d${dose}`]: 0 }],
		}));
		expect((await tryOn(table, jobWith(analyses, derive))).findings).toEqual(flagged);
	});

	it("pass in one analysis, in a linear model, and without an extreme record", async () => {
		const linear = spread.map((one) => ({ ...one, family: "gaussian" }));
		expect((await tryOn(table, jobWith([standardizeAt(DOSES), ...linear]))).findings).toEqual([]);
		expect((await tryOn(tabulate(OUTLIER.slice(1)), jobWith(spread))).findings).toEqual([]);
	});

	it("pass in an ordinary paper", async () => {
		const cox = (terms: string, standardize: string, times: number[]) => ({
			kind: "cox",
			formula: `Surv(time, cens) ~ ${terms}`,
			standardize,
			times,
		});
		const terms = "horTh + menostat + age + tsize + log(pnodes)";
		const analyses = [
			cox("horTh", "horTh", [1825]),
			cox(terms, "horTh", [1825]),
			cox(terms, "horTh", [730]),
			cox(terms, "menostat", [730, 1825]),
		];
		const job = jobOf(schemaOf(TABLES.gbsg2!), { analyses });
		for (const site of [0, 1, 2])
			expect(
				(
					await tryOn(
						siteOf(TABLES.gbsg2!, (row) => row % 3 === site),
						job,
					)
				).findings,
			).toEqual([]);
	});
});
