/** Pair keys and masks serve once. */
import { expect, test } from "vitest";
import { FastContext } from "#protocols/aggregation/fast/context.ts";
import { FastContributor } from "#protocols/aggregation/fast/contributor.ts";
import { PairKeys } from "#protocols/aggregation/fast/pairKeys.ts";
import { CohortSimulation, type MemberConfig } from "./cohortSimulation.ts";

const keysFor = (mates: readonly string[]) =>
	new Map(mates.map((mate) => [mate, new Uint8Array(32).fill(1)]));

// Spec: FAST-3, FAST-4
test.each([
	{ full: 0, asked: [1, 1, 2, 1, 3], served: [1, 2, 3] },
	{ full: 0, asked: [1, 3, 2, 4], served: [1] },
	{ full: 8, asked: [9], served: [] },
	{ full: 9, asked: [10], served: [10] },
	{ full: 10, asked: [11], served: [] },
])("the keys of round $full serve $served of the rounds $asked", ({ full, asked, served }) => {
	const keys = new PairKeys();
	keys.renew(full, keysFor(["mate"]));

	expect(asked.filter((round) => keys.take(round, ["mate"]) !== undefined)).toEqual(served);
});

// Spec: FAST-3
test("a full sum that is unmasked again does not bring used keys back", () => {
	const keys = new PairKeys();
	keys.renew(0, keysFor(["mate"]));
	keys.take(1, ["mate"]);
	keys.renew(0, keysFor(["mate"]));

	expect(keys.take(1, ["mate"])).toBeUndefined();
});

// Spec: FAST-5
test("a fast session refuses a second vector, even after it has handed the first on", () => {
	const { configs, peers } = new CohortSimulation();
	const config = configs[0] as MemberConfig;
	const context = new FastContext({
		...config,
		iteration: 0,
		coordinator: config.self.peer,
		selected: peers,
	});
	const contributor = new FastContributor(context, keysFor(peers));
	contributor.keep(new Uint32Array(config.length));
	contributor.takeInput();

	expect(() => contributor.keep(new Uint32Array(config.length))).toThrow("already has an input");
});
