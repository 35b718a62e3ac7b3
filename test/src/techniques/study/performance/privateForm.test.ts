/** The analysis `model_performance` with differential privacy, through the kernel's clipping and noise. */
import { expect, it } from "vitest";
import { createDraws, drawRows, NOISED_POPULATIONS } from "#bench/metrics/noisedPopulations.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { writeSentence } from "#src/techniques/study/findings/table.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { PerformanceSpec } from "#src/techniques/study/performance/keys.ts";
import { performanceKind } from "#src/techniques/study/performance/kind.ts";
import { measure } from "#test/src/learning/performance/measure.ts";
import { type FilledColumn, runPrivate, type Split, splitStudy } from "../harness.ts";

const SPEC = { kind: "model_performance", score: "risk", outcome: "died" } as const;
const ROWS = 4000;
const rows = drawRows(NOISED_POPULATIONS[0]!, ROWS, createDraws(1));

function listColumns(risks = rows.predictions[0]!, outcomes = rows.outcomes): FilledColumn[] {
	return [
		{ name: "risk", kind: "number", bounds: [0, 1], values: risks },
		{ name: "died", kind: "yes-no", values: outcomes },
		{
			name: "ward",
			kind: "category",
			levels: ["a", "b", "c"],
			values: risks.map((_, row) => (row < 4 ? 2 : row % 2)),
		},
		{
			name: "days",
			kind: "number",
			bounds: [0, 100],
			values: risks.map((risk, row) => (1 - risk) * (row % 50)),
		},
	];
}

function validate(
	keys: Partial<PerformanceSpec>,
	columns = listColumns(),
	split: Split = {},
	onSum?: (name: string, totals: Float64Array) => void,
) {
	const { setting, tables } = splitStudy(columns, split);
	const analysis = performanceKind.private!({ ...SPEC, ...keys }, setting, undefined);
	const result = runPrivate(analysis, tables, { epsilon: 2, seed: 1, ...(onSum && { onSum }) });
	return {
		...result,
		warnings: result.warnings.map((one) => ({ message: writeSentence(one, [performanceKind.findings!]) })),
	};
}

it("measures a score overall, by subgroup and by site, and names what the noise hides", () => {
	const risks = rows.predictions[0]!.map((risk, row) => (row % 20 === 19 ? Number.NaN : risk));
	const keys = { by: "ward", sites: true, thresholds: [0.25, 0.5] };
	const result = validate(keys, listColumns(risks), { siteOf: (row) => (row < 4 ? 2 : (row >> 1) % 2) });
	const exact = measure(rows, { task: "classification", thresholds: keys.thresholds });

	for (const name of ["auc", "calibrationIntercept", "calibrationSlope", "brier", "logLoss"] as const) {
		const { value, standardError } = result.measures[name]!;
		expect(Math.abs(value - exact.measures[name]!.value), name).toBeLessThan(2.5 * standardError);
		expect(standardError, name).toBeGreaterThan(exact.measures[name]!.standardError);
	}
	expect(result.thresholds!.map(({ threshold }) => threshold)).toEqual(keys.thresholds);
	expect(Math.abs(result.records - 3800)).toBeLessThan(100);
	expect(Math.abs(result.dropped - 200)).toBeLessThan(15);
	expect(result.groups!.map(({ levels, measures }) => [levels, measures.auc !== undefined])).toEqual([
		[["a"], true],
		[["b"], true],
	]);
	expect(result.bySite!.map((site) => "isTooSmall" in site)).toEqual([false, false, true]);
	expect(result.warnings.map(({ message }) => message)).toEqual([
		'These subgroups of "ward" are too small relative to the privacy noise, and are not shown: c.',
	]);
});

it("moves a sum by at most its bound for one more person, however many rows they have", () => {
	const persons = Array.from({ length: ROWS }, (_, row) => Math.min(row, 3000));
	const sumFirst = (count: number) => {
		const sums: Float64Array[] = [];
		const columns = listColumns().map((column) => ({
			...column,
			values: Array.from(column.values).slice(0, count),
		}));
		const result = validate({ by: "ward", sites: true }, columns, { persons }, (_, totals) =>
			sums.push(totals),
		);
		return { totals: sums[0]!, result };
	};
	const [without, withOne] = [sumFirst(3000), sumFirst(ROWS)];
	const distance = Math.hypot(...withOne.totals.map((total, i) => total - without.totals[i]!));
	expect(distance).toBeGreaterThan(0.2);
	expect(distance).toBeLessThan(1.001);
	expect(Math.abs(withOne.result.persons! - 3001)).toBeLessThan(100);
	expect(withOne.result.warnings.at(-1)!.message).toContain("all counts refer to persons");
});

it("leaves out what a rare outcome or a late horizon does not determine, and says so", () => {
	const rare = validate(
		{},
		listColumns(
			undefined,
			rows.outcomes.map((_, row) => Number(row < 3)),
		),
	);
	expect([rare.measures.auc, rare.measures.calibrationSlope]).toEqual([undefined, undefined]);
	expect(rare.warnings[0]!.message).toContain("not shown: AUC, calibration intercept, calibration slope.");

	const late = validate({ outcome: "Surv(days, died)", horizons: [80] });
	expect(late.measures.concordance!.interval[0]).toBeGreaterThan(0.5);
	expect([late.horizons, late.warnings[0]!.message]).toEqual([
		[],
		expect.stringContaining("no metrics at time 80"),
	]);
});

it("refuses from the noisy sums if no record has a prediction", () => {
	const columns = listColumns(rows.outcomes.map(() => Number.NaN));
	expect(() => validate({}, columns)).toThrow("for their number to be distinguished from the privacy noise");
});

it("warns of too few records before any budget is spent", () => {
	const setting = splitStudy(listColumns()).setting;
	const foresee = (units: number, keys = {}) =>
		performanceKind.foresee!({ ...SPEC, ...keys }, setting, { mu: 0.25, units }).map(
			({ message }) => message,
		);
	expect(foresee(200)).toEqual([
		expect.stringContaining("200 records in all, the validation will probably produce no metrics"),
	]);
	expect(foresee(3000)).toEqual([]);
	expect(foresee(3000, { by: "ward" })).toEqual([
		expect.stringContaining("1000 records per subgroup, the validation will have wide"),
	]);
});

it("names each organization's own metrics in the disclosure statement", () => {
	const columns = { risk: { kind: "number", bounds: [0, 1] }, died: { kind: "yes-no" } };
	const listItems = (sites: boolean) => {
		const job = checkAnyJob({
			name: "ward",
			technique: "study",
			data: { set: "ward", description: { name: "ward", features: { scale: "none", columns } } },
			privacy: { mechanism: "distributed_gaussian", epsilon: 1 },
			analyses: [{ ...SPEC, sites }],
		});
		return studyDisclosure(resolveSpecification(asProposed(job)) as ResolvedStudyJob).items.map(
			({ id }) => id,
		);
	};
	expect(listItems(true)).toContain("organization_metrics");
	expect(listItems(false)).not.toContain("organization_metrics");
});
