import { beforeEach, expect, it } from "vitest";
import { computeCappedTruth, type Truth } from "#bench/metrics/truth.ts";
import { measure } from "#src/analysis/measures.ts";
import { metricsText, percentText, scoreText } from "#src/techniques/training/evaluation/metricText.ts";
import {
	intervalNote,
	leadMargin,
	qualityRows,
	verdictsOn,
} from "#src/techniques/training/evaluation/qualityText.ts";
import { drawn, mean, normal, random, reseed, shown, sigmoid } from "./simulatedEvaluation.ts";

type Shown = ReturnType<typeof shown>;
const shareOf = (runs: number, holds: () => boolean) =>
	mean(Array.from({ length: runs }, () => Number(holds())));
const says = (metrics: Shown, pattern: RegExp) => verdictsOn(metrics).some((text) => pattern.test(text));

beforeEach(reseed);

type Draw = () => [prediction: number, label: number];
const ordinary: Draw = () => {
	const signal = normal();
	return [signal, signal + 0.7 * normal()];
};
const wildPredictions: Draw = () => {
	const signal = normal();
	return [random() < 0.01 ? signal + 15 : signal, signal + 0.5 * normal()];
};
const largeLabels: Draw = () => {
	const signal = random() < 0.005 ? 100 * (1 + random()) : 0.2 * normal();
	return [signal, signal + 2 * normal()];
};
const claims: Draw = () => {
	const logCost = 5 + 2.2 * Number(random() < 0.25) + 0.5 * random();
	return [Math.exp(logCost + 0.78), Math.exp(logCost + 1.25 * normal())];
};
const outliers: Draw = () => {
	const signal = 2.5 * normal();
	return [signal, signal + normal() + 30 * Number(random() < 0.006)];
};
const rareCosts: Draw = () => [0.01, Number(random() < 0.027) * Math.exp(8 + 0.5 * normal())];
const skewed: Draw = () => {
	const signal = 0.9 * normal();
	return [Math.exp(signal + 0.045) - 1, Math.exp(signal + 0.3 * normal()) - 1];
};

it("does not call a regression useless that predicts rare large labels", () => {
	expect(measure(drawn(0, 50_000, largeLabels)).r2).toBeGreaterThan(0.95);
	expect(shareOf(30, () => says(shown(drawn(0, 3000, largeLabels), { width: 2048 }), /no better/))).toBe(0);
});

it("blames a missing R² on constant labels only if they are", () => {
	const runs = Array.from({ length: 10 }, () => shown(drawn(0, 900, claims), { width: 16_384 }));
	const hidden = runs.filter(({ r2, extremeError }) => r2 === undefined && extremeError === undefined);
	expect(hidden.length).toBeGreaterThan(0);
	for (const metrics of hidden)
		expect(verdictsOn(metrics)).toEqual([expect.stringContaining("the noise, or a few very large labels")]);

	const constant = drawn(0, 900, () => [1, 0]);
	expect(says(shown(constant, { width: 16, multiplier: 0 }), /from a constant/)).toBe(true);
});

it("does not pass a regression whose rare wild predictions make it worse than the mean", {
	tags: "slow",
}, () => {
	expect(measure(drawn(0, 50_000, wildPredictions)).r2).toBeLessThan(-0.8);
	const isPassed = (draw: Draw) => () =>
		verdictsOn(shown(drawn(0, 1000, draw), { width: 2048 })).length === 0;
	expect(shareOf(200, isPassed(wildPredictions))).toBeLessThan(0.1);
	expect(shareOf(100, isPassed(ordinary))).toBeGreaterThan(0.85);
});

it.each([
	["ordinary records", 1000, ordinary],
	["a skewed label", 1000, skewed],
	["a log-normal cost", 1200, claims],
	["a few outliers", 1000, outliers],
	["a prediction of zero for rare costs", 500, rareCosts],
])("covers a regression's measures on new records: %s", { tags: "slow" }, (_, rows, draw) => {
	const population = drawn(0, 100_000, draw);
	const starts = Uint32Array.from({ length: population.labels.length + 1 }, (_, row) => row);
	const width = mean(population.labels) > 50 ? 2 ** 17 : 2 ** 11;
	const truths = new Map<string, Truth>();
	const runs = Array.from({ length: 80 }, () => {
		const run = shown(drawn(0, rows, draw), { width });
		const caps = { errorCap: run.errorCap!, gainCap: run.gainCap!, centre: 0 };
		const truth = truths.getOrInsertComputed(JSON.stringify(caps), () =>
			computeCappedTruth(population, starts, caps),
		);
		return { run, truth };
	});
	const names = { r2: "R²", meanError: "mean absolute error", bias: "bias" } as const;
	for (const [field, name] of Object.entries(names)) {
		const misses = runs.filter(({ run, truth }) => {
			const [low = -Infinity, high = Infinity] = run[`${field as keyof typeof names}Interval`] ?? [];
			return truth[name]! < low || high < truth[name]!;
		});
		expect(misses.length, name).toBeLessThanOrEqual(8);
	}
	expect(runs.every(({ run }) => run.meanError !== undefined)).toBe(true);
});

it.each([
	["a few outliers", 1000, outliers],
	["rare costs", 500, rareCosts],
])("names the cap beside every figure with noise, and warns of no bias: %s", (_, rows, draw) => {
	for (let run = 0; run < 10; run++) {
		const metrics = shown(drawn(0, rows, draw), { width: 20_000 });
		const cap = `errors capped at ${Number(metrics.errorCap!.toPrecision(3))}`;
		expect(qualityRows(metrics).length).toBeGreaterThanOrEqual(2);
		for (const { measure } of qualityRows(metrics)) expect(measure).toContain(cap);
		expect(scoreText(metrics)).toContain(cap);
		expect(says(metrics, /too (low|high)/)).toBe(false);
	}
});

it("raises the cap with the number of records, until it hides nothing", () => {
	const [few, many] = [1000, 200_000].map((rows) => shown(drawn(0, rows, outliers), { width: 64 }));
	expect(few!.errorCap).toBeLessThanOrEqual(8);
	expect(many!.errorCap).toBeGreaterThanOrEqual(32);
	expect(many!.r2).toBeCloseTo(measure(drawn(0, 200_000, outliers)).r2!, 1);
});

it("gives the absolute error's baseline without noise", () => {
	const population = drawn(0, 20_000, claims);
	const median = population.labels.toSorted((a, b) => a - b)[10_000]!;
	const baseline = mean(population.labels.map((label) => Math.abs(label - median)));
	const { baselineError } = shown(population, { width: 2 ** 20, centre: 1400, multiplier: 0 });
	expect(baselineError! / baseline).toBeCloseTo(1, 1);
});

it("keeps a mean within the label's bounds", () => {
	const nearZero = drawn(0, 200, () => [0, Number(random() < 0.005)]);
	const metrics = shown(nearZero, { width: 100, lowestLabel: 0, centre: 10, multiplier: 0 });
	expect([metrics.meanLabelInterval![0], metrics.meanPredictionInterval![0]]).toEqual([0, 0]);
});

it("covers the R² of an overconfident model", { tags: "slow" }, () => {
	const overconfident: Draw = () => {
		const label = Math.sqrt(12) * (random() - 0.5);
		return [label + 0.75 * normal(), label];
	};
	const covers = () => {
		const [low, high] = shown(drawn(0, 1000, overconfident), { width: 64, multiplier: 0 }).r2Interval!;
		return low <= 1 - 0.75 ** 2 && 1 - 0.75 ** 2 <= high;
	};
	expect(shareOf(200, covers)).toBeGreaterThan(0.91);
});

it("keeps R² narrow for a label without a tail", () => {
	const isNarrow = () => (shown(drawn(0, 1000, ordinary), { width: 12 }).r2Interval?.[0] ?? 0) > 0.5;
	expect(shareOf(60, isNarrow)).toBeGreaterThan(0.85);
});

it("shows only the capped error of a regression that version 0.4.0 measured with noise", () => {
	const useless = drawn(0, 20_000, () => [0, normal()]);
	const current = shown(useless, { width: 16 });
	const released = { ...current, coversSampling: undefined, errorCap: 4 };
	const measures = (metrics: Shown) => qualityRows(metrics).map((row) => row.measure);
	expect(released.r2).toBeDefined();
	expect(measures(released)).toEqual(["mean absolute error, errors capped at 4"]);
	expect(scoreText(released)).toMatch(/^off by [^R]*errors capped at 4$/);
	expect(intervalNote(released, { hasNoise: true })).toMatch(/Each error is capped at 4\.$/);
	expect(verdictsOn(released)).toEqual([expect.stringContaining("as version 0.4.0 does")]);
	expect(measures(current)).toEqual(
		["R²", "mean absolute error", "mean of prediction minus label"].map(
			(name) => `${name}, errors capped at ${current.errorCap}`,
		),
	);
	expect(verdictsOn(current)[0]).toMatch(/^On typical records/);
	expect(verdictsOn(shown(useless, { width: 16, multiplier: 0 }))[0]).toMatch(
		/no better than predicting the mean/,
	);
});

it("leads with discrimination and calibration if one class has more than 80 % of the records", () => {
	const metrics = { testRecords: 900, accuracy: 0.81, evaluationLoss: 0.4, auc: 0.7, meanPredicted: 0.21 };
	const rare = { ...metrics, majorityAccuracy: 0.801, observedRate: 0.199 };
	expect(qualityRows(rare).map((row) => row.measure)).toEqual([
		"AUC",
		"mean predicted risk",
		"log loss",
		"accuracy",
	]);
	expect(qualityRows(rare).at(-1)!.baseline).toContain("misleading for imbalanced classes");
	expect(metricsText(rare)).toBe("AUC 0.7  predicted 21.0 %, observed 19.9 %  loss 0.4");
	expect(metricsText({ ...rare, majorityAccuracy: 0.799 })).toBe("AUC 0.7  accuracy 81.0 %  loss 0.4");
});

it("shows no AUC whose interval covers most of the scale", () => {
	const metrics = { testRecords: 470, accuracy: 0.95, auc: 0.3, aucInterval: [0, 1] } as const;
	expect(qualityRows(metrics).map((row) => row.measure)).toEqual(["accuracy"]);
	expect(scoreText(metrics)).not.toContain("AUC");
	expect(verdictsOn(metrics)[0]).toMatch(/^The AUC is unknown/);
});

it("gives a regression's mean prediction beside the mean label, and warns of a bias", () => {
	const low = drawn(0, 5000, () => {
		const [prediction, label] = ordinary();
		return [prediction + 49.5, label + 50];
	});
	const exact = shown(low, { width: 100, centre: 49, multiplier: 0 });
	expect(exact.meanPrediction).toBeCloseTo(mean(low.outputs), 3);
	expect(exact.meanLabel).toBeCloseTo(mean(low.labels), 3);
	expect(qualityRows(exact)[2]).toMatchObject({
		model: expect.stringMatching(/^49\.[45]/),
		baseline: expect.stringMatching(/the mean label$/),
	});
	expect(verdictsOn(exact)).toEqual([expect.stringMatching(/predictions are too low, by 0\.[45]/)]);
	expect(qualityRows({ ...exact, meanLabel: undefined })[2]!.model).toMatch(/^-0\.[45]/);
	expect(says(shown(drawn(0, 5000, skewed), { width: 640 }), /too (low|high)/)).toBe(false);
});

it("describes the risk of the event, also if that is the common class", () => {
	const common = drawn(2, 5000, () => {
		const risk = sigmoid(3 + normal());
		return [(1 + risk) / 2, Number(random() < risk)];
	});
	const [metrics, label] = [shown(common, { multiplier: 0 }), { kind: "class", classes: ["bad", "good"] }];
	expect(qualityRows(metrics, label).find(({ measure }) => measure.includes("risk"))).toMatchObject({
		measure: 'mean predicted risk of "good"',
		model: expect.stringMatching(/^9[67]/),
	});
	expect(verdictsOn(metrics, label)).toEqual([
		expect.stringContaining('too high: the mean predicted risk of "good"'),
	]);
});

it("gives two standard errors of the lead over the majority class", { tags: "slow" }, () => {
	const draw = (): [number, number] => {
		const risk = sigmoid(-0.5 + 3 * normal());
		return [risk, Number(random() < risk)];
	};
	const runs = Array.from({ length: 200 }, () => shown(drawn(2, 500, draw)));
	const leads = runs.map((run) => run.accuracy! - run.majorityAccuracy!);
	const deviation = Math.sqrt(mean(leads.map((lead) => (lead - mean(leads)) ** 2)));
	expect(mean(runs.map((run) => leadMargin(run)!)) / deviation).toSatisfy(
		(ratio: number) => ratio > 1.8 && ratio < 2.7,
	);
	expect(leadMargin({ ...runs[0], tooNoisy: true })).toBeUndefined();
});

it.each([
	[10, 300],
	[21, 500],
	[50, 1000],
])("warns of a constant model of %d classes on %d test records", { tags: "slow" }, (classes, rows) => {
	const shares = Array.from({ length: classes }, (_, k) => (k === 0 ? 0.8 : 0.2 / (classes - 1)));
	const label = { kind: "class", classes: shares.map(String) };
	const draw = (): [number[], number] => [
		shares,
		random() < 0.8 ? 0 : 1 + Math.floor(random() * (classes - 1)),
	];
	const runs = Array.from({ length: 12 }, () => shown(drawn(classes, rows, draw)));
	for (const metrics of runs) expect(verdictsOn(metrics, label)[0]).toMatch(/no better|do not show whether/);
	expect(Math.abs(mean(runs.map(({ majorityAccuracy }) => majorityAccuracy!)) - 0.8)).toBeLessThan(0.03);
});

it.each([0, 2.2])(
	"measures a calibrated model of a very rare class, at noise multiplier %d",
	(multiplier) => {
		const predictions = drawn(2, 300_000, () => {
			const risk = sigmoid(-10 + 1.5 * normal());
			return [risk, Number(random() < risk)];
		});
		const metrics = shown(predictions, { multiplier });
		expect.soft(metrics.meanPredictedInterval![0]).toBeLessThan(1.05 * mean(predictions.outputs));
		expect.soft(verdictsOn(metrics)).toEqual([]);
	},
);

it("covers the mean risk of a model with a small group at high risk", { tags: "slow" }, () => {
	const draw = (): [number, number] => {
		const risk = sigmoid(random() < 0.01 ? 2 + normal() : -5 + 0.5 * normal());
		return [risk, Number(random() < risk)];
	};
	const truth = mean(drawn(2, 200_000, draw).outputs);
	const covers = () => {
		const [low, high] = shown(drawn(2, 2000, draw)).meanPredictedInterval!;
		return low <= truth && truth <= high;
	};
	expect(shareOf(100, covers)).toBeGreaterThan(0.85);
});

it("warns of a model whose interval ends below a useful lead", () => {
	expect(verdictsOn({ testRecords: 1e5, auc: 0.506, aucInterval: [0.502, 0.51] })[0]).toMatch(
		/barely better than chance/,
	);
	expect(verdictsOn({ testRecords: 1e5, meanError: 1, r2: 0.002, r2Interval: [0.001, 0.003] })[0]).toMatch(
		/barely better/,
	);
	expect(verdictsOn({ testRecords: 1e5, auc: 0.59, aucInterval: [0.58, 0.6] })).toEqual([]);
});

it("warns of a log loss that is clearly above its baseline", () => {
	const ranking = { testRecords: 1900, auc: 0.7, aucInterval: [0.65, 0.75], baselineLoss: 0.33 } as const;
	const at = (evaluationLoss: number, low: number, high: number) =>
		({ ...ranking, evaluationLoss, evaluationLossInterval: [low, high] }) as const;
	expect(verdictsOn(at(0.41, 0.34, 0.48))).toEqual([
		expect.stringMatching(/worse than a constant.*log loss 0.41 \(0.34 to 0.48\) against 0.330\./),
	]);
	expect(verdictsOn(at(0.41, 0.33, 0.49))).toEqual([]);
	expect(verdictsOn(at(0.335, 0.333, 0.337))).toEqual([]);
	expect(verdictsOn({ ...at(0.41, 0.34, 0.48), lossTooNoisy: true })).toEqual([]);
});

it.each([2, 5])(
	"rarely calls the true shares of %d classes worse than a constant",
	{ tags: "slow" },
	(classes) => {
		const shares = Array.from({ length: classes }, (_, k) => (k === 0 ? 0.9 : 0.1 / (classes - 1)));
		const draw = (): [number | number[], number] => [
			classes === 2 ? 0.1 : shares,
			random() < 0.9 ? 0 : 1 + Math.floor(random() * (classes - 1)),
		];
		expect(shareOf(100, () => says(shown(drawn(classes, 1000, draw)), /worse than a constant/))).toBeLessThan(
			0.05,
		);
	},
);

it("does not cap the log loss at 8 without noise", () => {
	const mistaken = drawn(2, 100, () => [Math.exp(-20), 1]);
	const metrics = shown(mistaken, { multiplier: 0, maxLogLoss: 36 });
	expect(metrics.evaluationLoss).toBeCloseTo(20, 3);
	expect(intervalNote(metrics, { hasNoise: false })).not.toContain("capped");
});

it("caps the log loss of a certain mistake with noise, and says so", () => {
	const metrics = shown(drawn(2, 20_000, () => [0, Number(random() < 0.5)]));
	expect(metrics.evaluationLoss).toBeCloseTo(8 * metrics.observedRate!, 1);
	expect(intervalNote(metrics, { hasNoise: true })).toContain("log loss is capped at 8");
});

it("names the metrics that the noise hides, and states no cap for a hidden log loss", () => {
	const setting = { hasNoise: true, label: { kind: "class", classes: ["no", "yes"] } };
	const whole = {
		...{ testRecords: 840, coversSampling: true, accuracy: 0.94, accuracyInterval: [0.9, 0.97] as const },
		...{ auc: 0.9, evaluationLoss: 0.2, calibrationIntercept: 0, calibrationSlope: 1 },
	};
	expect(intervalNote(whole, setting)).toMatch(/log loss is capped at 8\.$/);

	const hidden = {
		...whole,
		lossTooNoisy: true,
		calibrationIntercept: undefined,
		calibrationSlope: undefined,
	};
	expect(intervalNote(hidden, setting)).toMatch(
		/records\. Not shown, .* noise: the log loss, the calibration intercept, the calibration slope\.$/,
	);
	expect(intervalNote({ ...hidden, coversSampling: undefined }, setting)).toMatch(/: the log loss\.$/);
	expect(intervalNote({ ...whole, aucInterval: [0, 1] }, setting)).toMatch(/: the AUC\.$/);
});

it("shows only the interval of an estimate at the end of its range", () => {
	const figures = (metrics: Parameters<typeof qualityRows>[0]) =>
		qualityRows(metrics).map((row) => row.model);
	expect(figures({ auc: 1, aucInterval: [0.762, 1], accuracy: 1, accuracyInterval: [0.85, 1] })).toEqual([
		"0.76 to 1.00",
		"85 to 100 %",
	]);
	expect(figures({ r2: 1, r2Interval: [0.6, 1], meanError: 0, meanErrorInterval: [0, 3] })).toEqual([
		"0.60 to 1.00",
		"0.0 to 3.0",
	]);
	expect(figures({ auc: 0.998, aucInterval: [0.762, 1] })).toEqual(["0.76 to 1.00"]);
	expect(figures({ auc: 0.99, aucInterval: [0.762, 1] })).toEqual(["0.99 (0.76 to 1.00)"]);
});

it("shows only the interval of a vague AUC or of a mean that the tail decides, and names the exact evaluation", () => {
	const vague = { testRecords: 540, accuracy: 0.95, auc: 0.56, aucInterval: [0.3, 0.84] } as const;
	expect(qualityRows(vague)[0]!.model).toBe("0.30 to 0.84");
	expect(verdictsOn(vague)[0]).toContain(
		"AUC 0.30 to 0.84. An organization that has records can measure the model",
	);
	const means = {
		meanError: 9,
		meanLabel: 33,
		meanLabelInterval: [22, 79],
		meanPrediction: 25,
		meanPredictionInterval: [20, 30],
	} as const;
	expect(qualityRows(means)[1]).toMatchObject({
		model: "25 (20 to 30)",
		baseline: "22 to 79, the mean label",
	});
});

it("does not round a rare share to nothing", () => {
	expect([0, 0.00014, 0.057, 0.99986, 1].map((share) => percentText(share))).toEqual([
		"0.0 %",
		"0.014 %",
		"5.7 %",
		"99.986 %",
		"100.0 %",
	]);
});

it("judges a model with two distinct scores by its log loss", () => {
	const isDoubted = (isUseful: boolean) => () => {
		const predictions = drawn(2, 5000, () => {
			const risk = random() < 0.5 ? 0.05 : 0.4;
			return [risk, Number(random() < (isUseful ? risk : 0.225))];
		});
		return says(shown(predictions), /do not show whether|no better/);
	};
	expect(shareOf(20, isDoubted(true))).toBeLessThan(0.2);
	expect(shareOf(20, isDoubted(false))).toBe(1);
});

it("keeps trailing zeros, and names the class of an intercept whose sign it has changed", () => {
	const metrics = {
		auc: 0.97,
		aucInterval: [0.941, 0.996],
		evaluationLoss: 0.2,
		evaluationLossInterval: [0.1, 0.29],
		baselineLoss: 0.6,
		meanPredicted: 0.7,
		meanPredictedInterval: [0.65, 0.76],
		observedRate: 0.75,
		observedRateInterval: [0.7, 0.81],
		calibrationIntercept: 0.3,
		calibrationInterceptInterval: [0.1, 0.5],
	} as const;
	expect(qualityRows(metrics, { kind: "class", classes: ["sick", "well"] })).toMatchObject([
		{ model: "0.970 (0.941 to 0.996)" },
		{ model: "0.20 (0.10 to 0.29)", baseline: "0.600, predicting the base rate" },
		{ measure: 'mean predicted risk of "well"' },
		{ measure: "calibration intercept", model: "0.30 (0.10 to 0.50)" },
	]);
});
