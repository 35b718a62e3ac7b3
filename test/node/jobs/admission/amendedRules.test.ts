import { expect, it } from "vitest";
import { requireAmendedRules } from "#node/jobs/admission/amendedRules.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { charter, judge, organizations, spec } from "../judging.ts";

const OPEN = { requireDifferentialPrivacy: false, techniques: ["none"] };
const exact = () =>
	digitsJob({ privacy: { mechanism: "none" }, training: { algorithm: "fedavg", rounds: 3 } });
const refusalBy = (key: string) => ({
	decision: "refuse",
	reason: expect.stringContaining(`change ${key} with \`althing federation amend --rules FILE\``),
});

it.each([
	["privacyFloor", "maximumEpsilon", 3.9],
	["privacyFloor", "maximumDelta", 1e-7],
	["privacyFloor", "techniques", ["site_gaussian"]],
	["privacyFloor", "privacyUnit", "person"],
	["privacyFloor", "minimumSitesPerPerson", 2],
	["dataRequirements", "minimumRecords", 301],
])("%s.%s refuses by name, whether it holds now or held at the proposal", async (section, key, value) => {
	const strict = { [section]: { [key]: value } };
	expect(await judge({ rules: strict, amended: {} })).toMatchObject(refusalBy(`${section}.${key}`));
	expect(await judge({ amended: strict })).toMatchObject(refusalBy(`${section}.${key}`));
});

it("names the switch for an exact job, and applies a new rule for exact disclosures", async () => {
	const rules = { privacyFloor: OPEN };
	const under = (privacyFloor: object) => judge({ spec: exact(), rules, amended: { privacyFloor } });
	expect(await under(OPEN)).toEqual({ decision: "accept" });
	expect(await under({})).toMatchObject(refusalBy("privacyFloor.allowExactResults"));
	expect(await under({ requireDifferentialPrivacy: false })).toMatchObject(
		refusalBy("privacyFloor.allowExactResults"),
	);
	expect(await under({ ...OPEN, exactDisclosures: "refuse" })).toMatchObject(
		refusalBy("privacyFloor.exactDisclosures"),
	);
	expect(await under({ ...OPEN, exactDisclosures: "require_approval" })).toEqual({ decision: "ask" });
});

it.each([{ minimumCohort: 4 }, { minimumSurvivorFraction: 0.9 }, { assumedCorruptFraction: 0.25 }])(
	"a job that was planned before %j must be submitted again",
	async (amended) => expect(await judge({ amended })).toMatchObject({ code: "job.rules_changed" }),
);

it("refuses a job from before the federation grew, if f has risen", () => {
	const grown = (before: number, now: number) => () =>
		requireAmendedRules(
			{ spec: spec(), charter: charter({}, organizations(before)) },
			charter({}, organizations(now)),
		);
	for (const check of [grown(4, 5), grown(9, 10), grown(3, 10)])
		expect(check).toThrow("before the federation grew");
	for (const check of [grown(3, 4), grown(5, 9), grown(5, 4)]) expect(check).not.toThrow();
});

it("accepts a job that meets the amended rules", async () => {
	const amended = {
		minimumCohort: 2,
		privacyFloor: { maximumEpsilon: 4 },
		dataRequirements: { minimumRecords: 300 },
	};
	expect(await judge({ amended })).toEqual({ decision: "accept" });
});

it("does not let an exact job evade a higher minimumRecords, which also limits its cohort", async () => {
	const rules = { privacyFloor: OPEN };
	const amended = { ...rules, dataRequirements: { minimumRecords: 1 } };
	expect(await judge({ spec: exact(), rules, amended })).toMatchObject({
		code: "job.rules_changed",
		reason: expect.stringContaining("dataRequirements.minimumRecords"),
	});
	expect(await judge({ spec: exact(), rules: amended, amended: rules })).toEqual({ decision: "accept" });
});
