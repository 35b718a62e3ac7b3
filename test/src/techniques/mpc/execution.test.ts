import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { isLess } from "#src/techniques/mpc/arithmetic/comparison.ts";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { CircuitBuilder, type Vector } from "#src/techniques/mpc/circuitBuilder.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { runInTheClear } from "./inTheClear.ts";
import { computeTogether, opened, openedByCommittee, type Together } from "./parties.ts";

const of = (...values: number[]) => Float64Array.from(values);

/** Every kind of step: inputs, random bits, products that are factors, a division, an opening on the way. */
function manifold(parties: number): Circuit {
	const circuit = new CircuitBuilder("p127", parties);
	const [a, b, c] = [0, 1, 2].map((party) => circuit.input(party, "x", 3)) as [Vector, Vector, Vector];
	const product = circuit.multiply(a, b);
	circuit.output(
		"sum",
		circuit.combine(
			[
				[a, 1n],
				[b, 2n],
				[c, -1n],
			],
			5n,
		),
	);
	circuit.output("cube", circuit.multiply(product, c));
	circuit.output("quotient", circuit.multiply(a, b, 4));
	circuit.output("matrix", circuit.matmul(a, b, { rows: 3, inner: 1, columns: 3 }));
	const bits = circuit.randomBits(3);
	circuit.output("bits", bits);
	circuit.output("scaled", circuit.multiply(circuit.multiply(circuit.open(a), bits), c));
	return circuit.build();
}
const INPUTS = [{ x: of(1, -2, 300) }, { x: of(40, 50, 60) }, { x: of(7, 8, -9) }];

describe("parties that compute on shares", () => {
	it.each([3, 4, 7, 17])("come to what they would come to in the clear: %i of them", (parties) => {
		const rounds: string[] = [];
		const result = opened(manifold(parties), INPUTS, { onRound: (phase) => rounds.push(phase) });
		expect(result.sum).toEqual([79n, 95n, 434n]);
		expect(result.cube).toEqual([280n, -800n, -162000n]);
		expect(result.matrix).toEqual([40n, 50n, 60n, -80n, -100n, -120n, 12000n, 15000n, 18000n]);
		for (const [i, exact] of [2.5, -6.25, 1125].entries())
			expect(Math.abs(Number(result.quotient?.[i]) - exact)).toBeLessThan(8);
		for (const bit of result.bits ?? []) expect([0n, 1n]).toContain(bit);
		expect(result.scaled).toEqual([7n, -16n, -2700n].map((value, i) => value * (result.bits?.[i] ?? 2n)));
		// Inputs, whether all have the same, and one opening for each product that is a factor.
		expect(rounds.filter((phase) => phase === "compute")).toHaveLength(4);
	});

	it("carry out any circuit exactly", async () => {
		const step = fc.record({ kind: fc.nat(9), left: fc.nat(), right: fc.nat(), factor: fc.integer() });
		await fc.assert(
			fc.property(fc.array(step, { maxLength: 12 }), fc.constantFrom(3, 4, 5), (steps, parties) => {
				const circuit = new CircuitBuilder("p61", parties);
				const vectors = [0, 1].map((party) => circuit.input(party, "x", 4));
				vectors.push(circuit.constant([1n, 2n, -3n, 4n]));
				for (const { kind, left, right, factor } of steps) {
					const [a, b] = [left, right].map((place) => vectors[place % vectors.length]) as [Vector, Vector];
					vectors.push(
						kind < 3
							? circuit.multiply(a, b)
							: kind < 5
								? circuit.combine(
										[
											[a, BigInt(factor)],
											[b, -1n],
										],
										BigInt(factor),
									)
								: kind === 5
									? circuit.matmul(a, b, { rows: 2, inner: 2, columns: 2 })
									: kind === 6
										? circuit.gather(a, [3, 3, 0, 1])
										: kind === 7
											? circuit.gather(circuit.join([a, b]), [0, 5, 2, 7])
											: kind === 8
												? circuit.open(a)
												: circuit.join([circuit.sums(a, 2), circuit.sums(b, 2)]),
					);
				}
				circuit.output("last", vectors.at(-1) as Vector);
				const built = circuit.build();
				const values = [
					[5, -6, 7, 0],
					[1, 2, -3, 1000],
				];
				const { outputs } = runInTheClear(built, {
					inputs: values.map((x) => ({ x: x.map(BigInt) })),
				});
				expect(
					opened(
						built,
						values.map((x) => ({ x: of(...x) })),
					),
				).toEqual(outputs);
			}),
			{ numRuns: sampleSize(40) },
		);
	});

	it("add up and multiply exactly among a hundred", { tags: "slow", timeout: 60_000 }, () => {
		const circuit = new CircuitBuilder("p61", 100);
		const inputs = Array.from({ length: 100 }, (_, party) => circuit.input(party, "x", 2));
		const total = circuit.combine(inputs.map((vector) => [vector, 1n]));
		circuit.output("square", circuit.multiply(total, total));
		const values = inputs.map((_, party) => ({ x: of(party, 1) }));
		expect(opened(circuit.build(), values).square).toEqual([4950n ** 2n, 10000n]);
	});

	it("round and compare numbers of others among more than sixteen", { tags: "slow" }, () => {
		const circuit = new CircuitBuilder("p127", 17);
		const range = { least: -(2n ** 40n), largest: 2n ** 40n };
		const [a, b] = [17, 18].map((place) => new Numbers(circuit, circuit.input(place, "x", 12), 0, range));
		circuit.output("less", isLess(a!, b!).vector);
		circuit.output("rounded", circuit.truncate(a!.vector, 10));
		const numbers = [1, -1].map((sign) =>
			Float64Array.from({ length: 12 }, (_, i) => sign * (i - 6) * 2 ** (3 * i)),
		);
		const others = numbers.map((x) => ({ x }));
		const { less, rounded } = openedByCommittee(circuit.build(), [...new Array(17).fill({}), ...others]);
		expect(less).toEqual([...numbers[0]!].map((value) => (value < 0 ? 1n : 0n)));
		for (const [i, value] of numbers[0]!.entries())
			expect(Math.abs(Number(rounded?.[i]) - value / 1024)).toBeLessThan(1);
	});

	it("ask for inputs as the program says", () => {
		expect(() => opened(manifold(3), [{ x: of(1, 2) }, ...INPUTS.slice(1)])).toThrow(/has 2 numbers for "x"/);
	});
});

type Tamper = NonNullable<Together["tamper"]>;

describe("a party that cheats", () => {
	/** Changes one byte of what the last party says in a round. */
	const lying =
		(at: number, to: (place: number) => boolean): Tamper =>
		(round, from, messages) => {
			if (round !== at || from !== messages.length - 1) return messages;
			return messages.map((message, place) => {
				if (!to(place) || message.length === 0) return message;
				const changed = Uint8Array.from(message);
				changed[0]! ^= 1;
				return changed;
			});
		};
	const outcome = (parties: number, tamper: Tamper) => {
		try {
			return opened(manifold(parties), INPUTS, { tamper });
		} catch (error) {
			return error;
		}
	};
	const rounds: string[] = [];
	opened(manifold(3), INPUTS, { onRound: (phase) => rounds.push(phase) });

	it.each(rounds.map((phase, round) => [round, phase] as const))(
		"is found out in round %i, in which all %s",
		(round) => {
			for (const to of [() => true, (place: number) => place === 0]) {
				const caught = outcome(3, lying(round, to));
				// The third party's own input is its own to choose, as long as all hear of the same.
				const isInput = rounds.indexOf("compute") === round && to(1);
				if (isInput) expect(caught).not.toBeInstanceOf(Error);
				else expect(caught).toMatchObject({ code: expect.stringMatching(/^mpc\./) });
			}
		},
	);

	it("is named where enough others tell the truth", () => {
		const last = rounds.length - 1;
		expect(
			outcome(
				5,
				lying(last, () => true),
			),
		).toMatchObject({ code: "mpc.wrong_share", facts: { places: [4] } });
		expect(
			outcome(
				3,
				lying(last, () => true),
			),
		).toMatchObject({ code: "mpc.wrong_share", facts: { places: [] } });
	});

	it("makes no difference by wrong shares where more than three times as many take part as may be corrupt", () => {
		const options = { threshold: 1, tamper: lying(rounds.length - 1, () => true) };
		const exact = opened(manifold(5), INPUTS, options);
		expect(exact.cube).toEqual([280n, -800n, -162000n]);
		const computed = computeTogether(manifold(5), INPUTS, options);
		for (const { liars } of computed) expect(liars).toEqual([4]);
	});

	it("is named for what is no message", () => {
		const cut: Tamper = (round, from, messages) =>
			round === rounds.length - 1 && from === 1 ? messages.map((message) => message.subarray(1)) : messages;
		expect(outcome(3, cut)).toBeInstanceOf(AlthingError);
		expect(outcome(3, cut)).toMatchObject({ code: "mpc.malformed", facts: { places: [1] } });
	});
});
