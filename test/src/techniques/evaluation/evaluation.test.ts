import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { exactMetrics } from "#src/analysis/validation/exactMetrics.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { passOver } from "#src/data/batches/streamedPass.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { widthOf } from "#src/learning/measures/predictions.ts";
import { overSeeds } from "#src/learning/measures/seeds.ts";
import { Tally } from "#src/learning/measures/tally.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { encodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import { encodeJobState } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { evaluationWorkerTasks, type NoisedMetrics } from "#src/techniques/evaluation/evaluationRound.ts";
import { checkedGroups } from "#src/techniques/evaluation/groups.ts";
import type { HeldOutRecords } from "#src/techniques/evaluation/heldOutBlocks.ts";
import { exactTally } from "#src/techniques/evaluation/heldOutPass.ts";
import type { TallyPasses } from "#src/techniques/evaluation/passes.ts";
import { evaluations, type ResolvedEvaluationJob } from "#src/techniques/evaluation/technique.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { vectorOf } from "../../privacy/kernel/unpaid.ts";
import { inUnits } from "../queries/contribution.ts";
import { repeatedCells, sitesOf, wideTotal } from "../wideSumsForTests.ts";

const who = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const sites = [1, 2, 3].map((seed) => signingKeyFromSeed(new Uint8Array(32).fill(seed)).peer);
const named = { job: "ab", hash: "0".repeat(64) };
const by = { column: "dose", edges: [0, 50, 100] };

function described(classes: number): DatasetSchema {
	return {
		name: "doses",
		features: { scale: "unit", columns: [{ name: "dose", kind: "number", bounds: [0, 100] }] },
		label:
			classes === 0
				? { kind: "number", column: "y", bounds: [0, 200] }
				: { kind: "class", column: "y", classes: [..."abcde"].slice(0, classes) },
	};
}

function job(classes: number, keys: object) {
	return resolveSpecification(
		checkAnyJob({ name: "doses", data: { set: "doses" }, ...keys }),
		described(classes),
	);
}

function planned(classes: number, keys: object = {}) {
	const evaluation = { by, sites, privacy: { epsilon: 2, delta: 1e-6 }, ...keys };
	const spec = job(classes, {
		technique: "query",
		model: { kind: "trained", ...named },
		evaluation,
	}) as ResolvedEvaluationJob;
	const plan = evaluations.plan(spec, who);
	const jobPlan = evaluations.jobPlan(spec, who, plan) as SumPlan;
	return { spec, plan, jobPlan, shape: (jobPlan.passes as TallyPasses).shape };
}

function network(classes: number, kind: string, parameters: number[]) {
	const keys = {
		technique: "federated_learning",
		model: { kind },
		training: { algorithm: "fedsgd", rounds: 1 },
		privacy: { mechanism: "none" },
	};
	return { spec: job(classes, keys) as ResolvedJobSpec, parameters: Float32Array.from(parameters) };
}

/** With the doses that training holds out. */
async function recordsOf(
	classes: number,
	label: (dose: number) => number,
): Promise<HeldOutRecords & { doses: number[] }> {
	const all = Float32Array.from({ length: 10_000 }, (_, i) => (i + 0.5) / 100);
	const source = {
		name: "doses",
		columns: ["dose"],
		async *chunks() {
			yield {
				rows: all.length,
				columns: [new Float64Array(all)],
				raw: [all],
				labels: Float64Array.from(all, label),
			};
		},
		interrupt() {},
		async close() {},
	};
	const description = described(classes);
	const split = { kind: "raw", key: new Uint8Array(32), heldOutFraction: 0.2 } as const;
	const doses: number[] = [];
	const { heldOutRows } = await passOver({
		source,
		description,
		split: "raw",
		splitKey: split.key,
		heldOutFraction: 0.2,
		every: [{ part: "heldOut", rows: 1, take: ({ features }) => void doses.push(100 * features[0]!) }],
	});
	return { source, description, split, heldOutRows, doses, grouping: { memoryMiB: 16 } };
}

/** Says class 1 above a dose of 50. */
const threshold = network(2, "logistic_regression", [10, -5]);

describe("at one site", () => {
	it("measures the records that training holds out, with one output or two", async () => {
		const records = await recordsOf(2, (dose) => Number(dose > 60));
		const models = [threshold, network(2, "softmax_regression", [0, 10, 0, -5])];
		const right = records.doses.filter((dose) => dose < 50 || dose > 60).length;
		expect(await exactMetrics(records, { models, by, thresholds: [0.5] })).toMatchObject({
			records: records.heldOutRows,
			measures: { accuracy: { value: right / records.heldOutRows }, auc: { value: 1 } },
			groups: { gaps: { positiveRate: { value: 1 } } },
			distance: { outputDistance: { value: expect.closeTo(0, 6) } },
			performance: {
				records: records.heldOutRows,
				events: records.doses.filter((dose) => dose > 60).length,
				thresholds: [{ threshold: 0.5, sensitivity: { value: 1 } }],
				groups: [{ measures: { accuracy: { value: 1 } } }, { measures: { auc: { value: 1 } } }],
			},
		});
		await expect(exactMetrics({ ...records, heldOutRows: 5 }, { models, by })).rejects.toThrow("has changed");
		await expect(exactMetrics({ ...records, heldOutRows: 0 }, { models, by })).rejects.toThrow(
			"no test records",
		);
	});

	it("takes labels beyond their bounds as they are for boosted splines, which predict them", async () => {
		const records = await recordsOf(0, (dose) => 10 * dose + 7);
		const line = {
			column: 0,
			knots: [0, 100],
			scores: [0, 1000],
			missing: [0],
			shares: [0.5, 0.5, 0],
			range: [0, 100],
		} as const;
		const parts = { intercept: [0], curves: [line], tables: [], inputs: [], bins: [], trees: [] };
		const tested = encodeModel({ task: "regression", columns: 1, ...parts });
		const state = encodeJobState({ phase: "done", length: 1, tested, final: tested, answer: "{}" });
		const spec = { data: { description: { label: { kind: "number" } } } } as never;
		const model = { family: "boosted_splines", spec, state } as const;

		const { measures, groups, distance } = await exactMetrics(records, { models: [model, model], by });
		expect(measures.meanAbsoluteError?.value).toBeCloseTo(7, 3);
		expect(measures.r2?.value).toBeCloseTo(1 - 49 / 289 ** 2, 3);
		expect(groups?.each[1]?.measures.meanAbsoluteError?.value).toBeCloseTo(7, 3);
		expect(distance?.outputDistance?.value).toBe(0);
	});

	it("reports labels as they are, and clamps them only in the short form", async () => {
		const records = await recordsOf(0, (dose) => dose + 1000);
		const models = [network(0, "linear_regression", [0.5, 0])];
		const { measures, performance } = await exactMetrics(records, { models, by });
		expect(performance!.measures.meanAbsoluteError!.value).toBeCloseTo(1000, 3);
		const meanDose = records.doses.reduce((sum, dose) => sum + dose) / records.doses.length;
		expect(measures.meanAbsoluteError!.value).toBeCloseTo(200 - meanDose, 3);
	});

	it("only tallies a test set that is too large for memory", async () => {
		const records = await recordsOf(2, (dose) => Number(dose > 60));
		const question = { models: [threshold], by };
		const ofSize = (heldOutRows: number, more = {}) =>
			exactMetrics({ ...records, heldOutRows, isShard: true }, { ...question, ...more });
		const [kept, tallied] = [await ofSize(2 ** 22), await ofSize(2 ** 22 + 1)];
		expect([kept.performance?.records, tallied.performance]).toEqual([records.heldOutRows, undefined]);
		expect(tallied.measures.accuracy!.value).toBeCloseTo(kept.measures.accuracy!.value, 9);
		expect(tallied.measures.f1).toEqual(kept.measures.f1);
		await expect(ofSize(2 ** 22 + 1, { thresholds: [0.5] })).rejects.toThrow("limited to 4,194,304");
	});

	it("tells a regression's errors in the label's unit", async () => {
		const models = [network(0, "linear_regression", [0.5, 0])];
		const { measures } = await exactMetrics(await recordsOf(0, (dose) => dose + 7), { models, by });
		expect(measures.meanAbsoluteError?.value).toBeCloseTo(7, 3);
		expect(measures.rootMeanSquaredError?.value).toBeCloseTo(7, 3);
	});
});

describe("across sites", () => {
	it.each([0, 2, 5].flatMap((classes) => [[classes, "basic"] as const, [classes, "full"] as const]))(
		"no record moves the integers by more than the sensitivity, with %i classes and %s comparisons",
		async (classes, comparisons) => {
			const { plan, shape } = planned(classes, { against: named, comparisons });
			const width = widthOf(shape);
			const output = fc.oneof(
				fc.double(),
				fc.constantFrom(0, 1, Number.NaN),
				fc.nat(1000).map((k) => (k * shape.bounds[1]) / 1000),
			);
			const outputs = fc.array(output, { minLength: width, maxLength: width });
			const record = fc.tuple(
				outputs,
				outputs,
				fc.nat((classes || 200) - 1),
				fc.integer({ min: -1, max: 2 }),
			);
			let largest = 0;
			await fc.assert(
				fc.property(fc.array(record), (records) => {
					const tally = new Tally(shape, VALUE_STEPS);
					const integers = () =>
						inUnits(
							{
								layout: tally.layout(),
								reads: [],
								isByPerson: false,
								units: records.length,
								totals: tally.sums.map((sum) => sum * VALUE_STEPS),
							},
							plan,
						);
					for (const [own, other, label, group] of records) {
						const before = integers();
						const predictions = { classes, outputs: own, labels: [label] };
						tally.add({
							predictions,
							reference: { ...predictions, outputs: other },
							groups: [group],
							site: 1,
						});
						largest = Math.max(largest, Math.hypot(...integers().map((sum, i) => sum - before[i]!)));
					}
					return (
						largest <= plan.encoding.sensitivity &&
						tally.sums.every((sum) => Number.isInteger(sum * VALUE_STEPS))
					);
				}),
			);
			expect(largest).toBeGreaterThan(0.9 * plan.encoding.sensitivity);
		},
	);

	it("compares fully unless the job declines, or has nothing to compare", () => {
		const proposed = (keys: object) => evaluations.proposed!(planned(2, keys).spec).evaluation;
		expect(proposed({}).comparisons).toBe("full");
		expect(proposed({ comparisons: "basic" })).not.toHaveProperty("comparisons");
		expect(proposed({ by: undefined, sites: [] })).not.toHaveProperty("comparisons");
	});

	it("finds the site that a model fails, under the noise that is charged to held-out records", async () => {
		const { plan, jobPlan, shape } = planned(2);
		expect(jobPlan.total).toEqual([{ partition: "heldOut", event: plan.event }]);
		const site = { plan, description: {} } as LocalJob;
		const sum = new Uint32Array(plan.length);
		const noise: number[] = [];
		for (const [place, cut] of [50, 55, 80].entries()) {
			const records = await recordsOf(2, (dose) => Number(dose > cut));
			const sums = await exactTally(records, { models: [threshold], by, shape, site: place });
			const { result } = await evaluationWorkerTasks.contribute(site, {
				round: 0,
				state: new Uint8Array(),
				streamed: { kind: "cells", cells: sums },
			});
			sum.set(vectorOf(result).map((value, i) => value + sum[i]!));
			noise.push(...inUnits(sums, plan).map((exact, i) => vectorOf(result)[i]! - exact));
		}
		// A participant knows its own share: the two others make the whole.
		expect(
			(Math.SQRT2 * overSeeds(noise).standardDeviation) / (plan.noiseMultiplier * plan.encoding.sensitivity),
		).toBeGreaterThan(0.75);
		const state = jobPlan.initialState("job", new Uint8Array());
		expect(jobPlan.answer!(state)).toBeUndefined();
		const { result } = await evaluationWorkerTasks.apply(site, { round: 0, sum, survivors: 3, state });
		const figures = jobPlan.answer!(result.state) as NoisedMetrics;
		expect(figures.measures.accuracy?.value).toBeCloseTo(0.883, 1);
		expect(figures.sites?.each[2]).toMatchObject({
			name: sites[2],
			measures: { accuracy: { value: expect.closeTo(0.7, 1) } },
		});
		expect(figures.sites?.gaps.accuracy?.interval[0]).toBeGreaterThan(0.2);
		expect(() => jobPlan.answer!(encodeCanonical({ sums: [1], survivors: 3 }))).toThrow("damaged");
	});

	it.each([0, 2])("measures ten billion test records at ten sites, with %i classes", async (classes) => {
		const { spec } = planned(classes);
		const ten = { ...sitesOf(10), largestSize: 1e10 };
		const plan = evaluations.plan(spec, ten);
		const jobPlan = evaluations.jobPlan(spec, ten, plan) as SumPlan;
		const records = await recordsOf(classes, (dose) => (classes === 0 ? dose + 0.25 : Number(dose > 60)));
		const models = [classes === 0 ? network(0, "linear_regression", [0.5, 0]) : threshold];
		const copies = (Math.floor(1e10 / records.heldOutRows) - 1) | 1;
		const sums = repeatedCells(
			await exactTally(records, { ...(jobPlan.passes as TallyPasses), models, site: 0 }),
			copies,
		);
		const [site, round] = [{ plan, description: {} } as LocalJob, { round: 0, state: new Uint8Array() }];
		const vectors: Uint32Array[] = [];
		while (vectors.length < 10)
			vectors.push(
				vectorOf(
					(
						await evaluationWorkerTasks.contribute(site, {
							...round,
							streamed: { kind: "cells", cells: sums },
						})
					).result,
				),
			);
		const { result } = await evaluationWorkerTasks.apply(site, {
			...round,
			sum: wideTotal(vectors),
			survivors: 10,
		});
		const right = records.doses.filter((dose) => dose < 50 || dose > 60).length / records.heldOutRows;
		// Each squared error is rounded down to 0.
		const interval = expect.toSatisfy(([low, high]) => low <= 0.25 && 0.25 <= high && high < 0.5);
		expect(jobPlan.answer!(result.state)).toMatchObject({
			records: expect.closeTo(10 * copies * records.heldOutRows, -3),
			measures:
				classes === 0
					? {
							meanAbsoluteError: { value: expect.closeTo(0.25, 3), interval },
							rootMeanSquaredError: { interval },
						}
					: { accuracy: { value: expect.closeTo(right, 7) } },
		});
	});

	it("refuses by what is public, before a record is read", () => {
		const own = {
			description: described(2),
			columns: ["dose"],
			trainingRows: 400,
			heldOutRows: 100,
			submitted: false,
		};
		const refusal = (keys: object) => evaluations.unfit(planned(2, keys).spec, own)?.code;
		expect(refusal({})).toBeUndefined();
		expect(refusal({ by: { ...by, column: "age" } })).toBe("query.unknown_column");
		expect(refusal({ maximumRecordsPerSite: 99 })).toBe("policy.many_records");
		expect(() => planned(2, { sites: [sites[0], sites[0]] })).toThrow("each member only once");
		expect(() => planned(2, { by: { ...by, edges: [...Array(66).keys()] } })).toThrow("at most 64");
		expect(checkedGroups("y", own)).toEqual({ column: "y", categories: ["a", "b"] });
		expect(() => checkedGroups("dose", own)).toThrow("--by dose:edge");
	});
});
