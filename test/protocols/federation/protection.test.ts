/** The sentence that `federation create`, `federation show` and `doctor` print, checked against what it claims. */
import { expect, test } from "vitest";
import { quorum } from "#protocols/decision/index.ts";
import { DEFAULT_MAX_MEMBERS } from "#protocols/federation/charter/rules.ts";
import {
	type Charter,
	corruptionOf,
	electorateOf,
	minimumSurvivorsOf,
	protectionOf,
	rulesSchema,
} from "#protocols/federation/index.ts";
import { thresholdOf } from "#protocols/threshold/plan.ts";
import { knownShares } from "#src/jobs/participation.ts";
import { committeeSize } from "#src/techniques/mpc/committee.ts";

function charterOf(members: number, rules: object = {}): Charter {
	const named = Array.from({ length: members }, (_, index) => ({ peer: `peer-${index}` }));
	return { members: named, rules: rulesSchema.parse(rules) } as Charter;
}

test("the default charter of four members says which jobs withstand a cheater", () => {
	expect(protectionOf(charterOf(4))).toBe(
		"From three members on, training, queries and studies keep contributions secret and epsilon intact against one member that cheats. Otherwise this federation assumes no corrupt member: its charter, key, MPC and PSI are protected against outsiders and against a curious member that follows the protocols, but not against one that cheats or several that collude; to withstand 1 corrupt member, grow to 5 members or amend assumedCorruptFraction to 0.25.",
	);
});

test("a charter with sums of two says what they reveal", () => {
	expect(protectionOf(charterOf(2, { sumsOfTwo: true }))).toContain("each learns the other's totals");
	expect(protectionOf(charterOf(3, { minimumSurvivorFraction: 0.6 }))).toContain("a sum of two reveals");
});

test.each([
	[1, 0.2, /no corrupt member.*grow to 5 members or grow to 4 and amend/],
	[3, 0.2, /no corrupt member.*grow to 5 members/],
	[
		5,
		0.2,
		/up to 1 corrupt member of 5, .*stall a job.*2 corrupt members, grow to 10 .* grow to 7 and .* 0.286\.$/,
	],
	[9, 0.2, /up to 1 corrupt member of 9,/],
	[10, 0.2, /up to 2 corrupt members of 10,/],
	[3, 1 / 3, /up to 1 corrupt member of 3, .*block every decision.*grow to 6 members\.$/],
	[4, 1 / 3, /up to 1 corrupt member of 4, .*stall a job/],
	[50, 0, /no corrupt member.*1 corrupt member, amend .* to 0.02\.$/],
	[256, 0.2, /up to 51 .*52 corrupt members, amend .* to 0.204/],
	[256, 1 / 3, /up to 85 .*raise maximumMembers\.$/],
	[1024, 1 / 3, /up to 341 .*no federation withstands more\.$/],
])("%i members at a fraction of %f", (members, assumedCorruptFraction, text) => {
	expect(protectionOf(charterOf(members, { assumedCorruptFraction }))).toMatch(text);
});

const SIZES = Array.from({ length: DEFAULT_MAX_MEMBERS }, (_, index) => index + 1);
const FRACTIONS = [0, 0.003, 0.1, 0.2, 0.25, 0.29, 1 / 3];

test.each(FRACTIONS)(
	"the guarantee holds at every size, at a fraction of %f and the weakest rules",
	(fraction) => {
		for (const members of SIZES.slice(1)) {
			const charter = charterOf(members, {
				assumedCorruptFraction: fraction,
				minimumSurvivorFraction: 0.501,
				thresholdKey: { threshold: 2 },
			});
			const sentence = protectionOf(charter);
			const corruption = Number(/up to (\d+) corrupt/.exec(sentence)?.[1] ?? 0);
			const q = quorum(electorateOf(charter));
			// The smallest job has a quorum of participants, and every corrupt member among them.
			const minimumSurvivors = minimumSurvivorsOf(charter, q);
			const observers = Math.max(1, corruption);
			expect({
				isCharters: corruption === corruptionOf(charter),
				quorumsShareAnHonestMember: 2 * q - members > corruption,
				saysWhetherTheyBlock: sentence.includes("block every decision") === members - corruption < q,
				keyNeedsAnotherMember: thresholdOf(charter) > observers,
				mpcHasAnHonestMajority: committeeSize(q, corruption) > 2 * corruption,
				sumsHaveTwoHonestInputs: minimumSurvivors >= corruption + 2,
				noiseIsSizedForThem: knownShares({ participants: q, corruption, minimumSurvivors }) >= observers,
			}).toSatisfy((claims: object) => Object.values(claims).every(Boolean));
		}
	},
);

test.each(FRACTIONS)("each remedy withstands one more corrupt member, from a fraction of %f", (fraction) => {
	for (const members of SIZES) {
		const rules = { assumedCorruptFraction: fraction };
		const sentence = protectionOf(charterOf(members, rules));
		const wanted = corruptionOf(charterOf(members, rules)) + 1;
		const [, grown] = /grow to (\d+) members/.exec(sentence) ?? [];
		const [, size = members, other] =
			/(?:grow to (\d+) and )?amend assumedCorruptFraction to ([\d.]+)\.$/.exec(sentence) ?? [];
		const remedies = [
			...(grown === undefined ? [] : [charterOf(Number(grown), rules)]),
			...(other === undefined ? [] : [charterOf(Number(size), { assumedCorruptFraction: Number(other) })]),
		];
		expect(remedies.length > 0).toBe(3 * wanted <= DEFAULT_MAX_MEMBERS);
		for (const remedy of remedies) expect(corruptionOf(remedy)).toBe(wanted);
	}
});
