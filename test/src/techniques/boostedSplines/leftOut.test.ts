/** Validation by leaving out each site, on whole jobs. */
import { beforeAll, describe, expect, it } from "vitest";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { presentJob } from "#src/catalog/techniques.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import { decodeTime, isEvent } from "#src/data/survivalLabel.ts";
import { measurePerformance } from "#src/learning/performance/index.ts";
import { planFromRows, type Question } from "#src/learning/performance/localPlan.ts";
import { concatenateRows, runOnRows, type ScoredRows } from "#src/learning/performance/localRows.ts";
import type { GuardedPerformance } from "#src/learning/performance/pooled/result.ts";
import type { Measures } from "#src/learning/performance/report.ts";
import { predictRisks } from "#src/learning/survival/survivalForm.ts";
import type { ResolvedSplineJob } from "#src/techniques/boostedSplines/job/splineJob.ts";
import { decodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import { predict } from "#src/techniques/boostedSplines/model/model.ts";
import {
	decodeJobState,
	type JobStateIn,
	readModels,
} from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { addSpread } from "#src/techniques/boostedSplines/validation/report.ts";
import { buildClinicSchema } from "#testnet/simulate/clinicTable.ts";
import { loadSites, resolveJob, runJob } from "./jobs.ts";

type Run = ReturnType<typeof runJob>;

const features = ["age", "crp", "ward"];
const BINARY: Question = { task: "classification", thresholds: [0.5] };

function resolveValidation(data: object = {}): ResolvedSplineJob {
	return resolveJob({ features, ...data }, buildClinicSchema("clinic"), { leaveSitesOut: true });
}

function readFolds({ fitted }: Run): (Uint8Array | undefined)[] {
	const { folds } = decodeJobState(fitted) as JobStateIn<"testing">;
	return folds.map((fold) => (fold.status === "fitted" ? fold.final : undefined));
}

function scoreSites(run: Run, sites: readonly CodedRecords[]): ScoredRows[] {
	return readFolds(run).flatMap((model, site) => {
		const { features: codes, labels } = sites[site]!;
		return model === undefined ? [] : { predictions: [predict(decodeModel(model), codes)], outcomes: labels };
	});
}

function measureDirectly(rows: ScoredRows, question: Question) {
	return runOnRows(rows, measurePerformance(planFromRows(rows, question)));
}

/** Every measure that the direct computation has must agree within `tolerance` standard errors. */
function expectMeasures(
	actual: Measures | undefined,
	direct: Measures,
	names: readonly (keyof Measures)[],
	tolerance = 0.1,
): void {
	for (const name of names) {
		const { value, standardError } = direct[name]!;
		expect(Math.abs(actual![name]!.value - value), name).toBeLessThan(tolerance * standardError);
		expect(actual![name]!.standardError / standardError, name).toBeCloseTo(1, 1);
	}
}

const readPooled = ({ answer }: Run) => answer.leftOut!.pooled as GuardedPerformance;
const listReasons = ({ answer }: Run) => answer.leftOut!.sites.map(({ withheld }) => withheld);

function printAnswer(spec: ResolvedSplineJob, { answer }: Run): string {
	return JSON.stringify(presentJob(spec, { answer, contributors: 3, nameOf: (peer) => peer }).result);
}

/** Returns a site in which only the first records have the outcome. */
function withEvents(site: CodedRecords, events: number): CodedRecords {
	return { ...site, labels: site.labels.map((_, row) => Number(row < events)) };
}

describe("a classifier at four sites", () => {
	const spec = resolveValidation();
	const LEADING = ["auc", "calibrationIntercept", "calibrationSlope"] as const;
	let sites: CodedRecords[];
	let run: Run;
	beforeAll(async () => {
		sites = await loadSites(spec, [300, 250, 200, 200]);
		run = runJob(spec, sites);
	});

	it("has the final model and the test figures of the same job without the option", () => {
		const plain = runJob(resolveJob({ features }), sites);
		expect(equalBytes(readModels(run.state).final, readModels(plain.state).final)).toBe(true);
		expect([run.answer.test, run.metrics]).toEqual([plain.answer.test, plain.metrics]);
	});

	it.each([0, 3])("fits the model of a plain training on the sites other than %d", (site) => {
		const plain = runJob(resolveJob({ features }), sites.toSpliced(site, 1));
		expect(equalBytes(readFolds(run)[site]!, readModels(plain.state).final)).toBe(true);
	});

	it("reports the figures that one file of the same predictions gives", () => {
		const scored = scoreSites(run, sites);
		const direct = measureDirectly(concatenateRows(scored), BINARY);
		expect(readPooled(run)).toMatchObject({ records: 950, events: direct.events });
		expectMeasures(readPooled(run).measures, direct.measures, [...LEADING, "brier", "logLoss"]);
		for (const [site, rows] of scored.entries())
			expectMeasures(
				run.answer.leftOut!.sites[site]!.measures,
				measureDirectly(rows, BINARY).measures,
				LEADING,
			);
	});

	it("keeps a site's labels and values out of its own model, and shows that the site is miscalibrated", () => {
		const { labels, features: codes } = sites[1]!;
		const changed = sites.with(1, {
			...sites[1]!,
			labels: labels.map((label, row) => (row % 2 === 0 ? 0 : label)),
			features: codes.map((code, at) => (at % (5 * features.length) === 0 ? code + 0.5 : code)),
		});
		const other = runJob(spec, changed);
		const isSame = readFolds(other).map((model, site) => equalBytes(model!, readFolds(run)[site]!));
		expect(isSame).toEqual([false, true, false, false]);

		const { sites: rows, spread } = addSpread(other.answer).leftOut!;
		expect(rows[1]!.measures!.calibrationIntercept!.interval[1]).toBeLessThan(-0.7);
		const findTau = (all: typeof spread) => all!.find(({ label }) => label === "calibration intercept")!.tau!;
		expect(findTau(spread)).toBeGreaterThan(0.6);
		expect(findTau(addSpread(run.answer).leftOut!.spread)).toBeLessThan(0.3);
	});

	it("gives the same state if every member keeps restarting", () => {
		expect(equalBytes(runJob(spec, sites, { restartEvery: 7 }).state, run.state)).toBe(true);
		expect(equalBytes(runJob(spec, sites, { restartEvery: 1, from: run.fitted }).state, run.state)).toBe(
			true,
		);
	});

	it("sends neither the row that a policy withholds nor a second one, and keeps the pooled figures", () => {
		const one = runJob(spec, sites, { from: run.fitted, withholding: [2] });
		expect(listReasons(one)).toEqual(["complement", undefined, "policy", undefined]);
		expect(one.answer.leftOut!.sites[2]).toEqual({ site: "site2", withheld: "policy" });
		expect(readPooled(one)).toEqual(readPooled(run));
		// The last sum holds the four rows, and a flag of two words.
		const words = (one.lastTotals.length - 2) / 4;
		const isSent = sites.map((_, site) =>
			one.lastTotals.subarray(site * words, (site + 1) * words).some(Boolean),
		);
		expect(isSent).toEqual([false, true, false, true]);
		expect(printAnswer(spec, one)).toContain("Metrics for site2 are withheld: its policy");
	});

	it.each([
		[
			[1, 2],
			[undefined, "policy", "policy", undefined],
		],
		[
			[0, 1, 2, 3],
			["policy", "policy", "policy", "policy"],
		],
	])("withholds no further row if the sites %j withhold theirs", (withholding, reasons) => {
		const some = runJob(spec, sites, { from: run.fitted, withholding });
		expect(listReasons(some)).toEqual(reasons);
		expect(readPooled(some)).toEqual(readPooled(run));
	});

	it.each([
		[9, ["complement", undefined, undefined, "small_cell"]],
		[10, [undefined, undefined, undefined, undefined]],
	])("applies the smallest cell of 10 to a site with %d events", (events, reasons) => {
		const few = runJob(spec, sites.with(3, withEvents(sites[3]!, events)), { from: run.fitted });
		expect(listReasons(few)).toEqual(reasons);
	});

	it("counts every row equally, as the fit does, and clusters by person", () => {
		// Persons have one row and four rows in turn.
		const findStart = (person: number) => 5 * (person >> 1) + (person % 2);
		const grouped = sites.map((site) => ({
			...site,
			personStarts: Uint32Array.from({ length: 0.4 * site.rows + 1 }, (_, person) => findStart(person)),
		}));
		const ofPersons = runJob(spec, grouped, { from: run.fitted });
		const rows = concatenateRows(scoreSites(run, sites));
		const units = rows.outcomes.map((_, row) => 2 * Math.floor(row / 5) + Math.min(1, row % 5));
		const direct = measureDirectly({ ...rows, units }, BINARY);
		expect(readPooled(ofPersons)).toMatchObject({ records: 950, units: 380 });
		expectMeasures(readPooled(ofPersons).measures, direct.measures, LEADING);
	});
});

describe("a site that cannot be left out", () => {
	const spec = resolveValidation();

	it("is reported if the others lack a class, and is not in the pooled figures", async () => {
		const [large, second, third] = await loadSites(spec, [300, 100, 100]);
		const run = runJob(spec, [large!, withEvents(second!, 3), withEvents(third!, 3)]);
		expect(listReasons(run)).toEqual(["too_few_records", "small_cell", "small_cell"]);
		expect(run.answer.leftOut!.pooled).toEqual({ refused: "few_outcomes" });
		expect(run.metrics.auc).toBeDefined();
		expect(printAnswer(spec, run)).toContain("site0 are withheld: the other sites have too few records");
	});

	it("is reported if the others' labels are all equal", async () => {
		const ofCosts = resolveValidation({ label: "cost" });
		const sites = await loadSites(ofCosts, [300, 100, 100]);
		for (const { labels } of sites.slice(1)) labels.fill(50);
		const run = runJob(ofCosts, sites);
		expect(listReasons(run)[0]).toBe("constant");
		expect(printAnswer(ofCosts, run)).toContain("site0 are withheld: the other sites' labels");
	});

	it("leaves no pooled figures that are those of one site which withholds them", async () => {
		const sites = await loadSites(spec, [300, 45]);
		const run = runJob(spec, sites);
		expect(listReasons(run)).toEqual(["too_few_records", undefined]);
		expect(readPooled(run).records).toBe(45);
		const withheld = runJob(spec, sites, { from: run.fitted, withholding: [1] });
		expect(withheld.answer.leftOut!.pooled).toEqual({ refused: "single_site" });
	});

	it.each([
		[9, 0],
		[10, 3],
	])("with a site of %d records, %d folds are fitted", async (rows, folds) => {
		const run = runJob(spec, await loadSites(spec, [150, 150, rows]));
		expect(readFolds(run).filter(Boolean)).toHaveLength(folds);
		expect(run.answer.fitted.records).toBe(300 + rows);
		expect(printAnswer(spec, run).includes("Leave-one-site-out validation was skipped")).toBe(folds === 0);
	});
});

describe("other labels", () => {
	const SITE_ROWS = [250, 200, 150];

	it("a regression keeps its final model if an extreme label makes only some sums repeat", async () => {
		const spec = resolveValidation({ label: "cost" });
		const sites = await loadSites(spec, SITE_ROWS);
		sites[2]!.labels[sites[2]!.heldOut!.indexOf(1)] = 4e9;
		const run = runJob(spec, sites);
		const plain = runJob(resolveJob({ label: "cost", features }), sites);
		expect(equalBytes(readModels(run.state).final, readModels(plain.state).final)).toBe(true);

		const direct = measureDirectly(concatenateRows(scoreSites(run, sites)), { task: "regression" });
		expectMeasures(readPooled(run).measures, direct.measures, ["meanAbsoluteError", "calibrationIntercept"]);
	});

	it("each of several classes has its name", async () => {
		const spec = resolveValidation({ label: "ward", features: ["age", "crp"] });
		const run = runJob(spec, await loadSites(spec, SITE_ROWS));
		expect(readPooled(run).classes).toHaveLength(4);
		expect(printAnswer(spec, run)).toContain("geriatrics");
	});

	it("a survival model is measured at its horizons, on the risks of each site's own model", async () => {
		const spec = resolveValidation({ time: "days", event: "died", horizons: [365] });
		const sites = await loadSites(spec, SITE_ROWS);
		const run = runJob(spec, sites);
		const scored = scoreSites(run, sites).map(({ predictions: [scores], outcomes }, site): ScoredRows => {
			const risks = predictRisks(decodeModel(readFolds(run)[site]!).baseline!, scores!, [365]);
			const events = outcomes.map((label) => Number(isEvent(label)));
			return { predictions: [risks], scores: risks, outcomes: events, times: outcomes.map(decodeTime) };
		});
		const question = { task: "survival", horizons: [365] } as const;
		const direct = measureDirectly(concatenateRows(scored), question);
		const { measures, horizons } = readPooled(run);
		// The direct computation orders single times, which the sites reveal only in groups.
		expectMeasures(measures, direct.measures, ["concordance"], 0.15);
		expectMeasures(horizons![0]!.measures, direct.horizons![0]!.measures, ["auc", "brier", "meanObserved"]);
		const own = measureDirectly(scored[0]!, question);
		expectMeasures(run.answer.leftOut!.sites[0]!.measures, own.measures, ["concordance"]);
	});
});
