import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Row } from "#crypto/mpc/circuits/circuit.ts";
import { add, isLess } from "#crypto/mpc/circuits/integers.ts";
import { ProgramCircuit, type WrittenCircuit } from "#src/techniques/mpc/garbled/programCircuit.ts";
import { extremes } from "#src/techniques/mpc/garbled/programs/extremes.ts";
import { largestGroups } from "#src/techniques/mpc/garbled/programs/largestGroups.ts";
import { largestSite } from "#src/techniques/mpc/garbled/programs/largestSite.ts";
import { median } from "#src/techniques/mpc/garbled/programs/median.ts";
import { bytesByTurn } from "#src/techniques/mpc/garbled/traffic.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { computeGarbled, type Tamper } from "./inOneProcess.ts";

const of = (...numbers: number[]) => Float64Array.from(numbers);

/** The sum of everybody's numbers, and whether the last party's is above the first one's. */
function sums(lanes: number): WrittenCircuit {
	const circuit = new ProgramCircuit(3);
	const [a, b, c] = circuit.numbersOfEach("x", 20, lanes);
	const like = a?.[0] as Row;
	circuit.tell("sum", add(circuit, add(circuit, a!, b!), c!), like);
	circuit.tell("above", [isLess(circuit, a!, c!)], like);
	return circuit.written();
}

describe("three organizations and a garbled circuit", () => {
	it("compute what it says, and all learn the same", async () => {
		const numbers = fc.array(fc.integer({ min: 0, max: 2 ** 20 - 1 }), { minLength: 4, maxLength: 4 });
		const circuit = sums(4);
		await fc.assert(
			fc.property(numbers, numbers, numbers, (a, b, c) => {
				const told = computeGarbled(
					circuit,
					[a, b, c].map((x) => ({ x: of(...x) })),
				);
				const expected = {
					sum: a.map((x, i) => BigInt(x + b[i]! + c[i]!)),
					above: a.map((x, i) => BigInt(x < c[i]!)),
				};
				expect(told).toEqual([expected, expected, expected]);
			}),
			{ numRuns: sampleSize(10), seed: 13 },
		);
	});

	it("send it in pieces of bounded size", { tags: "slow" }, () => {
		const lanes = 4000;
		let [longest, turns] = [0, 0];
		const [told] = computeGarbled(
			sums(lanes),
			[1, 2, 3].map((x) => ({ x: new Float64Array(lanes).fill(x) })),
			(turn, _, messages) => {
				turns = Math.max(turns, turn + 1);
				if (turn >= 2) longest = Math.max(longest, ...messages.map(({ length }) => length));
				return messages;
			},
		);
		expect(new Set(told?.sum)).toEqual(new Set([6n]));
		expect(longest).toBe(2 ** 16 * 32 + 32);
		expect(turns).toBe(4);
	});

	const flipped =
		(at: (length: number) => number, turn: number, from: number, to: number, bytes = 1): Tamper =>
		(now, sender, messages) =>
			now !== turn || sender !== from
				? messages
				: messages.map((message, receiver) => {
						if (receiver !== to) return message;
						const changed = message.slice();
						for (let i = 0; i < bytes; i++) changed[at(message.length) + i]! ^= 1;
						return changed;
					});
	const last = (length: number) => length - 1;
	const inputs = [5, 6, 7].map((x) => ({ x: of(x) }));

	it.each([
		["a garbler that gives out another seed", flipped(last, 0, 0, 1), /garblers sent different messages/],
		// Which of the two hashes of a sum is looked at is random.
		["other hashes of labels", flipped(() => 0, 1, 0, 2, 32), /garblers sent different messages/],
		["a wrong label", flipped(last, 1, 0, 2), /garblers sent different messages/],
		["a wrong label of the second garbler", flipped(last, 1, 1, 2), /garblers sent different messages/],
		[
			"a wrong label that hides sums",
			flipped(() => 2 * 64 * 16, 1, 1, 2),
			/garblers sent different messages/,
		],
		["a changed gate", flipped(last, 2, 0, 2), /garblers sent different messages/],
		["a result that is none", flipped(last, -1, 2, 0), /party 3 sent invalid output labels/],
		[
			"two meanings of a result",
			flipped(last, -1, 1, 2),
			/garblers sent different messages.* may have learned the result/,
		],
	])("end with %s", (_, tamper, message) => {
		expect(() => computeGarbled(sums(1), inputs, tamper)).toThrow(message);
	});

	it.each([0, 1, 2, -1])("end with a message that is cut short, in turn %i", (turn) => {
		const cut: Tamper = (now, from, messages) =>
			now === turn && from === 1 ? messages.map((message) => message.subarray(1)) : messages;
		expect(() => computeGarbled(sums(1), inputs, cut)).toThrow(/party 2 sent \d+ bytes .* instead of/);
	});

	it("end when a garbler turns a bit of the evaluator's around", () => {
		// A right label for another half than the evaluator gave: its colour tells.
		const turned: Tamper = (turn, from, messages) =>
			turn === 0 && from === 2
				? messages.map((half, to) => (to === 0 ? half.map((byte) => byte ^ 1) : half))
				: messages;
		expect(() => computeGarbled(sums(1), inputs, turned)).toThrow(/party 1 sent a label that means/);
	});
});

describe("two organizations and a garbled circuit", () => {
	const circuit = (() => {
		const to = new ProgramCircuit(2, 2);
		const [a, b] = to.numbersOfEach("x", 30, 3);
		to.tell("sum", add(to, a!, b!), a?.[0] as Row);
		to.tell("above", [isLess(to, a!, b!)], a?.[0] as Row);
		return to.written();
	})();
	const inputs = [of(5, 2 ** 29, 0), of(7, 2 ** 30 - 1, 0)].map((x) => ({ x }));

	it("compute what it says", () => {
		const expected = { sum: [12n, 2n ** 29n + 2n ** 30n - 1n, 0n], above: [1n, 1n, 0n] };
		expect(computeGarbled(circuit, inputs)).toEqual([expected, expected]);
	});

	it.each([
		["an offer that is none", 0, 1, /party 2 sent an inconsistent oblivious transfer/],
		["answers that are none", 1, 0, /party 1 sent an inconsistent oblivious transfer/],
		["choices that do not hold together", 2, 1, /party 2 sent an inconsistent oblivious transfer/],
	])("end with %s", (_, turn, from, message) => {
		const broken: Tamper = (now, sender, messages) =>
			now === turn && sender === from ? messages.map((bytes) => bytes.map((byte) => byte ^ 255)) : messages;
		expect(() => computeGarbled(circuit, inputs, broken)).toThrow(message);
	});

	it("end with a circuit whose pieces come in another order", () => {
		const to = new ProgramCircuit(2, 2);
		const [a, b] = to.numbersOfEach("x", 30, 5000);
		to.tell("above", [isLess(to, a!, b!)], a?.[0] as Row);
		let first: Uint8Array | undefined;
		// The first piece again in place of each other one.
		const repeated: Tamper = (turn, from, messages) => {
			const [none, piece] = messages as [Uint8Array, Uint8Array];
			if (from !== 0 || turn < 3) return messages;
			first ??= piece;
			return [none, first.subarray(0, piece.length)];
		};
		const x = Float64Array.from({ length: 5000 }, (_, i) => i);
		expect(() => computeGarbled(to.written(), [{ x }, { x }], repeated)).toThrow(/do not know the same/);
	});

	it("end with a circuit that is cut short, and a result that is none", () => {
		const cut: Tamper = (turn, _, messages) =>
			turn === 3 ? messages.map((bytes) => bytes.subarray(1)) : messages;
		expect(() => computeGarbled(circuit, inputs, cut)).toThrow(/party 1 sent \d+ bytes/);
		const other: Tamper = (turn, from, messages) =>
			turn === -1 && from === 1 ? messages.map((bytes) => bytes.map((byte) => byte ^ 1)) : messages;
		expect(() => computeGarbled(circuit, inputs, other)).toThrow(/output labels are invalid/);
	});
});

it.each([2, 3] as const)("%i organizations send as many bytes as is said beforehand", (parties) => {
	const to = new ProgramCircuit(parties, parties);
	const numbers = to.numbersOfEach("x", 30, 2500);
	to.tell("above", [isLess(to, numbers[0]!, numbers.at(-1)!)], numbers[0]?.[0] as Row);
	const written = to.written();
	const sent: number[][] = [];
	const x = new Float64Array(2500);
	computeGarbled(
		written,
		numbers.map(() => ({ x })),
		(turn, from, messages) => {
			if (turn < 0) return messages;
			sent[turn] ??= [];
			// What a party keeps for itself is not sent.
			(sent[turn] as number[])[from] = messages.reduce(
				(sum, { length }, at) => sum + (at === from ? 0 : length),
				0,
			);
			return messages;
		},
	);
	expect(bytesByTurn(written)).toEqual(sent);
});

describe("programs of garbled circuits", () => {
	const written = (write: (circuit: ProgramCircuit) => void, contributors = 3) => {
		const circuit = new ProgramCircuit(contributors);
		write(circuit);
		return circuit.written();
	};

	it("tell who has most, several where they have the same, and nobody where all have nothing", () => {
		const choice = largestSite.schema.parse({ name: "largest_site" });
		const circuit = written((to) => largestSite.write(choice, to));
		const largest = (...values: number[]) => {
			const [outputs] = computeGarbled(
				circuit,
				values.map((value) => ({ value: of(value) })),
			);
			return largestSite.result(choice, { outputs: outputs!, contributors: ["a", "b", "c"] });
		};
		expect(largest(3, 2 ** 52, 7)).toEqual({ largest: ["b"] });
		expect(largest(9, 1, 9)).toEqual({ largest: ["a", "c"] });
		expect(largest(0, 0, 0)).toEqual({ largest: [] });
	});

	it("tell the largest groups of all, unless they have too few records", () => {
		const by = [{ column: "arm", categories: ["x", "y", "z"] }];
		const arms = (...largest: string[]) => ({
			largest: largest.map((arm) => ({ arm })),
			fewerRecordsThan: 10,
		});
		const largest = (compared: object) => {
			const choice = largestGroups.schema.parse({ name: "largest_groups", by, top: 2, compared });
			const circuit = written((to) => largestGroups.write(choice, to), 2);
			return (...sites: { records: number[]; totals?: number[] }[]) => {
				const [, , outputs] = computeGarbled(
					circuit,
					sites.map(({ records, totals = [] }) => ({ records: of(...records, 0), totals: of(...totals, 0) })),
				);
				return largestGroups.result(choice, { outputs: outputs!, contributors: ["a", "b"] });
			};
		};
		const common = largest({ measure: "records" });
		expect(common({ records: [5, 3, 0] }, { records: [0, 3, 10] })).toEqual(arms("z"));
		expect(common({ records: [9, 3, 8] }, { records: [0, 8, 4] })).toEqual(arms("z", "y"));
		expect(common({ records: [5, 3, 0] }, { records: [0, 3, 9] })).toEqual(arms());
		const sites = [
			{ records: [5, 5, 9], totals: [70, 2, 999] },
			{ records: [5, 5, 0], totals: [10, 2 ** 52, 1] },
		];
		expect(largest({ measure: "sum", column: "days", bounds: [0, 9] })(...sites)).toEqual(arms("y", "x"));
	});

	it("tell the largest and the smallest values, and not whose they are", { tags: "slow" }, async () => {
		const days = fc.array(fc.integer({ min: 0, max: 100 }), { maxLength: 12 });
		for (const contributors of [2, 3])
			await fc.assert(
				fc.property(days, days, days, fc.constantFrom("largest", "smallest"), (a, b, c, end) => {
					const choice = extremes.schema.parse({
						name: "extremes",
						column: "days",
						bounds: [0, 100],
						end,
						top: 5,
						minimumRecords: 3,
					});
					const sites = [a, b, c].slice(0, contributors);
					const [outputs] = computeGarbled(
						written((to) => extremes.write(choice, to), contributors),
						sites.map((site) => extremes.inputs(choice, recordsOf(site))),
					);
					const told = extremes.result(choice, { outputs: outputs!, contributors: [] }) as Record<
						string,
						number[]
					>;
					const sorted = sites.flat().sort((x, y) => (end === "largest" ? y - x : x - y));
					if (sorted.length < 3) expect(told).toEqual({ [end]: null, fewerRecordsThan: 3 });
					else expect(told[end]?.map(Math.round)).toEqual(sorted.slice(0, 5));
				}),
				{ numRuns: 6, seed: 4 },
			);
	});

	it("tell the median of two organizations' records, however many each has", { tags: "slow" }, async () => {
		const choice = median.schema.parse({
			name: "median",
			column: "days",
			bounds: [0, 100],
			recordsPerSite: 8,
			minimumRecords: 4,
		});
		const circuit = new ProgramCircuit(2, 2);
		median.write(choice, circuit);
		const written = circuit.written();
		const of2 = (...sites: number[][]) => {
			const inputs = sites.map((days) => median.inputs(choice, recordsOf(days)));
			const [outputs] = computeGarbled(written, inputs);
			return (
				median.result(choice, { outputs: outputs!, contributors: ["a", "b"] }) as { median: number | null }
			).median;
		};
		const days = fc.array(fc.integer({ min: 0, max: 100 }), { minLength: 2, maxLength: 8 });
		await fc.assert(
			fc.property(days, days, (a, b) => {
				const sorted = [...a, ...b].sort((x, y) => x - y);
				const middle = [Math.floor((sorted.length - 1) / 2), Math.floor(sorted.length / 2)];
				const told = of2(a, b) as number;
				expect(middle.some((at) => Math.abs(told - (sorted[at] as number)) < 1e-4)).toBe(true);
			}),
			{ numRuns: 6, seed: 5 },
		);
		expect(of2([1, 2], [3])).toBeNull();
		// Records without a value neither move it nor count.
		expect(of2([Number.NaN, 1, 2], [Number.NaN, 3])).toBeNull();
		expect(of2([Number.NaN, Number.NaN, 40, 50], [60, 70, 80])).toBeCloseTo(60, 4);
		expect(() => median.write(choice, new ProgramCircuit(3))).toThrow(/records of two organizations, not 3/);
	});
});

function recordsOf(days: readonly number[]): QueryRecords {
	const dataset = {
		features: Float32Array.from(days),
		labels: new Float32Array(days.length),
		rows: days.length,
		columns: ["days"],
		labelNames: [],
	};
	return { dataset, label: { kind: "none" } };
}
