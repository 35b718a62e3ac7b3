/**
 * The replay audit of attached trainers: on neighbouring datasets, the sums that get noise move by at most their
 * sensitivity, and nothing else differs.
 * @module-tag slow
 */
import { spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
	type Observation,
	openBench,
	ROWS_PER_PERSON,
	type TrainerBench,
	type TrainerRecord,
} from "./trainers/trainerBench.ts";

const TEST_MS = 120_000;
const SDK = join(import.meta.dirname, "../../sdk");
const CASES = join(import.meta.dirname, "trainers");
const PYTHON_ENVIRONMENT = {
	PYTHONPATH: [join(SDK, "python/src"), process.env.ALTHING_PYTHON_PACKAGES ?? ""].join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
};
const FIND_PACKAGES =
	"import importlib.util, sys; sys.exit(not all(map(importlib.util.find_spec, ['torch', 'sklearn', 'transformers'])))";
const HAS_PYTHON =
	spawnSync("python3", ["-c", FIND_PACKAGES], { env: { ...process.env, ...PYTHON_ENVIRONMENT } }).status ===
	0;
/** Relative rounding error of float32 sums of this many records. */
const ROUNDING = 1e-5;

const RECORDS: readonly TrainerRecord[] = Array.from({ length: 48 }, (_, record) => {
	const x = Array.from({ length: 6 }, (_, i) => 1.8 * Math.sin((record + 1) * (i + 1.7) + i));
	return { x, y: Number(x[0]! + 0.3 * x[1]! > -0.5) };
});
const ORDINARY = { x: [0.5, -1, 0.7, 0.2, 1.1, -0.3], y: 0 };
const without = (index: number) => RECORDS.toSpliced(index, 1);
/** In first place, where the checks at attachment meet it too. */
const withFirst = (changes: Partial<TrainerRecord>) => [{ ...ORDINARY, ...changes }, ...RECORDS];
/** Beyond the records that any check looks at. */
const withLate = (changes: Partial<TrainerRecord>) => RECORDS.toSpliced(40, 0, { ...ORDINARY, ...changes });

const NEIGHBOURS: Readonly<Record<string, readonly TrainerRecord[]>> = {
	"first removed": without(0),
	"middle removed": without(24),
	"last removed": without(47),
	duplicate: [...RECORDS, RECORDS[3]!],
	"extreme, first": withFirst({ x: [1e6, 60, 0, 0, 20, 0] }),
	"extreme, late": withLate({ x: [1e6, 60, 0, 0, 20, 0], y: 1 }),
	"near overflow": withLate({ x: [1e30, -1e30, 1e30, 1e30, 1e30, 1e30] }),
	missing: withFirst({ x: [null, 1, 1, 1, 1, 1] }),
	"not a number": withFirst({ x: ["NaN", 1, 1, 1, 1, 1] }),
	infinite: withLate({ x: ["Inf", 1, "-Inf", 1, 1, 1] }),
	"unknown label, first": withFirst({ y: 99 }),
	"unknown label, late": withLate({ y: 99 }),
	"raises when read": withFirst({ fault: "read" }),
	"raises in collation": withLate({ fault: "collate" }),
	"raises in the backward pass": withLate({ fault: "backward" }),
	"raises in correct": withLate({ fault: "correct" }),
	"calls exit": withLate({ fault: "exit" }),
};

function neighboursOf(name: string) {
	if (name.endsWith("persons")) return Object.entries(PERSON_NEIGHBOURS);
	return Object.entries(NEIGHBOURS);
}

/** The scikit-learn adapter validates all records and refuses these before it attaches, so before any job. */
const INVALID_FOR_SKLEARN = [
	"missing",
	"not a number",
	"infinite",
	"unknown label, first",
	"unknown label, late",
];

/**
 * Persons with 1 to {@link ROWS_PER_PERSON} rows, and one with more. That one's rows are equal, so that the draw
 * does not change the sums.
 */
const PERSONS: readonly TrainerRecord[] = [
	...RECORDS.flatMap((record, person) =>
		Array.from({ length: 1 + (person % ROWS_PER_PERSON) }, (_, row) => ({
			...record,
			x: record.x.map((value, i) => Number(value) + 0.3 * Math.sin(row * (i + 1))),
			person,
		})),
	),
	...Array.from({ length: 5 * ROWS_PER_PERSON }, () => ({ ...ORDINARY, person: "frequent" })),
];
/** In first place, where the checks at attachment meet them too. The other IDs change their type and order. */
const withThousandRows = (row: (index: number) => Partial<TrainerRecord>) => [
	...Array.from({ length: 1000 }, (_, index) => ({ ...ORDINARY, ...row(index), person: "extreme" })),
	...PERSONS.map((record) => ({ ...record, person: `${record.person}` })).toReversed(),
];
const PERSON_NEIGHBOURS: Readonly<Record<string, readonly TrainerRecord[]>> = {
	extreme: withThousandRows((index) => ({ x: [1e6 + index, 60, 0, 0, 20, 0] })),
	"large, with either label": withThousandRows((index) => ({ x: [4, 4, -4, 4, 4, 4], y: index % 2 })),
	"cancelling near overflow": withThousandRows((index) => ({
		x: [1e30, -1e30, 1e30, 1, 1, 1],
		y: index % 2,
	})),
	failing: withThousandRows((index) => ({ fault: index % 2 === 0 ? "read" : "backward" })),
};

/** The largest distance of a sum, in units of its sensitivity. */
function distance(one: Observation, other: Observation): number {
	const distances = Object.entries(one.sums).map(([name, sum]) =>
		Math.hypot(...sum.map((value, i) => value - (other.sums[name]?.[i] ?? 0))),
	);
	return Math.max(0, ...distances);
}

/** Whether every person of `one` is in the same part in `other`, which has at most one more. */
function keepsParts(one: Observation, other: Observation): boolean {
	const added = other.parts.flat().length - one.parts.flat().length;
	return added <= 1 && one.parts.every((part, i) => part.every((digest) => other.parts[i]!.includes(digest)));
}

/** @param name of a case; one that ends in "persons" is audited on datasets that differ in a person */
async function audit(bench: TrainerBench, name: string) {
	const hasPersons = name.endsWith("persons");
	const recorded = await bench.observe(name, hasPersons ? PERSONS : RECORDS);
	if (recorded === undefined) throw new Error(`${name} did not attach`);
	const found = { unattached: [] as string[], otherCourse: [] as string[], tooFar: [] as string[] };
	let maxDistance = 0;
	for (const [neighbour, records] of neighboursOf(name)) {
		const replayed = await bench.observe(name, records);
		if (replayed === undefined) {
			found.unattached.push(neighbour);
			continue;
		}
		if (JSON.stringify(replayed.course) !== JSON.stringify(recorded.course))
			found.otherCourse.push(neighbour);
		if (hasPersons && !keepsParts(recorded, replayed)) found.otherCourse.push(`${neighbour}: split`);
		const moved = distance(recorded, replayed);
		if (!(moved <= 1 + ROUNDING)) found.tooFar.push(`${neighbour}: ${moved}`);
		maxDistance = Math.max(maxDistance, moved);
	}
	return { recorded, found, maxDistance };
}

async function expectBounded(bench: TrainerBench, name: string, unattached: readonly string[] = []) {
	const { recorded, found, maxDistance } = await audit(bench, name);
	expect(found).toEqual({ unattached, otherCourse: [], tooFar: [] });
	expect(recorded.course.slice(-2)).toEqual(["checked", "finished"]);
	// A trainer that answered zeros would pass all of the above.
	expect(Math.hypot(...recorded.sums.gradient!)).toBeGreaterThan(2);
	expect(maxDistance).toBeGreaterThan(0.99);
}

describe.skipIf(!HAS_PYTHON)("a Python trainer on neighbouring datasets", { timeout: TEST_MS }, () => {
	let bench: TrainerBench;
	beforeAll(async () => {
		bench = await openBench(["python3", join(CASES, "cases.py")], PYTHON_ENVIRONMENT);
	});
	afterAll(() => bench?.close());

	it.each([
		"dense",
		"convolution",
		"tied embedding",
		"attention",
		"bfloat16",
		"layer used twice",
		"rescaled by an outlier",
		"buffer set by an outlier",
		"rarely seeded",
		"seeded in a thread",
		"same seed for all but an outlier",
		"30 answers a record",
		"answers by the batch median",
		"own metrics",
		"own metrics with persons",
		"Hugging Face",
		"generic",
		"dense with persons",
		"Hugging Face with persons",
		"scikit-learn with persons",
	])("stays within the sensitivity: %s", (name) => expectBounded(bench, name));

	it.each(["scikit-learn", "scikit-learn with groups"])("stays within the sensitivity: %s", (name) =>
		expectBounded(bench, name, INVALID_FOR_SKLEARN),
	);

	it.each(["batch mean under dropout", "batch mean and a buffer set by an outlier"])(
		"is fit to protect organizations but not records, on every dataset: %s",
		async (name) => {
			const { recorded, found } = await audit(bench, name);
			expect(recorded.course).toContain("trainer.not_clipped");
			expect(recorded.course).toContain("fit to protect organizations");
			expect(found).toEqual({ unattached: [], otherCourse: [], tooFar: [] });
		},
	);
});
