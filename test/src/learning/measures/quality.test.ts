import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { beforeEach, expect, it } from "vitest";
import { measure } from "#src/analysis/measures.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { logOf } from "#src/learning/measures/arithmetic.ts";
import { type Predictions, widthOf } from "#src/learning/measures/predictions.ts";
import { classQualityOf } from "#src/learning/measures/quality/classQuality.ts";
import { LOSS_BOUND, MAX_RANKED_CLASSES, QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import { ROC_RATES } from "#src/learning/measures/quality/scoreCurves.ts";
import { estimateValueQuality } from "#src/learning/measures/quality/valueQuality.ts";
import type { Estimated } from "#src/learning/measures/shares.ts";
import { mapTotals } from "#src/privacy/kernel/encodeCells.ts";
import { normalQuantile } from "#src/statistics/normal.ts";

const { cases }: { cases: (Predictions & { measures: Record<string, number> })[] } = JSON.parse(
	readFileSync("test/vectors/scikit-learn-measures/measures.json", "utf8"),
);
const STEPS = 2 ** 18;
/** The noise multiplier of a final evaluation at epsilon 2. */
const MULTIPLIER = 2.2;

let random = seededRandomForTests(52);
// A test must draw the same numbers whichever tests run before it.
beforeEach(() => {
	random = seededRandomForTests(52);
});
const normal = () => normalQuantile(random() || 0.5);
const sigmoid = (logOdds: number) => 1 / (1 + Math.exp(-logOdds));
const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

function tallied(predictions: Predictions, width = 1, centre = 0): QualityTally {
	const tally = new QualityTally({ classes: predictions.classes, width }, STEPS);
	tally.add({ predictions, centre });
	return tally;
}

/** Returns the tally as it is released, and the variance of its noise. */
function noised(tally: QualityTally, multiplier = MULTIPLIER): [QualityTally, number] {
	const deviation = multiplier * Math.sqrt(tally.squaredNorm);
	tally.sums.set(
		mapTotals({ layout: tally.layout(), totals: tally.sums }).map((sum) => sum + deviation * normal()),
	);
	return [tally, deviation ** 2];
}

function drawn(classes: number, rows: number, draw: () => [output: number, label: number]) {
	const records = Array.from({ length: rows }, draw);
	return { classes, outputs: records.map(([output]) => output), labels: records.map(([, label]) => label) };
}

/** @param shift added to the model's log-odds */
function risks(rows: number, intercept: number, shift = 0) {
	return drawn(2, rows, () => {
		const logOdds = intercept + 1.2 * normal();
		return [sigmoid(logOdds + shift), Number(random() < sigmoid(logOdds))];
	});
}

function logLossOf({ outputs, labels }: ReturnType<typeof risks>): number {
	return mean(labels.map((label, row) => -Math.log(label ? outputs[row]! : 1 - outputs[row]!)));
}

function coverage(estimates: readonly (Estimated | undefined)[], truth: number): number {
	return mean(
		estimates.map((one) => Number(one !== undefined && one.interval[0] <= truth && truth <= one.interval[1])),
	);
}

it("takes logarithms with arithmetic alone", () => {
	for (const value of [1e-9, 0.003, 0.5, 0.71, 1]) expect(logOf(value)).toBeCloseTo(Math.log(value), 13);
});

it.each(cases)("gives scikit-learn's measures with $classes classes", (predictions) => {
	const { measures } = predictions;
	if (predictions.classes === 0) {
		const { r2, meanAbsoluteError } = estimateValueQuality(tallied(predictions, 1600, 20), 0)!;
		expect(r2!.value).toBeCloseTo(measures.r2!, 4);
		expect(meanAbsoluteError.value).toBeCloseTo(measures.meanAbsoluteError!, 3);
		return;
	}
	const { auc, accuracy } = classQualityOf(tallied(predictions), 0)!;
	expect(accuracy!.value).toBeCloseTo(measures.accuracy!, 9);
	expect(auc!.value).toBeCloseTo(measures.auc!, 2);
});

it("measures the log loss, the baselines and the curves of a rare class", () => {
	const predictions = risks(40_000, -3.5, -1);
	const quality = classQualityOf(tallied(predictions), 0)!;
	const rate = mean(predictions.labels);
	expect(quality.logLoss!.value).toBeCloseTo(logLossOf(predictions), 4);
	expect(quality.baselineLoss).toBeCloseTo(-rate * Math.log(rate) - (1 - rate) * Math.log(1 - rate), 6);
	expect(quality.majorityAccuracy).toBeCloseTo(1 - rate, 6);
	expect(quality.meanPredicted.value).toBeCloseTo(mean(predictions.outputs), 4);

	const scores = (label: number) => predictions.outputs.filter((_, row) => predictions.labels[row] === label);
	const negatives = scores(0).sort((a, b) => b - a);
	for (const [i, falseRate] of ROC_RATES.entries()) {
		const threshold = negatives[Math.round(falseRate * negatives.length)]!;
		expect(
			Math.abs(quality.roc![i]! - mean(scores(1).map((score) => Number(score > threshold)))),
		).toBeLessThan(0.01);
	}
	expect(quality.calibration).toHaveLength(10);
	for (const { predicted, observed } of quality.calibration)
		expect(
			Math.abs(Math.log(observed.value / sigmoid(Math.log(predicted / (1 - predicted)) + 1))),
		).toBeLessThan(0.2);
});

it("does not call a ranking useless whose scores are too close to tell apart", () => {
	const predictions = risks(5000, 0);
	const timid = { ...predictions, outputs: predictions.outputs.map((risk) => 0.51 + risk / 1000) };
	expect(coverage([classQualityOf(tallied(timid), 0)!.auc], measure(timid).auc!)).toBe(1);
});

it("has no AUC for one class, or for more classes than it ranks", () => {
	expect(
		classQualityOf(tallied({ classes: 2, outputs: [0.2, 0.7], labels: [0, 0] }), 0)!.auc,
	).toBeUndefined();
	const uniform = (classes: number) => {
		const labels = [...Array(classes).keys()];
		return classQualityOf(
			tallied({ classes, outputs: new Array(classes ** 2).fill(1 / classes), labels }),
			0,
		)!;
	};
	expect(uniform(MAX_RANKED_CLASSES).auc!.value).toBeCloseTo(0.5, 3);
	expect(uniform(MAX_RANKED_CLASSES + 1)).toMatchObject({
		auc: undefined,
		baselineLoss: expect.closeTo(Math.log(MAX_RANKED_CLASSES + 1), 9),
	});
});

it("has no R² for a constant label, and no measure for records that the noise hides", () => {
	expect(
		estimateValueQuality(tallied({ classes: 0, outputs: [1, 3], labels: [2, 2] }, 10, 2), 0)!.r2,
	).toBeUndefined();
	expect(
		estimateValueQuality(tallied({ classes: 0, outputs: [1, 3], labels: [2, 5] }, 10), 9),
	).toBeUndefined();
	expect(classQualityOf(tallied(risks(3, 0)), 9)).toBeUndefined();
});

it("lets no record or person add more than the sensitivity, whatever the model predicts", async () => {
	const output = fc.oneof(fc.double(), fc.double({ min: 0, max: 1 }));
	const row = fc.record({ outputs: fc.array(output, { minLength: 4, maxLength: 4 }), label: fc.nat(11) });
	await fc.assert(
		fc.property(
			fc.constantFrom(0, 2, 4),
			fc.array(row, { minLength: 1, maxLength: 3 }),
			fc.double(),
			(classes, rows, centre) => {
				const outputs = rows.flatMap((one) => one.outputs.slice(0, widthOf({ classes })));
				const labels = rows.map(({ label }) => label % (classes || 12));
				const tally = new QualityTally({ classes, width: 11 }, STEPS);
				tally.add({
					predictions: { classes, outputs, labels },
					personStarts: Uint32Array.of(0, rows.length),
					centre,
				});
				const squaredNorm = mapTotals({ layout: tally.layout(), totals: tally.sums }).reduce(
					(sum, value) => sum + value * value,
					0,
				);
				expect(squaredNorm).toBeLessThanOrEqual(tally.squaredNorm * (1 + 1e-12));
			},
		),
		{ numRuns: 300 },
	);
});

it.each([
	["half", 1000, 0, 0.1],
	["5 %", 1000, -3.5, 0.32],
	["1 %", 5000, -5.3, 0.32],
])(
	"covers the population's measures with %s positives among %i records at epsilon 2",
	{ tags: "slow" },
	(_, rows, intercept, maxWidth) => {
		const population = risks(300_000, intercept);
		const runs = Array.from(
			{ length: 200 },
			() => classQualityOf(...noised(tallied(risks(rows, intercept))))!,
		);
		const { auc, accuracy } = measure(population);
		const truths = {
			auc: auc!,
			accuracy: accuracy!,
			logLoss: logLossOf(population),
			observedRate: mean(population.labels),
			meanPredicted: mean(population.outputs),
		};
		for (const name of Object.keys(truths) as (keyof typeof truths)[])
			expect(
				coverage(
					runs.map((run) => run[name]),
					truths[name],
				),
				name,
			).toBeGreaterThan(0.88);
		expect(mean(runs.map(({ auc }) => auc!.interval[1] - auc!.interval[0]))).toBeLessThan(maxWidth);
	},
);

type Draw = () => [output: number, label: number];

function calibrated(logOdds: number): ReturnType<Draw> {
	return [sigmoid(logOdds), Number(random() < sigmoid(logOdds))];
}

it.each([0, 1])("covers an AUC near 1 if class %i is rare, in a sum of two", { tags: "slow" }, (rare) => {
	// Two normal distributions this far apart have the AUC Phi(3.3 / sqrt 2).
	const [distance, truth, rate] = [3.3, 0.9902, 0.03];
	const draw: Draw = () => {
		const isRare = random() < rate;
		const logOdds = distance * (normal() + (isRare ? distance : -distance) / 2) + Math.log(rate / (1 - rate));
		return [sigmoid(rare === 1 ? logOdds : -logOdds), isRare ? rare : 1 - rare];
	};
	// Both members add the whole noise of a final evaluation that has only a part of epsilon 2.
	const runs = Array.from({ length: 100 }, () =>
		classQualityOf(...noised(tallied(drawn(2, 800, draw)), 4.2)),
	);
	const shown = runs.flatMap((run) => run?.auc ?? []);
	expect(shown.length).toBeGreaterThan(40);
	expect(coverage(shown, truth)).toBeGreaterThan(0.9);
});

it.each<[string, "auc" | "logLoss", number, Draw]>([
	[
		"false alarms",
		"logLoss",
		0.22,
		() => (random() < 0.01 ? [sigmoid(9), 0] : calibrated(0.7 * normal() - 2)),
	],
	["misses", "logLoss", 0.2, () => (random() < 0.01 ? [sigmoid(-9), 1] : calibrated(0.7 * normal()))],
	["high risks", "auc", 0.55, () => calibrated(random() < 0.01 ? 2 : 0.3 * normal() - 3.5)],
])("covers a group of 1 %% %s that the noise hides", { tags: "slow" }, (_, name, maxWidth, draw) => {
	const population = drawn(2, 100_000, draw);
	const losses = population.outputs.map((risk, row) => -Math.log(population.labels[row] ? risk : 1 - risk));
	const truth =
		name === "auc" ? measure(population).auc! : mean(losses.map((loss) => Math.min(LOSS_BOUND, loss)));

	const runs = Array.from(
		{ length: 150 },
		() => classQualityOf(...noised(tallied(drawn(2, 1000, draw))))![name]!,
	);
	expect(coverage(runs, truth)).toBeGreaterThan(0.9);
	expect(mean(runs.map(({ interval }) => interval[1] - interval[0]))).toBeLessThan(maxWidth);
});

it.each([
	[[-0.5, 0.5], 0.02],
	[[-0.44, 0.56], -0.01],
	[[-1.3, -0.95, -0.6, -0.2, 0.07, 0.45, 0.8, 1.31], 0.01],
])("covers the AUC of scores in clusters at %j, with a slope of %d within them", (clusters, slope) => {
	const predictions = drawn(2, 5000, () => {
		const [cluster, x] = [clusters[Math.floor(random() * clusters.length)]!, normal()];
		return [sigmoid(cluster + slope * x), Number(random() < sigmoid(cluster + 3 * x))];
	});
	const found = [classQualityOf(tallied(predictions), 0)!, classQualityOf(...noised(tallied(predictions)))!];
	expect(
		coverage(
			found.map(({ auc }) => auc),
			measure(predictions).auc!,
		),
	).toBe(1);
});

it("covers the AUC of a few scores, wherever they lie among the knots", () => {
	for (let run = 0; run < 60; run++) {
		const scores = Array.from({ length: 2 + (run % 3) }, () => sigmoid(0.4 * random()));
		const outputs = Array.from({ length: 1200 }, (_, row) => scores[row % scores.length]!);
		const predictions = { classes: 2, outputs, labels: outputs.map((score) => Number(score === scores[0])) };
		expect(coverage([classQualityOf(tallied(predictions), 0)!.auc], measure(predictions).auc!)).toBe(1);
	}
});

it("does not average the hidden order of close scores away over many classes", () => {
	const labels = Array.from({ length: 2000 }, (_, row) => row % 10);
	const outputs = labels.flatMap((label) =>
		Array.from({ length: 10 }, (_, k) => (k === label ? 0.10009 : 0.09999)),
	);
	expect(classQualityOf(tallied({ classes: 10, outputs, labels }), 0)!.auc!.interval[1]).toBe(1);
});

it("keeps the AUC's interval narrow for smooth scores", () => {
	const { interval } = classQualityOf(...noised(tallied(risks(20_000, 0))))!.auc!;
	expect(interval[1] - interval[0]).toBeLessThan(0.014);
});

function drawPrices(rows: number) {
	return drawn(0, rows, () => {
		const logPrice = 0.9 * normal();
		return [Math.exp(logPrice + 0.045), Math.exp(logPrice + 0.3 * normal())];
	});
}

it("keeps the R² of a strong model of a log-normal label whose bounds are 16 times too wide", {
	tags: "slow",
}, () => {
	const truth = measure(drawPrices(200_000)).r2!;
	const runs = Array.from(
		{ length: 40 },
		() => estimateValueQuality(...noised(tallied(drawPrices(4000), 16 * 40, 1)))!.r2,
	).filter((r2) => r2 !== undefined);
	expect(runs.length).toBeGreaterThan(30);
	expect(coverage(runs, truth)).toBeGreaterThan(0.9);
	expect(mean(runs.map(({ value }) => Math.abs(value - truth)))).toBeLessThan(0.05);
});

it("gives a useful AUC from the test set of 2,000 patients with 5 % events", { tags: "slow" }, () => {
	const drawPatients = (rows: number) => drawn(2, rows, () => calibrated(-4 + 1.65 * normal()));
	const truth = measure(drawPatients(100_000)).auc!;
	const runs = Array.from({ length: 100 }, () => classQualityOf(...noised(tallied(drawPatients(400))))!.auc);
	const shown = runs.filter((auc) => auc !== undefined);
	expect(shown.length).toBeGreaterThanOrEqual(95);
	expect(coverage(shown, truth)).toBeGreaterThanOrEqual(0.9);
	expect(mean(shown.map(({ interval }) => interval[1] - interval[0]))).toBeLessThan(0.4);
});

it.each<[string, Draw]>([
	[
		"an inverted model",
		() => ((logOdds) => [sigmoid(-7 - logOdds), calibrated(logOdds)[1]])(1.3 * normal() - 3.6),
	],
	[
		"a risk that rises at both ends",
		() => ((x) => [sigmoid(x - 3), calibrated(Math.max(1.5 * x, -0.9 * x) - 3.9)[1]])(normal()),
	],
	["a rare first class", () => calibrated(4 + 1.6 * normal())],
])("covers the AUC of few cases with %s", { tags: "slow" }, (_, draw) => {
	const runs = Array.from({ length: 60 }, () => classQualityOf(...noised(tallied(drawn(2, 600, draw))))!.auc);
	expect(coverage(runs, measure(drawn(2, 100_000, draw)).auc!)).toBeGreaterThan(0.86);
});
