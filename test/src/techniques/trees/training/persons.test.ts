import { describe, expect, it } from "vitest";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { type Dataset, gather } from "#src/data/dataset.ts";
import { MAX_ROWS_PER_PERSON } from "#src/jobs/keys/personLimits.ts";
import { composed } from "#src/privacy/accounting/events.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import { sumOf, sumOfSquares } from "#src/statistics/sumOf.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { isCalibrating } from "#src/techniques/trees/rounds/calibration.ts";
import { initialTreeState, largestStep } from "#src/techniques/trees/rounds/schedule.ts";
import { TreeParticipant } from "#src/techniques/trees/rounds/treeParticipant.ts";
import { METRIC_COUNT, planTrees } from "#src/techniques/trees/rounds/treePlan.ts";
import { applySum, Contributor } from "#src/techniques/trees/rounds/treeRound.ts";
import { gridFor } from "#src/techniques/trees/state/step.ts";
import { decodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { trees } from "#src/techniques/trees/technique.ts";
import { isSearching } from "#src/techniques/trees/terms/pairSearch.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { accuracyOf, dealt, generatedTable } from "#testnet/simulate/generatedTables.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { BEACON, PRIVATE, tablesOfEachTask, treeJob, WHO } from "./treeJobs.ts";

const TABLES = tablesOfEachTask(1500);
const PER_PERSON = { ...PRIVATE, unit: "person" };
const norm = (values: ArrayLike<number>) => Math.sqrt(sumOfSquares(values));
const upTo = (count: number) => Array.from({ length: count }, (_, i) => i);
const copies = (row: number, count: number) => new Array<number>(count).fill(row);

function seededWords(): (words: Uint32Array) => void {
	const random = seededRandomForTests(5);
	return (words) => words.set(words.map(() => random() * 2 ** 32));
}

/** Makes a person of each list of row indices. */
function personsOf(records: Dataset, persons: readonly (readonly number[])[]): Dataset {
	const personStarts = new Uint32Array(persons.length + 1);
	for (const [i, rows] of persons.entries()) personStarts[i + 1] = personStarts[i]! + rows.length;
	return { ...gather(records, Int32Array.from(persons.flat())), personStarts };
}

function personJob(
	privacy: object = {},
	keys: object = {},
	kind: string = "boosted_trees",
	{ description } = TABLES.binary,
) {
	return treeJob(
		{ ...description, person: "patient" },
		{ kind },
		{ privacy: { ...PER_PERSON, ...privacy }, training: { rounds: 20 }, ...keys },
	);
}

describe.each(TREE_KINDS)("%s for persons", (kind) => {
	it.each([
		["binary", 32],
		["binary", 1],
		["regression", MAX_ROWS_PER_PERSON],
		["multiclass", 3],
	] as const)(
		"%s, %i rows: a person with 1,000 extreme rows moves every round by at most the sensitivity",
		{ tags: "slow" },
		(task, rowsPerPerson) => {
			const spec = personJob(
				{ epsilon: 16, rowsPerPerson },
				{ training: { rounds: 20, finalEvaluationShare: 0.5 } },
				kind,
				TABLES[task],
			);
			const [table, plan] = [tableOf(spec), planTrees(spec, WHO)];
			const contributor = new Contributor(table, plan);
			const { train } = dealt(TABLES[task], 1).sites[0]!;
			const participantOf = (records: Dataset) =>
				new TreeParticipant(table, { train: records, heldOut: records });
			const learner = participantOf(
				personsOf(
					train,
					upTo(train.rows).map((row) => [row]),
				),
			);
			// Labels that the model does not expect. The others have too few rows for a random draw.
			const odd = { ...train, labels: train.labels.map((label) => Number(label !== 1)) };
			const others = upTo(20).map((person) =>
				upTo(Math.min(3, rowsPerPerson)).map((row) => 3 * person + row),
			);
			const without = participantOf(personsOf(odd, others));
			const neighbors = [copies(0, 1000), copies(1, 1000), copies(2, 1000), upTo(1000)].map((rows) =>
				participantOf(personsOf(odd, [rows, ...others])),
			);
			let state = initialTreeState(table, BEACON);
			const steps = new Set<string>();
			const words = seededWords();
			let largest = 0;
			for (let round = 0; round < 20; round++) {
				const base = contributor.integers(round, without.sums(round, state));
				for (const neighbor of neighbors) {
					const moved = contributor
						.integers(round, neighbor.sums(round, state))
						.map((value, i) => value - base[i]!);
					const step = moved.subarray(METRIC_COUNT);
					expect(norm(moved.subarray(0, METRIC_COUNT))).toBeLessThanOrEqual(plan.evaluation.sensitivity);
					expect(step.filter(Boolean).length).toBeLessThanOrEqual(largestStep(table).touched);
					expect(norm(step)).toBeLessThanOrEqual(plan.step.sensitivity);
					if (state.survey.length === 0) largest = Math.max(largest, norm(step));
				}
				steps.add(
					state.survey.length > 0
						? "survey"
						: isCalibrating(table, state)
							? "calibration"
							: isSearching(table, state)
								? "pairs"
								: "boosting",
				);
				const { vector: sum } = contributor.contribute(round, learner.sums(round, state), words);
				state = decodeTreeState(applySum(table, plan, state, { round, sum, survivors: 1 }).state);
			}
			expect(largest).toBeGreaterThan(0.8 * plan.step.sensitivity);
			expect(steps.size).toBe(2 + Number(task === "binary") + Number(kind === "explainable_boosting"));
			for (const neighbor of neighbors) {
				const [loss, score, count] = neighbor
					.sums(20, state)
					.map((sum, i) => sum - without.sums(20, state)[i]!);
				expect(count).toBe(1);
				expect(Math.max(Math.abs(loss! - 0.5), Math.abs(score! - 0.5))).toBeLessThanOrEqual(0.5);
			}
		},
	);

	it("learns from persons with up to 40 rows", { tags: "slow" }, () => {
		const { sites, pooled } = dealt(generatedTable("readmissions", 6000), 3);
		const grouped = (records: Dataset) =>
			personsOf(
				records,
				upTo(records.rows).map((row) => copies(row, row % 20 === 0 ? 40 : 1 + (row % 3))),
			);
		const { model } = trainTrees(
			personJob({}, { training: { rounds: 30 } }, kind),
			sites.map(({ train, heldOut }) => ({ train: grouped(train), heldOut: grouped(heldOut) })),
			WHO,
			BEACON,
			seededWords(),
		);
		expect(accuracyOf(model, pooled.heldOut)).toBeGreaterThan(0.68);
	});
});

describe("a person's rows", () => {
	const { train } = dealt(TABLES.binary, 1).sites[0]!;
	const sumsOf = (privacy: object, records: Dataset, state?: Uint8Array) => {
		const table = tableOf(personJob(privacy));
		return new TreeParticipant(table, { train: records, heldOut: records }).sums(
			0,
			state ? decodeTreeState(state) : initialTreeState(table, BEACON),
		);
	};

	it("weigh as much as one record, without loss to the grid", () => {
		const single = personsOf(
			train,
			upTo(300).map((row) => [row]),
		);
		const { state } = trainTrees(personJob({}, { training: { rounds: 4 } }), [
			{ train: single, heldOut: single },
		]);
		const [one, many] = [1, 1000].map((rows) =>
			sumsOf({ rowsPerPerson: 1000 }, personsOf(train, [copies(0, rows)]), state),
		);
		expect(norm(one!)).toBeGreaterThan(0.2);
		expect(Math.max(...many!.map((sum, i) => Math.abs(sum - one![i]!)))).toBeLessThan(2 ** -18);
	});

	it("are drawn anew, not taken from the top", () => {
		const person = personsOf(train, [upTo(1000)]);
		expect(new Set(upTo(10).map(() => sumsOf({ rowsPerPerson: 2 }, person).join())).size).toBeGreaterThan(1);
	});

	it("are sampled together", () => {
		const person = personsOf(train, [upTo(8)]);
		const whole = sumOf(sumsOf({}, person));
		expect(new Set(upTo(50).map(() => sumOf(sumsOf({ samplingRate: 0.5 }, person))))).toEqual(
			new Set([0, whole]),
		);
	});

	it("may be absent altogether, but not ungrouped", () => {
		expect(norm(sumsOf({}, personsOf(train, [])))).toBe(0);
		expect(() => sumsOf({}, train)).toThrow(expect.objectContaining({ code: "data.no_person" }));
	});

	it("keep sums exact at the largest size", () => {
		expect(gridFor(1, 100)).toBe(2 ** 18);
		expect(gridFor(MAX_ROWS_PER_PERSON, 2 ** 24)).toBe(2 ** 28);
		expect(gridFor(MAX_ROWS_PER_PERSON, 2 ** 25)).toBe(2 ** 27);
		expect(gridFor(MAX_ROWS_PER_PERSON, 8e9)).toBe(2 ** 20);
	});
});

describe("a tree job for persons", () => {
	const chargesOf = (privacy: object, keys: object = {}) => {
		const plan = planJob(
			personJob(privacy, { training: { rounds: 12, finalEvaluationShare: 0.8 }, ...keys }),
			WHO,
		);
		const charges = upTo(13).flatMap((round) =>
			plan.charges({ round, level: 0, samplerDistance: 2 ** -100, newCycles: 0 }),
		);
		return { charges, total: plan.total };
	};

	it.each([
		["all persons", {}, {}],
		["sampled persons", { samplingRate: 0.2 }, {}],
		["site noise", { mechanism: "site_gaussian", samplingRate: 0.2 }, {}],
		["reported losses", {}, { selection: { strategy: "utility", size: 3 } }],
	])(
		"at three participants, with %s, fits training and evaluation together in its epsilon",
		{ tags: "slow" },
		(_, privacy, keys) => {
			const { charges, total } = chargesOf({ ...privacy, sitesPerPerson: 3 }, keys);
			const delta = PRIVATE.delta - sumOf(charges.map(({ extraDelta }) => extraDelta));
			for (const parts of [charges, total]) {
				const { upper } = pldEpsilon(composed(...parts.map(({ event }) => event)), delta);
				expect(upper).toBeLessThanOrEqual(PRIVATE.epsilon);
				expect(upper).toBeGreaterThan(0.97 * PRIVATE.epsilon);
			}
		},
	);

	it("is charged for the noise that it adds", () => {
		const stepOf = (privacy: object) => {
			const z = planTrees(
				personJob({ ...privacy, sitesPerPerson: 3 }, { training: { rounds: 12, finalEvaluationShare: 0.8 } }),
				WHO,
			).step.noiseMultiplier;
			return [chargesOf({ ...privacy, sitesPerPerson: 3 }).charges[0]!.event, z] as const;
		};
		const [whole, z] = stepOf({});
		expect(whole).toEqual({ kind: "gaussian", noiseMultiplier: z / 3 });
		const [sampled, noiseMultiplier] = stepOf({ samplingRate: 0.2 });
		expect(sampled).toEqual({
			kind: "binomialGaussian",
			sites: 3,
			samplingProbability: 0.2,
			noiseMultiplier,
		});
		const [alone, own] = stepOf({ mechanism: "site_gaussian" });
		expect(alone).toEqual({
			kind: "selfComposed",
			count: 3,
			event: { kind: "gaussian", noiseMultiplier: own },
		});
	});

	it("states its unit and its bounds", () => {
		const spec = personJob({ sitesPerPerson: 2 });
		expect(trees.traits(spec).promise?.person).toEqual({ rowsPerPerson: 32, sitesPerPerson: 2 });
		expect(trees.disclosure(spec).items[0]!.protection).toMatchObject({ unit: "person" });
		expect(trees.traits(personJob({ unit: "client" })).promise).toMatchObject({ coversOrganization: true });
	});

	it("states that without noise one person can fill a leaf", () => {
		const exact = { privacy: { mechanism: "none" } };
		const ofRows = treeJob(TABLES.binary.description, { kind: "boosted_trees" }, exact);
		const items = [personJob({}, exact), personJob(), ofRows].map((job) => trees.disclosure(job).items[0]!);
		expect(items.map(({ what }) => what.includes("a single person"))).toEqual([true, false, false]);
		expect(items[0]!.protection).toEqual({ kind: "exact" });
	});

	it("needs room for its persons, and without noise for their rows", () => {
		const spec = personJob();
		const own = {
			description: spec.data.description,
			submitted: false,
			trainingRows: 100_000,
			heldOutRows: 1,
			publicRows: 200_000,
		};
		expect(trees.unfit(spec, own)).toBeUndefined();
		expect(trees.unfit(spec, { ...own, trainingRows: 100_001 })?.code).toBe("job.too_many_records");
		expect(trees.unfit(personJob({}, { privacy: { mechanism: "none" } }), own)?.code).toBe(
			"job.too_many_records",
		);
	});

	it("refuses a person's bounds under another unit", () => {
		const spec = personJob();
		const privacy = { ...PRIVATE, rowsPerPerson: 4 };
		expect(() => checkAnyJob({ ...spec, privacy })).toThrow(/rowsPerPerson requires privacy.unit person/);
	});
});
