import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Bits, BooleanCircuitBuilder, type Row } from "#crypto/mpc/circuits/circuit.ts";
import { Evaluation, Garbling, pieceLengths } from "#crypto/mpc/circuits/garbling.ts";
import { add, isLess, select } from "#crypto/mpc/circuits/integers.ts";
import { scheduleOf } from "#crypto/mpc/circuits/schedule.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { readBristolFashion } from "./bristolFashion.ts";
import { carryOut, carryOutGarbled, numbersIn, rowsOf } from "./inTheClear.ts";
import { aes128, bristolText, circuitOf, sha256Block } from "./standardCircuits.ts";

/** Consecutive pieces of so many bits. */
const cut = (bits: Bits, length: number) =>
	Array.from({ length: bits.length / length }, (_, i) => bits.slice(i * length, (i + 1) * length));

/** Bytes as lanes of one instance, least significant bit first. */
const bitsOf = (hex: string) =>
	[...Buffer.from(hex, "hex")].flatMap((byte) =>
		Array.from({ length: 8 }, (_, i) => Uint8Array.of((byte >> i) & 1)),
	);
const hexOf = (rows: readonly Uint8Array[]) => {
	const bytes = Array.from(
		{ length: rows.length / 8 },
		(_, i) => numbersIn(rows.slice(8 * i, 8 * i + 8))[0] as number,
	);
	return Buffer.from(bytes).toString("hex");
};
const inputsOf = (bits: readonly Uint8Array[]) => new Map(bits.map((lanes, row) => [row, lanes]));

describe("standard circuits, written down as Bristol Fashion, read again and garbled", () => {
	const readAgain = (inputBits: number, lengths: number[], write: Parameters<typeof circuitOf>[1]) => {
		const read = readBristolFashion(bristolText(circuitOf(inputBits, write), lengths));
		expect(read.inputs).toEqual(lengths);
		return circuitOf(inputBits, (circuit, inputs) => {
			return read.write(circuit, cut(inputs, lengths[0] as number)).flat();
		});
	};

	it("AES-128: the example of FIPS 197, appendix C.1", { tags: "slow" }, () => {
		const circuit = readAgain(256, [128, 128], (to, inputs) => {
			const bytes = cut(inputs, 8);
			return aes128(to, bytes.slice(0, 16), bytes.slice(16)).flat();
		});
		const inputs = inputsOf(bitsOf("000102030405060708090a0b0c0d0e0f00112233445566778899aabbccddeeff"));
		const { out } = carryOutGarbled(circuit, inputs);
		expect(hexOf(out as Uint8Array[])).toBe("69c4e0d86a7b0430d8cdb78070b4c55a");
	});

	it('SHA-256: "abc", the example of FIPS 180-4', { tags: "slow" }, () => {
		// Words are big-endian.
		const turned = (bits: Bits) => cut(bits, 8).reverse().flat();
		const circuit = readAgain(512, [512], (to, inputs) =>
			sha256Block(to, cut(inputs, 32).map(turned)).flatMap(turned),
		);
		const { out } = carryOutGarbled(circuit, inputsOf(bitsOf(`61626380${"00".repeat(59)}18`)));
		expect(hexOf(out as Uint8Array[])).toBe(
			"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
		);
	});
});

describe("a garbled circuit", () => {
	it("gives what the circuit gives, for any gates and lanes", async () => {
		const choices = fc.array(fc.nat(), { minLength: 30, maxLength: 60 });
		await fc.assert(
			fc.property(choices, fc.integer({ min: 2, max: 9 }), (gates, lanes) => {
				const circuit = new BooleanCircuitBuilder();
				const rows: Row[] = [circuit.input(lanes), circuit.input(lanes), circuit.input(lanes)];
				for (const [i, choice] of gates.entries()) {
					const pick = (by: number) => rows[Math.floor(choice / by) % rows.length] as Row;
					const [a, b] = [pick(4), pick(97)];
					const swapped = () =>
						circuit.join(circuit.part(a, 1, lanes - 1) as Row, circuit.part(b, 0, 1) as Row);
					const made = [() => circuit.xor(a, b), () => circuit.and(a, b), () => circuit.not(a), swapped];
					rows.push((made[(choice + i) % 4] as () => Row)());
				}
				circuit.output("last", rows.slice(-5));
				const built = circuit.build();
				const inputs = new Map(
					[0, 1, 2].map((row) => [
						row,
						Uint8Array.from({ length: lanes }, (_, i) => ((gates[i + row] as number) >> row) & 1),
					]),
				);
				expect(carryOutGarbled(built, inputs)).toEqual(carryOut(built, inputs));
			}),
			{ numRuns: sampleSize(40), seed: 7 },
		);
	});

	it("adds, compares and selects whole numbers", async () => {
		const number = fc.integer({ min: 0, max: 2 ** 16 - 1 });
		await fc.assert(
			fc.property(fc.array(fc.tuple(number, number), { minLength: 1, maxLength: 20 }), (pairs) => {
				const circuit = new BooleanCircuitBuilder();
				const [a, b] = [0, 1].map(() => Array.from({ length: 16 }, () => circuit.input(pairs.length))) as [
					Row[],
					Row[],
				];
				const less = isLess(circuit, a, b);
				circuit.output("sum", add(circuit, a, b) as Row[]);
				circuit.output("least", select(circuit, less, a, b) as Row[]);
				const [left, right] = [0, 1].map((i) =>
					rowsOf(
						pairs.map((pair) => pair[i] as number),
						16,
					),
				);
				const told = carryOutGarbled(circuit.build(), inputsOf([...(left ?? []), ...(right ?? [])]));
				expect(numbersIn(told.sum ?? [])).toEqual(pairs.map(([x, y]) => x + y));
				expect(numbersIn(told.least ?? [])).toEqual(pairs.map(([x, y]) => Math.min(x, y)));
			}),
			{ numRuns: sampleSize(10), seed: 3 },
		);
	});

	it("takes two blocks an AND gate, in pieces of 2 MiB, and refuses one that is cut short", () => {
		const circuit = new BooleanCircuitBuilder();
		const [a, b] = [circuit.input(70_000), circuit.input(70_000)];
		circuit.output("both", [circuit.and(a, b) as Row]);
		const built = circuit.build();
		expect(pieceLengths(built)).toEqual([2 ** 21, (70_000 - 2 ** 16) * 32]);
		const key = new Uint8Array(16);
		const [first] = new Garbling(built, key, new Uint8Array(16)).pieces();
		const evaluation = new Evaluation(built, key);
		evaluation.start();
		expect(() => evaluation.take((first as Uint8Array).subarray(1))).toThrow(
			/2097151 bytes instead of 2097152/,
		);
	});
});

describe("the memory of a garbled circuit", () => {
	it("is that of the rows which are needed at the same time, however many there are", () => {
		const circuit = new BooleanCircuitBuilder();
		let sum: Bits = Array.from({ length: 8 }, () => circuit.input(1000));
		const first = sum;
		for (let i = 0; i < 500; i++) sum = add(circuit, sum, first).slice(0, 8);
		circuit.output("sum", sum as Row[]);
		const built = circuit.build();
		expect(built.gates.length * 1000).toBeGreaterThan(2 ** 24);
		expect(scheduleOf(built).lanes).toBeLessThan(1.1 * 2 ** 20);
	});

	it("is refused where there is not enough", () => {
		const circuit = new BooleanCircuitBuilder();
		circuit.output("all", [circuit.input(2 ** 29)]);
		expect(() => new Evaluation(circuit.build(), new Uint8Array(16))).toThrow(
			/8192 MiB .* Split the computation/,
		);
	});
});

describe("a file of the Bristol Fashion", () => {
	const valid = "2 4\n2 1 1\n1 1\n\n2 1 0 1 2 AND\n1 1 2 3 INV\n";
	it("has all its gates, and wires that have a value", () => {
		expect(readBristolFashion(valid).outputs).toEqual([1]);
		const refusals: [string, string, RegExp][] = [
			["2 4", "3 4", /there are 2 gates instead of 3/],
			["AND", "NAND", /line 5, there is no gate "NAND"/],
			["2 1 0 1 2", "2 1 0 3 2", /line 5, a gate reads a wire without a value/],
			["1 1 2 3", "1 1 2 2", /line 6, a gate makes a wire that has a value/],
			["1 1 2 3", "1 1 2 9", /line 6, a gate makes a wire .* that there is not/],
			["2 4", "2 5", /an output is made by no gate/],
			["2 1 0 1 2", "2 1 0 2", /line 5, AND does not have so many wires/],
			["2 1 1", "3 1 1", /2 lengths are given instead of 3/],
			["2 4", "2 -4", /whole numbers are missing/],
		];
		for (const [was, becomes, message] of refusals)
			expect(() => readBristolFashion(valid.replace(was, becomes))).toThrow(message);
	});

	it("takes inputs of its lengths alone", () => {
		expect(() => readBristolFashion(valid).write(new BooleanCircuitBuilder(), [[true], []])).toThrow(
			/inputs of 1, 1 bits/,
		);
	});
});
