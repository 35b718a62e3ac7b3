import { describe, expect, it } from "vitest";
import { batchOfExamples, sampleExamples } from "#src/data/batches/exampleBatches.ts";
import { PersonBatches } from "#src/data/batches/personBatches.ts";
import type { Rows } from "#src/data/batches/plannedBatches.ts";
import type { StepSampling } from "#src/data/batches/streamedPass.ts";
import { seededWords } from "../seededWords.ts";

const COUNTS = [1, 2, 6, 300];
const [STEPS, RATE, ROWS_PER_PERSON] = [2000, 0.25, 3];

/** A row's feature is its number among its person's rows, and its label is the person. */
const ROWS = COUNTS.flatMap((count, person) =>
	Array.from({ length: count }, (_, row) => [row, person] as const),
);

function table(rows: typeof ROWS): Rows {
	const column = (index: number) => Float32Array.from(rows, (row) => row[index]!);
	return { features: column(0), labels: column(1), rows: rows.length };
}

function inMemory(): Rows[] {
	const dataset = {
		...table(ROWS),
		columns: ["row"],
		labelNames: [],
		personStarts: Uint32Array.of(0, 1, 3, 9, 309),
	};
	return Array.from({ length: STEPS }, () =>
		batchOfExamples(dataset, sampleExamples(dataset, RATE), ROWS_PER_PERSON),
	);
}

function streamed(sampling: StepSampling, steps = STEPS, words = seededWords(1)): Rows[] {
	const batches = new PersonBatches(
		{ sampling, first: 5, steps },
		{ width: 1, rowsPerPerson: ROWS_PER_PERSON },
		words,
	);
	const mixed = ROWS.toSorted(([a], [b]) => a - b);
	for (const rows of [mixed.slice(0, 5), mixed.slice(5)]) {
		const persons = Uint32Array.from(rows.flatMap(([, person]) => [0, 0, 0, person]));
		batches.add({ ...table(rows), persons, lots: Uint32Array.from(rows, ([, person]) => person) });
	}
	const planned = batches.finish();
	return Array.from({ length: steps }, (_, step) => planned.take(5 + step)!);
}

/** The drawn rows of each person in a batch. */
function drawn({ features, labels, personStarts }: Rows): Map<number, number[]> {
	const starts = [...personStarts!];
	return new Map(
		starts.slice(0, -1).map((start, i) => [labels[start]!, [...features.subarray(start, starts[i + 1])]]),
	);
}

/** Six standard deviations: a correct sampler fails one check in 500 million. */
function expectFrequency<T>(
	trials: readonly T[],
	holds: (trial: T, index: number) => boolean,
	p: number,
): void {
	const { length } = trials;
	expect(Math.abs(trials.filter(holds).length - length * p)).toBeLessThan(
		6 * Math.sqrt(length * p * (1 - p)),
	);
}

describe.each([
	["in memory", inMemory],
	["streamed", () => streamed({ kind: "poisson", rate: RATE })],
])("sampling persons %s", (_, sample) => {
	const batches = sample().map(drawn);

	it("chooses each person at the rate, independently of their rows, of others and of the last step", () => {
		for (const person of COUNTS.keys()) expectFrequency(batches, (batch) => batch.has(person), RATE);
		expectFrequency(batches, (batch) => batch.has(0) && batch.has(3), RATE ** 2);
		expectFrequency(batches.slice(1), (batch, i) => batch.has(3) && batches[i]!.has(3), RATE ** 2);
	});

	it("draws a uniform sample of at most rowsPerPerson distinct rows, anew in each step", () => {
		for (const [person, count] of COUNTS.entries()) {
			const draws = batches.flatMap((batch) => (batch.has(person) ? [batch.get(person)!] : []));
			const size = Math.min(count, ROWS_PER_PERSON);
			expect(draws.every((rows) => rows.length === size && new Set(rows).size === size)).toBe(true);
			if (count === 300) expectFrequency(draws.flat(), (row) => row < 100, 1 / 3);
			if (count === 6)
				for (let row = 0; row < 6; row++) expectFrequency(draws, (rows) => rows.includes(row), 0.5);
		}
	});

	it("draws every subset of a person's rows equally often, independently of the previous draw", () => {
		// Six rows have 20 subsets of three.
		const subsets = batches.flatMap((batch) => batch.get(2)?.toSorted().join() ?? []);
		expect(new Set(subsets).size).toBe(20);
		for (const subset of new Set(subsets)) expectFrequency(subsets, (one) => one === subset, 1 / 20);
		expectFrequency(subsets.slice(1), (one, i) => one === subsets[i], 1 / 20);
	});
});

it("tosses new coins in every pass", () => {
	const words = seededWords(1);
	const pass = () => streamed({ kind: "poisson", rate: 0.5 }, 64, words).map((batch) => drawn(batch).has(0));
	expect(pass()).not.toEqual(pass());
});

it("draws other rows in every pass and in every cycle", () => {
	const words = seededWords(1);
	const pass = () =>
		streamed({ kind: "cycle", separation: 1 }, 2, words).map((batch) => drawn(batch).get(3)!.join());
	expect(new Set([...pass(), ...pass()]).size).toBe(4);
});

it("uses a person once in each cycle, in the step of their lot", () => {
	const persons = streamed({ kind: "cycle", separation: 3 }, 4).map((batch) => [...drawn(batch).keys()]);
	expect(persons).toEqual([[2], [0, 3], [1], [2]]);
});
