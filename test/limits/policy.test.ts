/** Each limit of the charter and of an organization's policy, exactly at its edge and just beyond. */

import { expect, it } from "vitest";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { requireCharter, withCohortRule } from "../../node/jobs/admission/charterFloor.ts";
import { hasRoom } from "../../node/jobs/admission/proposalLimits.ts";
import { requireProposalRoom } from "../../node/jobs/admission/resourceLimits.ts";
import { checkAnyJob } from "../../src/catalog/specification.ts";
import { inputCount } from "../../src/data/features/featureEncoder.ts";
import { charter, judge, organizations, spec } from "../node/jobs/judging.ts";
import { planJob } from "../src/catalog/jobPlan.ts";
import { below } from "./edges.ts";

/** Epsilon 4, delta 1e-6, 650 parameters, on 300 training and 75 held-out records. */
const job = spec();
const plan = planJob(job, requireCharter(job, charter()));
const memoryMiB =
	plan.footprintBytes({ rows: 375, columns: inputCount(job.data.description), participants: 5 }) / 2 ** 20;
const data = { set: "digits-8x8", description: job.data.description };
const query = checkAnyJob({
	name: "count",
	technique: "query",
	data,
	query: { kind: "count", privacy: { epsilon: 0.5, delta: 1e-6 } },
}) as never;
const exactSum = checkAnyJob({
	name: "sum",
	technique: "secure_mpc",
	protocol: "secret_sharing",
	data,
	program: { name: "sum", column: "pixel_0", bounds: [0, 16], maximumRecordsPerSite: 1000 },
	privacy: { mechanism: "none" },
}) as never;

type Judged = Parameters<typeof judge>[0];

const EDGES: [limit: string, code: string, allowed: number, refused: number, (value: number) => Judged][] = [
	[
		"the charter's epsilon",
		"job.below_privacy_floor",
		4,
		below(4),
		(maximumEpsilon) => ({ rules: { privacyFloor: { maximumEpsilon } } }),
	],
	[
		"the charter's delta",
		"job.below_privacy_floor",
		1e-6,
		below(1e-6),
		(maximumDelta) => ({ rules: { privacyFloor: { maximumDelta } } }),
	],
	[
		"the charter's minimum of records",
		"policy.few_records",
		300,
		301,
		(minimumRecords) => ({ rules: { dataRequirements: { minimumRecords } } }),
	],
	[
		"the policy's epsilon",
		"policy.epsilon",
		4,
		below(4),
		(maximumEpsilon) => ({ policy: { maximumEpsilon } }),
	],
	["the policy's delta", "policy.delta", 1e-6, below(1e-6), (maximumDelta) => ({ policy: { maximumDelta } })],
	[
		"the policy's epsilon for one query",
		"policy.epsilon",
		0.5,
		below(0.5),
		(maximumQueryEpsilon) => ({ spec: query, policy: { maximumQueryEpsilon, techniques: ["query"] } }),
	],
	[
		"the policy's model size",
		"policy.model_size",
		650,
		649,
		(maximumParameters) => ({ policy: { maximumParameters } }),
	],
	[
		"the policy's memory",
		"policy.memory",
		memoryMiB,
		below(memoryMiB),
		(maximumMemoryMiB) => ({ policy: { maximumMemoryMiB } }),
	],
	[
		"the policy's exact results a year",
		"policy.exact_results",
		99,
		100,
		(exactResults) => ({
			exactResults,
			spec: exactSum,
			rules: { privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } },
			policy: { exactResultsPerYear: 100, techniques: ["secure_mpc"] },
		}),
	],
	[
		"the size of a message",
		"job.message_too_large",
		plan.messageBytes,
		plan.messageBytes - 1,
		(messageBytes) => ({ messageBytes }),
	],
];

it.each(EDGES)(
	"accepts a job at %s, and refuses it beyond with %s",
	async (_, code, allowed, refused, under) => {
		expect(await judge(under(allowed))).toEqual({ decision: "accept" });
		expect(await judge(under(refused))).toMatchObject({ decision: "refuse", code });
	},
);

it("takes from the charter's fraction of survivors up to all members", () => {
	const asking = (minimumSurvivors: number) => () =>
		requireCharter(spec({ aggregation: { minimumSurvivors } }), charter({}, organizations(40)));
	expect(asking(31)).toThrow(/the charter requires 32/);
	expect(asking(32)().minimumSurvivors).toBe(32);
	expect(asking(40)().minimumSurvivors).toBe(40);
	expect(asking(41)).toThrow(/41 survivors of 40/);
});

/** 30 of 100 members may be corrupt, so a sum needs 60 survivors and a quorum is 66. */
const ofHundred = (rules: object) => charter({ assumedCorruptFraction: 0.3, ...rules }, organizations(100));

it.each([
	[0.6, "assumedCorruptFraction"],
	[0.61, "minimumSurvivorFraction"],
])("with a fraction of %d survivors, names %s as the rule that asks for more", (fraction, rule) => {
	const few = spec({ aggregation: { minimumSurvivors: 59 } });
	expect(() => requireCharter(few, ofHundred({ minimumSurvivorFraction: fraction }))).toThrow(
		expect.objectContaining({ facts: expect.objectContaining({ rule }) }),
	);
});

it("names the minimum cohort only if it is above a quorum and the job needs no more", () => {
	const reason = (minimumCohort: number, acceptancesNeeded: number) =>
		withCohortRule("Too few accepted.", ofHundred({ minimumCohort }), acceptancesNeeded);
	expect(reason(66, 66)).toBe("Too few accepted.");
	expect(reason(67, 67)).toContain("The charter requires 67 participants.");
	expect(reason(67, 68)).toBe("Too few accepted.");
});

it("names the easier ways out of the minimum cohort before an amendment", () => {
	const reason = (minimumCohort: number, canAskAlone: boolean) =>
		withCohortRule("Too few accepted.", ofHundred({ minimumCohort }), minimumCohort, canAskAlone);
	expect(reason(100, true)).toMatch(
		/submit it again\. Without --federation.* A quorum can change minimumCohort/,
	);
	expect(reason(101, false)).toMatch(/participants\. Add members [^.]*\. A quorum can change minimumCohort/);
});

it("takes a job of 64 KiB, and not one byte more", () => {
	const named = (length: number) => ({ ...job, name: "x".repeat(length) });
	const otherBytes = encodeCanonical(named(1000) as never).length - 1000;
	expect(() => requireProposalRoom(named(65_536 - otherBytes))).not.toThrow();
	expect(() => requireProposalRoom(named(65_537 - otherBytes))).toThrow(/take 65537 bytes/);
});

it("holds 32 proposals of one member, counting those that ended within the hour", () => {
	const ended = (count: number) =>
		Array.from({ length: count }, (_, i) => ({ jobId: `${i}`, ended: { atMs: 0 } }));
	expect(hasRoom(ended(31), 0)).toBe(true);
	expect(hasRoom(ended(32), 3_599_999)).toBe(false);
	expect(hasRoom(ended(32), 3_600_000)).toBe(true);
});
