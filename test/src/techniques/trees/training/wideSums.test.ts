import { describe, expect, it } from "vitest";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { gather } from "#src/data/dataset.ts";
import { sumOfSquares } from "#src/statistics/sumOf.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { Examples } from "#src/techniques/trees/rounds/examples.ts";
import { RoundSums } from "#src/techniques/trees/rounds/roundSums.ts";
import { initialTreeState } from "#src/techniques/trees/rounds/schedule.ts";
import { METRIC_COUNT, planTrees } from "#src/techniques/trees/rounds/treePlan.ts";
import { applySum, Contributor } from "#src/techniques/trees/rounds/treeRound.ts";
import { decodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { trees } from "#src/techniques/trees/technique.ts";
import { contrastSums } from "#src/techniques/trees/terms/contrastSums.ts";
import { dealt } from "#testnet/simulate/generatedTables.ts";
import { repeated, sitesOf, wideTotal } from "../../wideSumsForTests.ts";
import { BEACON, PRIVATE, tablesOfEachTask, treeJob } from "./treeJobs.ts";

const TABLES = tablesOfEachTask(400);
const ROUNDS = 20;
const SITES = 10;

function job(task: keyof typeof TABLES, kind: string, cap: number | string, privacy: object = {}) {
	const { description } = TABLES[task];
	return treeJob(
		description,
		{ kind },
		{
			data: { set: "table", description, maximumRecordsPerSite: cap },
			privacy: { ...PRIVATE, ...privacy },
			training: { rounds: ROUNDS, finalEvaluationShare: 0.8 },
		},
	);
}

describe.each(TREE_KINDS)("%s", (kind) => {
	it.each([
		["binary", 2e10, 1],
		["regression", 1e10, 1],
		["multiclass", 1e10, 0.5],
	] as const)(
		"%s: learns from %i records at ten sites, sampled at %d",
		{ tags: "slow" },
		(task, records, samplingRate) => {
			const spec = job(task, kind, "declared", { samplingRate });
			const [table, plan] = [tableOf(spec), planTrees(spec, { ...sitesOf(SITES), largestSize: records })];
			expect(plan.step.sensitivity / plan.step.scale).toBeLessThan(1.01);
			const contributor = new Contributor(table, plan);
			const { train } = dealt(TABLES[task], 1).sites[0]!;
			const examples = new Examples(table, train);
			// An odd factor keeps the lowest bit of every sum.
			const copies = (Math.floor((samplingRate * records) / train.rows) - 2) | 1;
			const losses: number[] = [];
			let state = initialTreeState(table, BEACON);
			for (let round = 0; round <= ROUNDS; round++) {
				const [few, all] = [new RoundSums(table, round, state), new RoundSums(table, round, state)];
				few.addTraining(examples, 1);
				few.addHeldOut(examples);
				losses.push((8 * few.totals()[0]!) / train.rows);
				all.addTotals(repeated(few.totals(), copies));
				const sums = all.result();
				const sum = wideTotal(
					Array.from({ length: SITES }, () => contributor.contribute(round, sums).vector),
				);
				const applied = applySum(table, plan, state, { round, sum, survivors: SITES });
				if (round >= ROUNDS - 1) expect(applied.metrics.loss).toBeCloseTo(losses.at(-1)!, 6);

				all.addTraining(new Examples(table, gather(train, Int32Array.of(round))), 1);
				const before = contributor.integers(round, sums);
				const moved = contributor.integers(round, all.result()).map((value, i) => value - before[i]!);
				expect(Math.sqrt(sumOfSquares(moved.subarray(METRIC_COUNT)))).toBeLessThanOrEqual(
					plan.step.sensitivity,
				);
				state = decodeTreeState(applied.state);
			}
			expect(losses.at(-1)).toBeLessThan(0.8 * losses[0]!);
		},
	);

	it("trains the same model in both rings, where their scales are equal", () => {
		const { sites } = dealt(TABLES.binary, 3);
		const narrow = { ...job("binary", kind, 1000), privacy: { mechanism: "none", samplingRate: 1 } } as const;
		const wide = { ...narrow, aggregation: { ...narrow.aggregation, sumBits: 64 } } as const;
		const [ofWide, ofNarrow] = [wide, narrow].map((spec) => {
			const { state, model, metrics } = trainTrees(spec, sites, sitesOf(3), BEACON);
			// The intervals of wide sums have a margin for rounding.
			return { state, model, loss: metrics.loss, accuracy: metrics.accuracy };
		});
		expect(ofWide).toEqual(ofNarrow);
	});
});

it("keeps a histogram exact if every record adds its largest value", () => {
	const table = tableOf(job("binary", "explainable_boosting", 2e10, { clippingNorm: 0.1251 }));
	const faint = { axes: [], values: [Float64Array.of(1 / 8)], shares: Float64Array.of(1) };
	const step = contrastSums(table, initialTreeState(table, BEACON), [faint]);
	for (let residual = 0.99; residual < 1; residual += 0.001) {
		const histograms = new Float64Array(step.histogramLength);
		step.add(histograms, { residual: Float64Array.of(residual), weight: 1, grid: 2 ** 18 } as never);
		expect(step.vector(repeated(histograms, 2e10 - 1))[0]! / 2e10).toBeCloseTo(residual / 0.1251 / 8, 5);
	}
});

it("refuses more records or persons than its sums hold exactly", () => {
	const refusal = (trainingRows: number, unit: string) => {
		const spec = job("binary", "boosted_trees", "declared", { unit });
		return trees.unfit(spec, { description: spec.data.description, trainingRows } as never)?.reason;
	};
	expect([refusal(2e10, "record"), refusal(8e9, "person")]).toEqual([undefined, undefined]);
	expect(refusal(2e10 + 1, "record")).toMatch(/at most 20000000000/);
	expect(refusal(8e9 + 1, "person")).toMatch(/set data.maximumRecordsPerSite/);
	expect(() => job("binary", "boosted_trees", 2e10 + 1)).toThrow(/maximumRecordsPerSite/);
});
