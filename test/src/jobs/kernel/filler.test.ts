import { describe, expect, it } from "vitest";
import { chooseFiller } from "#src/jobs/kernel/filler.ts";
import { sumSample } from "#src/jobs/kernel/sampleSums.ts";
import { Sampler } from "#src/jobs/kernel/samples.ts";
import type { Batch } from "#src/learning/batch.ts";
import { takeSum } from "#src/privacy/kernel/custody.ts";
import { whole } from "#src/privacy/values.ts";
import { planJob, tableOf } from "./site.ts";

const { model } = planJob({}).planned;
const width = model.inputs;
const listFirst = (count: number) => Int32Array.from({ length: count }, (_, index) => index);

describe("a filler", () => {
	// The mean is 200, and the standard deviation 10.
	it.each([0, 150, 200, 239, 240])("brings a sample of %i records to 240", (size) => {
		const filler = chooseFiller(tableOf(400), listFirst(size), 0.5, 1);
		expect(size + new Set(filler).size).toBe(240);
	});

	it("is empty beyond that size, and never exceeds the table", () => {
		expect(chooseFiller(tableOf(400), listFirst(241), 0.5, 1)).toHaveLength(0);
		expect([...chooseFiller(tableOf(3), listFirst(0), 0.5, 1)]).toEqual([0, 1, 2]);
	});

	it("evens out the rows that are read of persons", () => {
		const sizes = Array.from({ length: 300 }, (_, person) => [1, 3, 50][person % 3]!);
		const personStarts = new Uint32Array(301);
		for (const [person, size] of sizes.entries()) personStarts[person + 1] = personStarts[person]! + size;
		const all = { rows: personStarts[300]!, personStarts };
		const totals = [[], [0], [2], [1, 2, 5, 8]].map((sampled) =>
			[...sampled, ...chooseFiller(all, Int32Array.from(sampled), 0.1, 8)].reduce(
				(sum, person) => sum + Math.min(8, sizes[person]!),
				0,
			),
		);
		expect(totals).toEqual([224, 224, 224, 224]);
	});
});

describe("a filled sample", () => {
	/** Returns the rows that were worked on, and the sum, in which each sampled unit counts 1. */
	async function measure(kind: string, source: object, privacy = {}) {
		const keys = {
			privacy: { mechanism: "distributed_gaussian", samplingRate: 0.5, ...privacy },
			model: { kind: "logistic_regression" },
			training: {},
		};
		const all = { train: tableOf(400), streamed: undefined, expectedBatch: 200, isFilled: true, ...source };
		let worked = 0;
		const clippedGradientSum = async (_: unknown, { rows, personStarts }: Batch) => {
			worked += rows;
			return { sum: Float64Array.of(personStarts ? personStarts.length - 1 : rows) };
		};
		const statistic = {
			kind,
			factor: 1,
			length: 1,
			write: (_: unknown, into: Float64Array) => into.fill(1),
			parameters: new Float32Array(1),
			clipping: { mode: "flat", norm: 1 },
		};
		const engine = { model, trainer: { clippedGradientSum }, canaries: () => worked++ };
		const sum = await sumSample(new Sampler(keys, all).draw(), statistic as never, engine as never);
		return { worked, total: Math.round(whole(takeSum(sum).totals)[0]!) };
	}

	it.each(["rows", "gradients"])("costs the same for any size, and sums only itself: %s", async (kind) => {
		const stamp = { sampleId: "one", sampling: { kind: "poisson", rate: 0.5 } };
		for (const size of [0, 1, 170, 230]) {
			const streamed = {
				trainingRows: 400,
				drawnFrom: { rows: 400, width },
				batches: [tableOf(size)],
				stamp,
			};
			expect(await measure(kind, { streamed })).toEqual({ worked: 240, total: size });
		}

		const totals = new Set();
		for (let run = 0; run < 20; run++) {
			const records = await measure(kind, {});
			expect(records.worked).toBe(Math.max(240, records.total));
			totals.add(records.total);

			const persons = await measure(kind, { train: tableOf(400, 5) }, { unit: "person", rowsPerPerson: 3 });
			expect(persons.worked).toBe(3 * Math.max(240, persons.total));
		}
		expect(totals.size).toBeGreaterThan(1);
	});

	it.each(["rows", "gradients"])(
		"costs the same for streamed persons with few or many rows: %s",
		async (kind) => {
			const stamp = { sampleId: "one", sampling: { kind: "poisson", rate: 0.5 }, rowsPerPerson: 4 };
			const round = { trainingRows: 400, drawnFrom: { rows: 900, width }, stamp };
			for (const [persons, rowsOfEach] of [
				[0, 1],
				[190, 1],
				[190, 2],
				[130, 4],
			] as const) {
				const streamed = { ...round, batches: [tableOf(persons, rowsOfEach)] };
				// Half of 900 rows, and four times the square root of 900 x 4 / 4.
				expect(await measure(kind, { streamed }, { unit: "person", rowsPerPerson: 4 })).toEqual({
					worked: 570,
					total: persons,
				});
			}
		},
	);

	it("costs nothing more if every record is read", async () => {
		const measured = await measure("gradients", { expectedBatch: 400 }, { samplingRate: 1 });
		expect(measured).toEqual({ worked: 400, total: 400 });
	});
});
