import { describe, expect, it } from "vitest";
import { RULES, type Rules } from "#protocols/decision/rules.ts";
import { exploreByIteration, exploreStatements } from "#testnet/simulate/decisions/statementSets.ts";

describe("the rules of a decision", () => {
	// Spec: CON-1, CON-2, CON-3, CON-4
	it.each([
		{ members: 3, corrupt: 0, states: 19_940 },
		{ members: 4, corrupt: 1, states: 19_940 },
		{ members: 3, corrupt: 1, states: 440 },
	])("let no two values be decided: $members members, $corrupt corrupt", ({ members, corrupt, states }) => {
		const setting = { members, corrupt, iterations: 2 };
		const found = exploreStatements(setting);
		expect(found).toMatchObject({ states, violation: undefined });
		expect(exploreByIteration(setting).certificates).toEqual(found.certificates);
	});

	it.each([
		{ members: 4, corrupt: 1, iterations: 6 },
		{ members: 7, corrupt: 2, iterations: 5 },
		{ members: 10, corrupt: 3, iterations: 3 },
	])("nor over $iterations iterations of $members members, $corrupt corrupt", (setting) => {
		const { violation, certificates } = exploreByIteration(setting);
		expect(violation).toBeUndefined();
		expect(certificates.size).toBeGreaterThan(200);
	});

	const broken = (change: Partial<Rules>) => ({
		members: 4,
		corrupt: 1,
		iterations: 2,
		rules: { ...RULES, ...change },
	});
	// Spec: CON-1, CON-2, CON-3, CON-4
	it.each([
		["one corrupt member more than f", { members: 4, corrupt: 2, quorum: 3, iterations: 2 }],
		["a plain majority", { members: 5, corrupt: 1, quorum: 3, iterations: 2 }],
		["SKIP after FINAL", broken({ maySkip: (own) => !own.skip })],
		[
			"FINAL after SKIP",
			broken({
				mayFinalize: (own, proven, iteration, value) =>
					own.final === undefined && proven.notarized(iteration, value),
			}),
		],
		["a fresh value without all skip certificates", broken({ mayVote: (own) => own.vote === undefined })],
	])("are all needed: %s gives two decisions", (_, setting) => {
		expect(exploreStatements(setting).violation).toMatch(/!/);
		expect(exploreByIteration(setting).violation).toMatch(/!/);
	});
});
