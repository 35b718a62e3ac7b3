import { describe, expect, it } from "vitest";
import { type Dataset, gather } from "#src/data/dataset.ts";
import { composed } from "#src/privacy/accounting/events.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import { sumOf, sumOfSquares } from "#src/statistics/sumOf.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { initialTreeState, largestStep } from "#src/techniques/trees/rounds/schedule.ts";
import { TreeParticipant } from "#src/techniques/trees/rounds/treeParticipant.ts";
import { METRIC_COUNT, planTrees } from "#src/techniques/trees/rounds/treePlan.ts";
import { applySum, Contributor } from "#src/techniques/trees/rounds/treeRound.ts";
import { decodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { type DescribedTable, dealt } from "#testnet/simulate/generatedTables.ts";
import { BEACON, PRIVATE, tablesOfEachTask, treeJob, WHO } from "./treeJobs.ts";

const TABLES = tablesOfEachTask(1500);
const patients = TABLES.binary;
const norm = (values: ArrayLike<number>) => Math.sqrt(sumOfSquares(values));
const first = (records: Dataset, rows: number) =>
	gather(
		records,
		Int32Array.from({ length: rows }, (_, row) => row),
	);

const label = { kind: "class" as const, column: "class", classes: [..."abcdefghij"] };
const tenClasses = { ...TABLES.multiclass, description: { ...TABLES.multiclass.description, label } };

describe.each<[object, Record<string, DescribedTable>]>([
	...TREE_KINDS.map((kind): [object, typeof TABLES] => [{ kind }, TABLES]),
	[{ kind: "boosted_trees", growth: "automatic" }, { tenClasses }],
])("%j", (model, tables) => {
	it.each(Object.entries(tables))(
		"%s: in every round a record moves a site's integers by the sensitivity at most",
		{ tags: "slow" },
		(_, records) => {
			const spec = treeJob(records.description, model, {
				privacy: { ...PRIVATE, epsilon: 8 },
				training: { rounds: 20 },
			});
			const [table, plan] = [tableOf(spec), planTrees(spec, WHO)];
			const contributor = new Contributor(table, plan);
			const [all] = dealt(records, 1).sites;
			const site = new TreeParticipant(table, all!);
			// Each has one record more than the one before, with a label that the model does not expect.
			const odd = { ...all!.train, labels: all!.train.labels.map((label) => Number(label !== 1)) };
			const neighbours = [0, 1, 2, 3, 4, 5].map(
				(rows) => new TreeParticipant(table, { train: first(odd, rows), heldOut: first(odd, rows) }),
			);
			let state = initialTreeState(table, BEACON);
			let largest = 0;
			for (let round = 0; round < 20; round++) {
				const vectors = neighbours.map((one) => contributor.integers(round, one.sums(round, state)));
				for (const [i, vector] of vectors.slice(1).entries()) {
					const moved = vector.map((value, at) => value - vectors[i]![at]!);
					expect(norm(moved.subarray(0, METRIC_COUNT))).toBeLessThanOrEqual(
						round % 10 === 9 ? plan.evaluation.sensitivity : 0,
					);
					expect(moved.subarray(METRIC_COUNT).filter(Boolean).length).toBeLessThanOrEqual(
						largestStep(table).touched,
					);
					if (state.survey.length === 0) largest = Math.max(largest, norm(moved.subarray(METRIC_COUNT)));
					expect(norm(moved.subarray(METRIC_COUNT))).toBeLessThanOrEqual(plan.step.sensitivity);
				}
				const { vector: sum } = contributor.contribute(round, site.sums(round, state));
				state = decodeTreeState(applySum(table, plan, state, { round, sum, survivors: 1 }).state);
			}
			expect(largest).toBeGreaterThan(0.9 * plan.step.sensitivity);
		},
	);
});

describe("a private job for tables", () => {
	const job = (privacy: object, keys = {}) =>
		treeJob(
			patients.description,
			{ kind: "boosted_trees", depth: 8 },
			{ privacy: { ...PRIVATE, ...privacy }, training: { rounds: 12 }, ...keys },
		);
	const reporting = { selection: { strategy: "utility", size: 3 } };

	it.each([
		["records", {}, {}],
		["sampled records", { samplingRate: 0.2 }, {}],
		["site noise", { mechanism: "site_gaussian" }, {}],
		["organizations", { unit: "client", samplingRate: 0.2 }, {}],
		["reported losses", {}, reporting],
	])("with %s is charged its epsilon, round by round as in total", (_, privacy, keys) => {
		const plan = planJob(job(privacy, keys), WHO);
		const charges = [...Array(12).keys()].flatMap((round) =>
			plan.charges({ round, level: 0, samplerDistance: 2 ** -100, newCycles: 0 }),
		);
		expect(plan.total.map(({ partition }) => partition)).toEqual(["train", "heldOut"]);
		for (const total of plan.total) {
			const own = charges.filter(({ partition }) => partition === total.partition);
			const delta = PRIVATE.delta - sumOf(own.map(({ extraDelta }) => extraDelta));
			for (const event of [
				composed(...own.map((charge) => charge.stated ?? charge.event)),
				total.stated ?? total.event,
			]) {
				const { upper } = pldEpsilon(event, delta, { tolerance: 4e-4, upperOnly: true });
				expect(upper).toBeLessThanOrEqual(PRIVATE.epsilon);
				expect(upper).toBeGreaterThan(0.99 * PRIVATE.epsilon);
			}
		}
	});

	// Over 20,000 values the deviation is known to 0.5 %: off by 5 % with a probability below 1e-20.
	it.each([
		["distributed_gaussian", 2],
		["site_gaussian", 1],
	])("adds the noise that %s is charged for", (mechanism, shares) => {
		const spec = job({ mechanism });
		const plan = planTrees(spec, WHO);
		const noise = new Int32Array(
			new Contributor(tableOf(spec), plan).contribute(0, new Float64Array(METRIC_COUNT)).vector,
		).subarray(METRIC_COUNT);
		expect(noise.length).toBeGreaterThan(20_000 * 0.95);
		expect(
			(norm(noise) * Math.sqrt(shares / noise.length)) / (plan.step.noiseMultiplier * plan.step.sensitivity),
		).toBeCloseTo(1, 1);
	});

	it("holds a whole organization to the sensitivity, however many records it has", () => {
		const spec = job({ unit: "client" });
		const plan = planTrees(spec, WHO);
		const integers = new Contributor(tableOf(spec), plan).integers(
			11,
			new Float64Array(5000).map((_, i) => 1e6 + i),
		);
		expect(norm(integers.subarray(0, METRIC_COUNT))).toBeLessThanOrEqual(plan.evaluation.sensitivity);
		expect(norm(integers.subarray(METRIC_COUNT))).toBeLessThanOrEqual(plan.step.sensitivity);
	});

	it("reports a site's loss where the selection goes by it", () => {
		const spec = job({}, reporting);
		const { publicPart } = new Contributor(tableOf(spec), planTrees(spec, WHO)).contribute(
			0,
			Float64Array.of(5e5, 0, 1e6),
		);
		expect([...publicPart!]).toEqual([127]);
	});

	it("takes 64 bits where 32 have no room, and is refused where delta has none", () => {
		const data = { set: "table", description: patients.description, maximumRecordsPerSite: 1e9 };
		expect(planTrees(job({}, { data }), WHO).isWide).toBe(true);
		expect(() => planTrees(job({ epsilon: 90 }), WHO)).toThrow(/cannot be guaranteed/);
	});
});
