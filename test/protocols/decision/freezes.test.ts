/** Situations in which votes that bind for ever would leave a question open for good. */
import { describe, expect, it } from "vitest";
import type { Certificate, Statement } from "#protocols/decision/index.ts";
import { RULES, type Rules } from "#protocols/decision/rules.ts";
import { type Calm, Contest, type ContestMember, valueNamed } from "#testnet/simulate/decisions/contest.ts";

const vote = (value: string): Statement => ({ kind: "vote", iteration: 0, value: valueNamed(value) });
const final = (value: string): Statement => ({ kind: "final", iteration: 0, value: valueNamed(value) });

function prove(contest: Contest, to: ContestMember, statement: Statement): void {
	contest.say(to, { certificates: [contest.forge(statement) as Certificate] });
}

/** The first leader shows two proposals and falls silent. */
function twoStories(members: number, rules?: Rules): Calm {
	const contest = new Contest({ members, corruption: 1, corrupt: [0], ...(rules && { rules }) });
	for (const [i, to] of contest.honest.entries())
		contest.say(to, { statements: [vote(i % 2 === 0 ? "one" : "two")] });
	return contest.calm({ mischief: false });
}

/** One member objects to a value that the others have notarized and finalized, after it lost patience. */
function objection(rules?: Rules): Calm {
	const contest = new Contest({
		members: 4,
		corruption: 1,
		corrupt: [0],
		objects: (place, value) => place === 3 && value === valueNamed("unfair"),
		...(rules && { rules }),
	});
	for (const to of contest.honest) contest.say(to, { statements: [vote("unfair")] });
	contest.act(contest.honest[2]!, (decision, out) => decision.skip(out));
	for (const to of contest.honest.slice(0, 2)) prove(contest, to, vote("unfair"));
	return contest.calm({ mischief: false, limitMs: 600_000 });
}

/** One member alone was shown that a value is notarized, and finalized it; then everybody restarts. */
function loneWitness(forgetsCertificates: boolean): Calm {
	const contest = new Contest({ members: 4, corruption: 1, corrupt: [0], forgetsCertificates });
	for (const [i, to] of contest.honest.entries()) contest.say(to, { statements: [vote(i < 2 ? "x" : "y")] });
	prove(contest, contest.honest[0]!, vote("x"));
	for (const member of contest.honest) contest.restart(member);
	return contest.calm({ mischief: false, limitMs: 600_000 });
}

describe("nothing freezes a decision", () => {
	// Spec: CON-5
	it.each([4, 5, 7])("a leader of %i that tells two stories and falls silent", (members) => {
		expect(twoStories(members)).toMatchObject({ decided: true, iterations: 2 });
	});

	it("a disk lost with the only other vote for a proposal", () => {
		const contest = new Contest({ members: 4, corruption: 0 });
		contest.honest[0]!.down = true;
		expect(contest.calm()).toMatchObject({ decided: true, iterations: 2 });
	});

	it.each([
		[5, 1, 1],
		[7, 1, 0],
		[10, 2, 2],
	])("a decision of %i members, %i corrupt, that %i were shown", (members, corruption, favoured) => {
		const corrupt = Array.from({ length: corruption }, (_, place) => place);
		const contest = new Contest({ members, corruption, corrupt });
		for (const to of contest.honest) contest.say(to, { statements: [vote("kept back")] });
		for (const to of contest.honest) prove(contest, to, vote("kept back"));
		for (const to of contest.honest.slice(0, favoured)) prove(contest, to, final("kept back"));
		expect(contest.calm({ mischief: false }).decided).toBe(true);
		expect(contest.decided).toEqual(valueNamed("kept back"));
	});

	// Spec: CON-2
	it("an objection to a value that was notarized", () => {
		expect(objection()).toMatchObject({ decided: true });
	});

	// Spec: DUR-2
	it("a restart of all when one alone has seen the notarization", () => {
		expect(loneWitness(false)).toMatchObject({ decided: true });
	});
});

describe("each of these would", () => {
	// Spec: CON-5
	it("no SKIP after a vote", () => {
		const maySkip: Rules["maySkip"] = (own) => RULES.maySkip(own) && own.vote === undefined;
		expect(twoStories(5, { ...RULES, maySkip }).decided).toBe(false);
	});

	// Spec: CON-2
	it("objections to notarized values", () => {
		const mayVote: Rules["mayVote"] = (own, proven, iteration, value, acceptable) =>
			acceptable() && RULES.mayVote(own, proven, iteration, value, acceptable);
		expect(objection({ ...RULES, mayVote }).decided).toBe(false);
	});

	// Spec: DUR-2
	it("a journal without the notarization of what was finalized", () => {
		expect(loneWitness(true).decided).toBe(false);
	});
});
