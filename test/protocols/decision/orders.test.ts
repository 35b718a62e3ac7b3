import { describe, expect, it } from "vitest";
import { RULES } from "#protocols/decision/rules.ts";
import { exploreOrders } from "#testnet/simulate/decisions/messageOrders.ts";
import { Endings, fromStatements, fromStates } from "#testnet/simulate/decisions/situations.ts";
import { exploreStatements } from "#testnet/simulate/decisions/statementSets.ts";

describe("every order of messages, timers and restarts", () => {
	// Spec: CON-3
	it.each([
		{ members: 3, corrupt: 0, restarts: true, worlds: 1_422, each: 5 },
		{ members: 4, corrupt: 1, restarts: false, worlds: 38_000, each: 200 },
	])("leads to one decision: $members members, $corrupt corrupt", { tags: "slow" }, (setting) => {
		const endings = new Endings();
		let turn = 0;
		const found = exploreOrders(
			{ ...setting, iterations: 1 },
			1e6,
			(states) => {
				const contest = fromStates({ ...setting, turn: turn++ }, states);
				endings.add(contest, contest.calm());
			},
			setting.each,
		);
		expect(found).toMatchObject({ worlds: setting.worlds, complete: true, violation: undefined });
		expect(found.decided).toBeGreaterThan(200);
		expect(endings).toMatchObject({ undecided: 0, late: 0 });
		expect(endings.runs).toBeGreaterThan(150);
	});

	// Spec: CON-4
	it("shows two decisions when FINAL may follow SKIP", { tags: "slow" }, () => {
		const mayFinalize: typeof RULES.mayFinalize = (own, proven, iteration, value) =>
			own.final === undefined && proven.notarized(iteration, value);
		const setting = { members: 4, corrupt: 1, iterations: 2, restarts: false };
		const found = exploreOrders({ ...setting, rules: { ...RULES, mayFinalize } }, 50_000);
		expect(found.violation).toBeDefined();
	});
});

// Spec: DUR-2
it.each([
	{ members: 3, corrupt: 0 },
	{ members: 4, corrupt: 1 },
])("journals alone suffice to go on: $members members, $corrupt corrupt", { tags: "slow" }, (setting) => {
	const endings = new Endings();
	let turn = 0;
	exploreStatements({ ...setting, iterations: 2 }, (signed) => {
		if (turn++ % 97 !== 0) return;
		const contest = fromStatements({ ...setting, turn }, signed);
		endings.add(contest, contest.calm());
	});
	expect(endings).toMatchObject({ undecided: 0, late: 0 });
	expect(endings.runs).toBeGreaterThan(200);
});
