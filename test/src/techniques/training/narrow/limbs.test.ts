import { expect, it } from "vitest";
import { countLimbs } from "#src/techniques/training/plan/narrowPlan.ts";
import { joinLimbs, splitIntoLimbs } from "#src/techniques/training/release/narrow/limbs.ts";

const EDGES = [
	0n,
	1n,
	-1n,
	4095n,
	4096n,
	-4096n,
	-4097n,
	2n ** 31n,
	2n ** 45n - 1n,
	-(2n ** 62n),
	2n ** 63n - 1n,
	0x123456789abcdefn,
];

it.each([
	{ fullBits: 32, modulusBits: 16, limbBits: 13, participants: 8 },
	{ fullBits: 64, modulusBits: 16, limbBits: 13, participants: 8 },
	{ fullBits: 64, modulusBits: 16, limbBits: 15, participants: 2 },
	{ fullBits: 64, modulusBits: 20, limbBits: 10, participants: 1024 },
])("limbs add up like BigInt: %o", (shape) => {
	const wordsOf = (values: bigint[]) =>
		shape.fullBits === 64
			? new Uint32Array(BigInt64Array.from(values).buffer)
			: Uint32Array.from(values, (value) => Number(BigInt.asUintN(32, value)));
	const limbsOf = (values: bigint[]) => {
		const limbs = new Uint32Array(values.length * countLimbs(shape.fullBits, shape.limbBits));
		expect(splitIntoLimbs(wordsOf(values), shape, limbs)).toBe(limbs.length);
		return limbs;
	};

	const [many, one] = [EDGES.flatMap((value) => EDGES.map(() => value)), EDGES.flatMap(() => EDGES)];
	const [others, own] = [limbsOf(many), limbsOf(one)];
	const sums = own.map((limb, i) => (limb + (shape.participants - 1) * others[i]!) % 2 ** shape.modulusBits);
	const totals = one.map((value, i) => value + BigInt(shape.participants - 1) * many[i]!);
	expect(joinLimbs(sums, shape)).toEqual(wordsOf(totals));
});

it("the upper limbs of a small negative value are zero", () => {
	const limbs = new Uint32Array(3);
	splitIntoLimbs(Uint32Array.of(-5), { fullBits: 32, modulusBits: 16, limbBits: 13 }, limbs);
	expect([...limbs]).toEqual([2 ** 16 - 5, 0, 0]);
});
