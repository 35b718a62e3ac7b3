/** What the sums of a small federation withstand, and that a submitter cannot ask for less. */

import { describe, expect, test } from "vitest";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { minParticipantsOf } from "#node/jobs/admission/selection.ts";
import { countUsuallyNeeded, deriveSumTerms, withSumProtection } from "#node/jobs/admission/sumProtection.ts";
import { countNeeded } from "#protocols/aggregation/index.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { charter, judge, keys, spec } from "../judging.ts";

const PAIR = { minimumCohort: 2, sumsOfTwo: true };
const TWO_OF_THREE = { minimumSurvivorFraction: 0.6 };

function proposed(members: number, rules: object = {}, job = spec()) {
	const own = charter(rules, keys.slice(0, members));
	const stated = withSumProtection(job, own) as typeof job;
	return { stated, who: requireCharter(stated, own) };
}

const selecting = (size: number, aggregation = {}) =>
	resolveJobSpec(checkJobSpec({ ...spec({ aggregation }), selection: { strategy: "uniform", size } }));

describe("a new job", () => {
	// Spec: ADV-3
	test.each([3, 4])("withstands one cheater among %i, with the same survivors", async (members) => {
		const { stated, who } = proposed(members);
		expect(who).toEqual({ participants: members, corruption: 1, minimumSurvivors: members });
		expect(await judge({ spec: stated, members: [members] })).toEqual({ decision: "accept" });
	});

	test.each([3, 4])("costs %i members the same as with f = 0", (members) => {
		const { stated, who } = proposed(members);
		expect(planJob(stated, who).total).toEqual(planJob(spec(), { ...who, corruption: 0 }).total);
	});

	// Spec: ADV-3
	test("is unchanged where the charter's f is 1", () => {
		expect(proposed(5).stated).toEqual(spec());
	});

	test("has sums of three, although it selects two", () => {
		for (const job of [selecting(2), selecting(2, { minimumSurvivors: 2 })])
			expect(proposed(4, {}, job).who).toMatchObject({ corruption: 1, minimumSurvivors: 3 });
	});

	// Spec: ADV-3
	test("keeps the sums of two that the charter allows, and says so first", () => {
		const { stated, who } = proposed(3, TWO_OF_THREE);
		expect(who).toMatchObject({ corruption: 0, minimumSurvivors: 2 });
		expect(disclosureOf(stated).items[0]).toMatchObject({ id: "own_totals", protection: { epsilon: 4 } });
	});
});

describe("the members that a job needs", () => {
	// Spec: RND-13
	test.each([
		[2, PAIR, 2],
		[3, {}, 3],
		[3, TWO_OF_THREE, 2],
		[4, {}, 4],
		[4, TWO_OF_THREE, 3],
		[5, TWO_OF_THREE, 4],
	])("are the same for its rounds and for doctor: %i with %o", (members, rules, needed) => {
		const own = charter(rules, keys.slice(0, members));
		const { stated, who } = proposed(members, rules, spec());
		const peers = own.members.map(({ peer }) => peer);
		expect(countNeeded(deriveSumTerms(stated, own, peers, who.minimumSurvivors)).members).toBe(needed);
		expect(countUsuallyNeeded(own)).toBe(needed);
	});

	// Spec: RND-13
	test("to start are as many as its sums need", () => {
		const neededToStart = (members: number, rules: object, job: ReturnType<typeof spec>) =>
			minParticipantsOf(proposed(members, rules, job).stated, charter(rules, keys.slice(0, members)));
		const lenient = { ...TWO_OF_THREE, minimumCohort: 2 };
		const ofAll = spec({ aggregation: { minimumSurvivors: 4 } });

		expect(neededToStart(3, lenient, spec())).toBe(2);
		expect(neededToStart(4, {}, ofAll)).toBe(4);
	});
});

describe("a member refuses a job", () => {
	// Spec: ADV-3
	test.each([
		["without the key", 3, {}, {}],
		["with sums of two under the default charter", 4, {}, { assumedCorrupt: 1, minimumSurvivors: 2 }],
		["that does not state its sums of two", 3, TWO_OF_THREE, {}],
		["of a pair without the key", 2, PAIR, { minimumSurvivors: 2 }],
	])("%s", async (_, members, rules, aggregation) => {
		const job = members === 4 ? selecting(2, aggregation) : spec({ aggregation });
		expect(await judge({ spec: job, rules, members: [members] })).toMatchObject({ code: "job.weak_sums" });
	});

	test("of a pair that does not state its sums of two", async () => {
		const job = spec({ aggregation: { assumedCorrupt: 1 } });
		expect(await judge({ spec: job, rules: PAIR, members: [2] })).toMatchObject({ decision: "refuse" });
	});

	test("for two that names the charter from before a third joined", async () => {
		const { stated } = proposed(2, PAIR);
		expect(await judge({ spec: stated, rules: PAIR, members: [2] })).toEqual({ decision: "accept" });
		expect(await judge({ spec: stated, rules: PAIR, members: [2, 3] })).toMatchObject({
			code: "job.weak_sums",
		});
	});
});

describe("two members", () => {
	test("need the rule, which a low minimumCohort does not imply", () => {
		expect(() => proposed(2, { minimumCohort: 2 })).toThrow(/sumsOfTwo: true.*--two-members/);
	});

	test("cannot select participants", () => {
		expect(() => proposed(2, PAIR, selecting(2))).toThrow("Remove selection");
	});

	test("assume nothing about each other for epsilon", () => {
		const adaptive = spec({
			privacy: { noiseSchedule: "adaptive", noiseRatio: 0.5 },
			training: { rounds: 8, evaluateEveryRounds: 1 },
		});
		const { items } = disclosureOf(proposed(2, PAIR, adaptive).stated);
		expect(items.flatMap(({ assumes }) => assumes)).toEqual([]);
	});

	test("assume nothing about restarts", () => {
		const job = proposed(2, PAIR).stated;
		expect(disclosureOf(job).items.flatMap(({ assumes }) => assumes)).toEqual([]);
	});
});
