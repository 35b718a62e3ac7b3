/** The rule `membersWithoutRecords`: how it is written, reviewed and applied to a job's numbers. */
import { expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { pendingText } from "#node/cli/federation/federationText.ts";
import { reviewAmendment } from "#node/federation/rules/review.ts";
import { amendedRules, foundingRules } from "#node/federation/rules/rulesFile.ts";
import { charterRequests } from "#node/inbox/memberRequests.ts";
import { requireAmendedRules } from "#node/jobs/admission/amendedRules.ts";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { deriveStartElectorate } from "#node/jobs/admission/recipient.ts";
import { countUsuallyNeeded } from "#node/jobs/admission/sumProtection.ts";
import { withPublishedSchema } from "#node/jobs/publishedSchema.ts";
import { quorum } from "#protocols/decision/index.ts";
import { approvalsNeededFor, electorateOf } from "#protocols/federation/index.ts";
import { catalog } from "#src/data/catalog.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import { charterOf } from "../jobs/oneNode.ts";

const keys = Array.from({ length: 15 }, () => signingKeyFromSeed(generateIdentitySeed()));
const names = keys.map((_, place) => `M${place}`);
const job = digitsJob();

/** The first members are the marked ones. */
function makeCharter(members: number, marked: number, rules: object = {}) {
	const marks = marked > 0 && { membersWithoutRecords: names.slice(0, marked) };
	return charterOf(keys.slice(0, members), { ...rules, ...marks }, names);
}

function review(charter: ReturnType<typeof makeCharter>, membersWithoutRecords: string[]) {
	return reviewAmendment(charter, amendedRules(charter.rules, { membersWithoutRecords }), false);
}

it("stores the names as a set, and leaves an empty one out of the charter", () => {
	const marked = foundingRules({ membersWithoutRecords: ["B", "A", "B"] });
	expect(marked.membersWithoutRecords).toEqual(["A", "B"]);
	for (const membersWithoutRecords of [[], "default"])
		expect(amendedRules(marked, { membersWithoutRecords })).toStrictEqual(foundingRules({}));
	expect(foundingRules({})).not.toHaveProperty("membersWithoutRecords");

	const list = (length: number) => ({ membersWithoutRecords: Array.from({ length }, (_, at) => `M${at}`) });
	expect(() => foundingRules(list(32))).not.toThrow();
	for (const bad of [list(33), { membersWithoutRecords: "A" }, { membersWithoutRecords: ["A\n"] }])
		expect(() => foundingRules(bad)).toThrow(expect.objectContaining({ code: "federation.bad_rules" }));
});

// Spec: MEM-5
it("needs every member to mark or unmark a member, and a quorum for any other name or rule", () => {
	const head = makeCharter(7, 1);
	const needed = (file: object) =>
		approvalsNeededFor({ head, electorate: electorateOf(head) } as never, {
			change: { kind: "rules", rules: amendedRules(head.rules, file) },
		});
	expect(needed({ membersWithoutRecords: ["M0", "M1"] })).toBe(7);
	expect(needed({ membersWithoutRecords: [] })).toBe(7);
	expect(needed({ membersWithoutRecords: ["M0", "Newcomer"] })).toBe(5);
	expect(needed({ minimumCohort: 4 })).toBe(5);
});

it("says what a mark weakens, and refuses one that is ambiguous or leaves too few", () => {
	const { differences, warnings } = review(makeCharter(4, 0, { minimumSurvivorFraction: 0.6 }), [
		"M0",
		"Typo",
	]);
	expect(differences).toMatchObject([{ after: "[M0, Typo]", risk: expect.stringContaining("Subtracting") }]);
	expect(warnings.join(" ")).toMatch(
		/No member is named Typo.*ask 3 of the 4 members.*will need 2 contributions, instead of 3.*sums of only two/,
	);
	expect(review(makeCharter(4, 1), []).differences[0]?.risk).toContain("ask for the records of M0");

	expect(review(makeCharter(3, 0), ["M0"]).refusal).toContain("has 2 members with records");
	const namesakes = charterOf(keys.slice(0, 5), {}, ["Twin", "Twin"]);
	expect(review(namesakes, ["Twin"]).refusal).toContain("several members have that name");
});

it("warns those who admit a newcomer under a name that is still marked", () => {
	const roster = {
		members: [{ peer: "p", organization: "M1", self: true, connected: true }],
		rules: { membersWithoutRecords: ["M0"] },
	};
	const showJoin = (organization: string) => {
		const votes = { approvals: [], rejections: [], approvalsNeeded: 1 };
		const pending = [
			{
				requestId: "a",
				kind: "join" as const,
				subject: "q",
				organization,
				requestedAt: "2026-01-01T00:00:00Z",
				...votes,
			},
		];
		return [
			pendingText(pending, { colors: { bold: String } } as never, roster),
			charterRequests({ ...roster, pending })[0]!.warnings.join(" "),
		];
	};
	for (const text of showJoin("M0")) expect(text).toContain("marks the name M0");
	for (const text of showJoin("M2")) expect(text).not.toContain("marks");
});

// Spec: AGR-14
it("admits only jobs in which two quorums share an honest member and a sum hides two honest inputs", () => {
	for (let members = 3; members <= keys.length; members++)
		for (let marked = 1; marked <= members; marked++) {
			const charter = makeCharter(members, marked);
			const [asked, corrupt] = [members - marked, Math.floor(members / 5)];
			const needed = countUsuallyNeeded(charter);
			if (asked < Math.max(3, corrupt + 2, 2 * corrupt)) {
				expect(() => requireCharter(job, charter)).toThrow(
					expect.objectContaining({ code: "job.too_few_parties" }),
				);
				continue;
			}
			const { participants, corruption, minimumSurvivors } = requireCharter(job, charter);
			expect([participants, corruption]).toEqual([asked, corrupt]);
			expect(minimumSurvivors - corrupt).toBeGreaterThanOrEqual(2);
			expect(2 * quorum(deriveStartElectorate(job, charter)) - asked).toBeGreaterThan(corrupt);
			expect(needed).toBeGreaterThanOrEqual(minimumSurvivors);
			expect(needed).toBeLessThanOrEqual(asked);
		}
});

// Spec: AGR-14
it("refuses a job that names the earlier version in order to leave a member out, or to count a marked one", () => {
	const [marked, unmarked] = [makeCharter(4, 1), makeCharter(4, 0)];
	const changed = expect.objectContaining({
		code: "job.rules_changed",
		facts: { rule: "membersWithoutRecords" },
	});
	expect(() => requireAmendedRules({ spec: job, charter: marked }, unmarked)).toThrow(changed);
	// Two hospitals and the centre are a quorum of the earlier version, and their sum has two contributions.
	expect(() => requireAmendedRules({ spec: job, charter: unmarked }, marked)).toThrow(changed);

	const received = { ...job, recipient: keys[0]!.peer };
	expect(() => requireAmendedRules({ spec: received, charter: unmarked }, marked)).not.toThrow();
});

it("ignores the schema that another marked member publishes", () => {
	const [shared, stale] = ["digits-8x8", "spambase"].map((name) => catalog.get(name)!.description);
	const options = {
		self: keys[0]!,
		datasets: { get: () => undefined },
		offersOf: (peer: string) => new Map([["ward", peer === keys[1]!.peer ? stale : shared]]),
	};
	const { notes } = withPublishedSchema(
		{ technique: "query", data: { set: "ward" } },
		makeCharter(5, 2),
		options as never,
	);
	expect(notes[0]).toContain("published by M2, M3, M4");
});
