/** The tables, notes and figures that show a model's performance. */
import { expect, it } from "vitest";
import { stackFigures } from "#src/charts/figure.ts";
import { svgTree } from "#src/charts/svgTree.ts";
import { drawPerformance } from "#src/jobs/results/performance/figures.ts";
import { explainPerformance } from "#src/jobs/results/performance/notes.ts";
import { formatColumn, formatEstimate, type ShownPerformance } from "#src/jobs/results/performance/shown.ts";
import { printPerformance } from "#src/jobs/results/performance/tables.ts";
import { measureSpread } from "#src/learning/performance/spread.ts";

const HOSTILE = '<script>alert("x")</script>';
const estimate = (value: number, reach = 0.02) => ({
	value,
	interval: [value - reach, value + reach],
	standardError: reach / 2,
});
const listTitles = (parts: readonly { readonly title: string }[]) => parts.map(({ title }) => title);

// Five groups of 200 records, with 4, 8, 16, 24 and 48 events.
const CLASSIFIER: ShownPerformance = {
	records: 1000,
	measures: { auc: estimate(0.72), meanObserved: estimate(0.1), accuracy: estimate(0.9) },
	calibration: [0.02, 0.04, 0.08, 0.12, 0.24].map((share) => ({
		records: 200,
		predicted: share,
		observed: estimate(share),
	})),
	decisionCurve: [0.05, 0.1, 0.2].map((threshold) => ({
		threshold,
		netBenefit: estimate(0.003 / threshold),
		treatAll: 0.1 - (0.9 * threshold) / (1 - threshold),
	})),
	sites: [
		{ name: HOSTILE, records: 500, measures: { auc: estimate(0.7) } },
		{ name: "South", records: 496, measures: { auc: estimate(0.75) } },
		{ name: "West", records: "<5", withheld: "it has too few records" },
	],
};

it("pools the BCG trials as metafor's rma does with the test of Knapp and Hartung", () => {
	// Colditz et al. (1994): the cases and the others among the vaccinated, and among the controls.
	const trials = [
		[4, 119, 11, 128],
		[6, 300, 29, 274],
		[3, 228, 11, 209],
		[62, 13536, 248, 12619],
		[33, 5036, 47, 5761],
		[180, 1361, 372, 1079],
		[8, 2537, 10, 619],
		[505, 87886, 499, 87892],
		[29, 7470, 45, 7232],
		[17, 1699, 65, 1600],
		[186, 50448, 141, 27197],
		[5, 2493, 3, 2338],
		[27, 16886, 29, 17825],
	] as const;
	const estimates = trials.map(([a, b, c, d]) => ({
		value: Math.log(a / (a + b) / (c / (c + d))),
		standardError: Math.sqrt(1 / a - 1 / (a + b) + 1 / c - 1 / (c + d)),
	}));
	const { mean, tau, iSquared, prediction } = measureSpread("calibrationIntercept", estimates)!;
	const found = [mean!.value, ...mean!.interval, tau! ** 2, iSquared];
	expect(found).toEqual([-0.7145, -1.1084, -0.3206, 0.3132, 0.9222].map((value) => expect.closeTo(value, 3)));
	// The quantile of t with 11 degrees of freedom, and the mean's standard error without the adjustment.
	expect(prediction![1]).toBeCloseTo(-0.7145 + 2.201 * Math.sqrt(0.3132 + 0.1798 ** 2), 3);
});

it("pools the AUCs of very unequal sites as metafor 3.8 does", () => {
	// From rma(test = "adhoc") on the logits.
	const errors = [0.004, 0.01, 0.03, 0.05, 0.09];
	const sites = [0.71, 0.78, 0.74, 0.9, 0.62].map((value, at) => ({ value, standardError: errors[at]! }));
	const { mean, tau, iSquared } = measureSpread("auc", sites)!;
	const expected = [0.744798, 0.647754, 0.822434, 0.225104, 0.887373];
	expect([mean!.value, ...mean!.interval, tau, iSquared]).toEqual(
		expected.map((value) => expect.closeTo(value, 5)),
	);
});

it("gives only the range if a site's AUC is perfect, and no prediction interval for two sites", () => {
	const perfect = [estimate(0.7), estimate(0.8), estimate(1, 0)];
	expect(measureSpread("auc", perfect)).toEqual({ sites: 3, lowest: 0.7, highest: 1 });
	expect(measureSpread("auc", perfect.slice(0, 2))).not.toHaveProperty("prediction");
	expect(measureSpread("auc", perfect.slice(0, 1))).toBeUndefined();
});

it.each([
	{ value: 1e300, standardError: 1 },
	{ value: 1, standardError: 1e-160 },
])("gives only the range if a site sends the false figures %o", (sent) => {
	const spread = measureSpread("calibrationSlope", [estimate(0.8), estimate(1), sent]);
	expect(spread).toEqual({ sites: 3, lowest: 0.8, highest: sent.value });
});

it("tabulates sites with their spread, and says what is withheld and that accuracy misleads", () => {
	const tables = printPerformance(CLASSIFIER, { isBrief: true });
	expect(listTitles(tables)).toEqual(["Performance", "Sites", "Spread between sites"]);
	expect(tables[1]!.rows[2]).toEqual(["West", "<5", "-"]);
	expect(tables[2]!.rows[0]!.slice(0, 3)).toEqual(["AUC", "2", "0.700 to 0.750"]);
	expect(JSON.stringify(printPerformance(CLASSIFIER, { hidesSites: true }))).not.toContain("South");
	expect(explainPerformance(CLASSIFIER).join(" ")).toMatch(
		/common class scores 90%.*West are withheld: it has too few/,
	);
});

it.each([
	[0.7, 0.641, 0.759, "0.70 (0.64 to 0.76)"],
	[-0.001, -0.19, -0.0001, "0.00 (-0.19 to 0.00)"],
	[1200, 1100.5, 1300.5, "1200 (1100 to 1301)"],
	[0.5, 0.5, 0.5, "0.500 (0.500 to 0.500)"],
	[1e-17, -1e-16, 1e-16, "0.00 (0.00 to 0.00)"],
])("writes %d and its interval with the same decimals", (value, low, high, text) => {
	expect(formatEstimate({ value, interval: [low, high] })).toBe(text);
});

it("gives a column the decimals of its narrowest interval", () => {
	expect(formatColumn([estimate(0.5, 0.25), undefined, estimate(0.75, 1 / 64), estimate(1, 0)])).toEqual([
		"0.500 (0.250 to 0.750)",
		null,
		"0.750 (0.734 to 0.766)",
		"1.000 (1.000 to 1.000)",
	]);
});

it("draws well-formed figures in which names stay text", () => {
	const figures = drawPerformance(CLASSIFIER);
	expect(listTitles(figures)).toEqual(["Discrimination and calibration", "Decision curve", "AUC by site"]);
	const stacked = stackFigures(figures);
	expect(stacked).not.toMatch(/<script|NaN|Infinity|undefined/);
	expect(JSON.stringify(svgTree(stacked))).toContain(JSON.stringify(HOSTILE));
});

it("draws no ROC curve from calibration groups of which one is withheld", () => {
	const figures = drawPerformance({ ...CLASSIFIER, calibration: CLASSIFIER.calibration!.slice(1) });
	expect(figures[0]!.title).toBe("Calibration");
});

it("draws a regression's observed values, and a survival model's horizons", () => {
	const { calibration } = CLASSIFIER;
	const regression = { measures: { r2: estimate(0.4) }, calibration };
	expect(listTitles(drawPerformance(regression))).toEqual(["Observed against predicted values"]);
	const horizons = [30, 90, 365].map((time) => ({ time, measures: {}, calibration }));
	const figures = drawPerformance({ measures: { concordance: estimate(0.7) }, horizons });
	expect(figures.map(({ svg }) => svg.match(/At time \d+/g))).toEqual([
		["At time 30", "At time 90"],
		["At time 365"],
	]);
});
