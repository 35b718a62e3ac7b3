/** Runs whole jobs on this thread, from the files of three sites, and compares their test metrics with direct ones. */
import { describe, expect, it } from "vitest";
import { floorViolation } from "#node/jobs/admission/charterFloor.ts";
import { evaluationView } from "#node/models/evaluationView.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import { describeProgress, ProgressEstimator } from "#src/jobs/progress.ts";
import type { GuardedPerformance } from "#src/learning/performance/pooled/result.ts";
import { MAX_FIT_SUMS } from "#src/techniques/boostedSplines/fit/limits.ts";
import { MAX_ROUNDS, type ResolvedSplineJob } from "#src/techniques/boostedSplines/job/splineJob.ts";
import { decodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import { predict } from "#src/techniques/boostedSplines/model/model.ts";
import { readModels } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { decodeTotals, encodeValues } from "#src/techniques/boostedSplines/rounds/ringSums.ts";
import { heldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import { isOpenTraining } from "#src/techniques/training/job/openTraining.ts";
import { buildClinicSchema, CLINIC_FEATURES } from "#testnet/simulate/clinicTable.ts";
import { addInRing } from "../study/harness.ts";
import { loadSites, resolveJob, runJob } from "./jobs.ts";

const SITE_ROWS = [550, 300, 150];
const features = CLINIC_FEATURES.slice(0, 7);

/** Returns the job's metrics and answer, and the labels and predictions of the pooled test set. */
function train(spec: ResolvedSplineJob, sites: readonly CodedRecords[]) {
	const { state, metrics, answer } = runJob(spec, sites);
	return { metrics, answer, tested: listTested(state, sites) };
}

function listTested(state: Uint8Array, sites: readonly CodedRecords[]) {
	const model = decodeModel(readModels(state).tested);
	return sites.flatMap(({ features, labels, heldOut }) =>
		[...predict(model, features)].flatMap((output, row) =>
			heldOut![row] ? { output, label: labels[row]! } : [],
		),
	);
}

const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

/** Returns the share of the comparable pairs whose first row has the higher output. */
function measureConcordance(rows: ReturnType<typeof listTested>, isWorse: (a: number, b: number) => boolean) {
	const pairs = rows.flatMap((a) =>
		rows.filter((b) => isWorse(a.label, b.label)).map((b) => a.output - b.output),
	);
	return mean(pairs.map((difference) => (1 + Math.sign(difference)) / 2));
}

function expectDirectErrors({ metrics, tested }: ReturnType<typeof train>): void {
	const meanLabel = mean(tested.map(({ label }) => label));
	const squaredError = mean(tested.map(({ output, label }) => (output - label) ** 2));
	const r2 = 1 - squaredError / mean(tested.map(({ label }) => (label - meanLabel) ** 2));
	expect(metrics.records).toBe(tested.length);
	expect(metrics.r2).toBeCloseTo(r2, 3);
	expect(metrics.error! / mean(tested.map(({ output, label }) => Math.abs(output - label)))).toBeCloseTo(
		1,
		4,
	);
	expect(metrics.loss! / squaredError).toBeCloseTo(1, 3);
	expect(metrics.meanLabel! / meanLabel).toBeCloseTo(1, 3);
}

describe("the test metrics", { tags: "slow" }, () => {
	it.each([
		["far too wide", [-1e15, 1e15]],
		["below most labels", [1, 2000]],
	] as const)("of a skewed label are right if its bounds are %s", async (_, bounds) => {
		const schema = buildClinicSchema("clinic", bounds);
		const spec = resolveJob({ label: "cost", features }, schema);
		const trained = train(spec, await loadSites(spec, SITE_ROWS, schema));
		expectDirectErrors(trained);
		expect(Math.max(...trained.tested.map(({ label }) => label))).toBeGreaterThan(15_000);
		// The interval of the mean error is about as wide as its standard error says.
		const { error, errorLow, errorHigh } = trained.metrics;
		const variance = mean(
			trained.tested.map(({ output, label }) => (Math.abs(output - label) - error!) ** 2),
		);
		const standardErrors = (errorHigh! - errorLow!) / Math.sqrt(variance / trained.tested.length);
		expect(standardErrors).toBeGreaterThan(3.9);
		expect(standardErrors).toBeLessThan(8);
	});

	it("are right if one test label is a million times the others", async () => {
		const spec = resolveJob({ label: "cost", features });
		const sites = await loadSites(spec, SITE_ROWS);
		sites[2]!.labels[sites[2]!.heldOut!.indexOf(1)] = 4e9;
		expectDirectErrors(train(spec, sites));
	});

	it.each([0, 0.1, 1200])("are not reached if the label is always %d", async (label) => {
		const spec = resolveJob({ label: "cost", features: features.slice(0, 2) });
		const sites = await loadSites(spec, SITE_ROWS);
		for (const { labels } of sites) labels.fill(label);
		expect(() => train(spec, sites)).toThrow(expect.objectContaining({ code: "training.constant_label" }));
	});

	it("of a classifier are those of its test set", async () => {
		const spec = resolveJob({ features });
		const { metrics, answer, tested } = train(spec, await loadSites(spec, SITE_ROWS));
		// The 200 test records share bins of at least 10.
		expect(Math.abs(metrics.auc! - measureConcordance(tested, (a, b) => a > b))).toBeLessThan(0.01);
		const losses = tested.map(({ output, label }) => -Math.log(label === 1 ? output : 1 - output));
		expect(metrics.loss).toBeCloseTo(mean(losses), 3);
		expect(metrics.aucLow).toBeGreaterThan(0.6);
		expect(answer).toMatchObject({
			fitted: { records: 1000 },
			test: {
				records: tested.length,
				measures: {
					auc: { value: metrics.auc, interval: [metrics.aucLow, metrics.aucHigh] },
					logLoss: { value: metrics.loss },
					calibrationSlope: { value: expect.closeTo(1, 0) },
				},
				thresholds: expect.arrayContaining([expect.objectContaining({ threshold: 0.5 })]),
				decisionCurve: expect.arrayContaining([expect.objectContaining({ threshold: 0.5 })]),
			},
		});
		expect(answer.leftOut).toBeUndefined();

		const { measures, thresholds } = answer.test as GuardedPerformance;
		const shown = heldOutMetrics.parse(evaluationView(metrics));
		expect(shown.calibrationSlope).toBe(measures.calibrationSlope!.value);
		expect(shown.thresholds!.map(({ threshold, sensitivity }) => [threshold, sensitivity!.value])).toEqual(
			thresholds!.map(({ threshold, sensitivity }) => [threshold, sensitivity!.value]),
		);
	});

	it("of a survival model have Harrell's concordance", async () => {
		const spec = resolveJob({ time: "days", event: "died", features });
		const { metrics, tested } = train(spec, await loadSites(spec, SITE_ROWS));
		const direct = measureConcordance(tested, (a, b) => a > 0 && a < Math.abs(b));
		expect(Math.abs(metrics.concordance! - direct)).toBeLessThan(0.01);
		expect(direct).toBeGreaterThan(0.6);
	});
});

describe("a sum", () => {
	const sum = { name: "sum", length: 2, span: 8 };
	const add = (...values: number[][]) => {
		const words = new Uint32Array(6);
		for (const own of values) addInRing(words, encodeValues(sum, Float64Array.from(own), values.length), 64);
		return decodeTotals(sum, words, values.length);
	};

	it("holds values up to its span", () =>
		expect(add([8, -8], [8, 0.25])).toEqual(Float64Array.of(16, -7.75)));

	it.each([8.001, Number.NaN])("has no totals if one participant has the value %d", (value) =>
		expect(add([1, 1], [1, value])).toBeUndefined(),
	);
});

describe("the job", () => {
	it("is planned from its data and privacy alone, and is never a private job's fallback", () => {
		const job = { data: { set: "clinic" }, privacy: { mechanism: "none" } };
		expect(isOpenTraining(job)).toBe(true);
		expect(isOpenTraining({ ...job, model: { kind: "boosted_trees" } })).toBe(false);
		expect(isOpenTraining({ ...job, technique: "differential_privacy" })).toBe(false);
		expect(() =>
			checkAnyJob({ ...job, model: { kind: "boosted_splines" }, privacy: { epsilon: 2 } }),
		).toThrow("privacy");
	});

	it("has rounds to spare after the longest fit", () => expect(MAX_ROUNDS).toBeGreaterThan(2 * MAX_FIT_SUMS));

	it("needs a charter that allows exact results", () => {
		const spec = resolveJob({});
		const floor = { maximumEpsilon: 8, maximumDelta: 1e-5, techniques: [], requireDifferentialPrivacy: true };
		expect(floorViolation(spec, floor)?.message).toContain(
			"privacyFloor.allowExactResults with `althing federation amend",
		);
	});

	it("names the identifying columns that it reads, also through a condition or a derived column", () => {
		const schema = { ...buildClinicSchema("clinic"), identifying: { age: 10, ward: "never" } };
		const listRead = (data: object) => traitsOf(resolveJob(data, schema)).identifying;
		expect(listRead({})).toEqual(["age", "ward"]);
		expect(listRead({ features: ["crp", "sex"] })).toEqual([]);
		expect(listRead({ features: ["crp", "sex"], where: "age > 40" })).toEqual(["age"]);
		const derive = { surgical: { expression: "ward == 'surgery'" } };
		expect(listRead({ derive, features: ["crp", "surgical"] })).toEqual(["ward"]);
	});

	it("estimates its time left from the usual round, and not from a wait", () => {
		const estimator = new ProgressEstimator();
		const noteAt = (nowMs: number) => estimator.noteRound({ phase: "adding trees", roundsLeft: 300 }, nowMs);
		noteAt(0);
		expect(describeProgress(estimator.shown)).toBe("adding trees");
		for (const nowMs of [400, 800, 600_000, 600_400]) noteAt(nowMs);
		expect(describeProgress(estimator.shown)).toBe("adding trees, about 2 min left");
	});
});
