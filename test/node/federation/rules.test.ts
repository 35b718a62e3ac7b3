import { readFile } from "node:fs/promises";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { reviewAmendment } from "#node/federation/rules/review.ts";
import {
	amendedRules,
	foundingRules,
	rulesFileOf,
	rulesFileSchema,
} from "#node/federation/rules/rulesFile.ts";
import { RULES } from "#node/federation/rules/ruleTable.ts";
import { rulesSchema } from "#protocols/federation/index.ts";
import { jsonSchemaOf } from "#scripts/reference/keys.ts";
import { charter, organizations } from "../jobs/judging.ts";

const ON = { privacyFloor: { allowExactResults: true } };
const charterOf = (rules: object, members = 5) => ({
	...charter({}, organizations(members)),
	rules: foundingRules(rules),
});

function review(before: object, file: object, { members = 5, autoApproveJobs = false } = {}) {
	const head = charterOf(before, members);
	return reviewAmendment(head, amendedRules(head.rules, file), autoApproveJobs);
}

function leavesOf({ properties = {} }: { properties?: object | undefined }, prefix = ""): string[] {
	return Object.entries(properties).flatMap(([key, inner]) =>
		inner.properties === undefined ? prefix + key : leavesOf(inner, `${key}.`),
	);
}

it("tells approvers whether a fraction allows sums of two, and what that gives up", () => {
	const warn = (minimumSurvivorFraction: number) =>
		review({}, { minimumSurvivorFraction }, { members: 3 }).warnings;
	expect(warn(0.67)).toEqual(["A sum among all 3 members will need 3 contributions, as it does now."]);
	expect(warn(0.66)).toEqual([
		"A sum among all 3 members will need 2 contributions, instead of 3.",
		expect.stringMatching(/read another's contribution.*replace the model/),
	]);
});

describe("a rules file", () => {
	it("has every rule in the table and in the example", async () => {
		expect([...RULES.keys()]).toEqual(leavesOf(jsonSchemaOf(rulesSchema)));
		const example = await readFile(
			new URL("../../../configs/federation.example.yaml", import.meta.url),
			"utf8",
		);
		const uncommented = parse(example.replace(/^( +)# (\w+: \S+)$/gm, "$1$2"));
		for (const key of leavesOf(jsonSchemaOf(rulesFileSchema)))
			if (key !== "basedOnVersion") expect(uncommented).toHaveProperty(key);
		expect(() => foundingRules(uncommented)).not.toThrow();
		const stored = { dataRequirements: { minimumRecords: 100 }, thresholdKey: { refreshDays: 30 } };
		expect(foundingRules(parse(example))).toStrictEqual(rulesSchema.parse(stored));
	});

	it("stores the switch as rules that earlier releases know", () => {
		const techniques = ["distributed_gaussian", "site_gaussian", "none"];
		const on = foundingRules(ON);
		expect(on).toStrictEqual(
			rulesSchema.parse({ privacyFloor: { requireDifferentialPrivacy: false, techniques } }),
		);
		expect(amendedRules(on, { privacyFloor: { allowExactResults: false } })).toStrictEqual(
			rulesSchema.parse({}),
		);
	});

	it("keeps omitted rules, and resets those set to `default`", () => {
		const before = foundingRules({
			minimumCohort: 4,
			privacyFloor: { maximumEpsilon: 2, privacyUnit: "person" },
		});
		const after = amendedRules(before, {
			privacyFloor: { privacyUnit: "default" },
			"privacyFloor.maximumDelta": 1e-7,
		});
		expect(after).toStrictEqual(
			rulesSchema.parse({ minimumCohort: 4, privacyFloor: { maximumEpsilon: 2, maximumDelta: 1e-7 } }),
		);
	});

	it("changes nothing if it is the unedited export", async () => {
		const some = <T>(fields: { [Key in keyof T]: fc.Arbitrary<T[Key]> }) =>
			fc.record(fields, { requiredKeys: [] });
		const anyRules = some({
			assumedCorruptFraction: fc.constantFrom(0, 1 / 3),
			privacyFloor: some({
				maximumDelta: fc.constantFrom(1e-9, 0.5),
				techniques: fc.subarray(["distributed_gaussian", "site_gaussian", "none"]),
				requireDifferentialPrivacy: fc.boolean(),
				exactDisclosures: fc.constantFrom("allow", "require_approval", "refuse"),
				privacyUnit: fc.constantFrom("record", "person"),
			}),
			thresholdKey: some({ threshold: fc.constant(3), generation: fc.constantFrom(1, 2) }),
		});
		const isUnchanged = (given: object) => {
			const head = charterOf(given);
			const { basedOnVersion, ...file } = parse(rulesFileOf(head));
			expect(basedOnVersion).toBe(head.version);
			expect(amendedRules(head.rules, file)).toStrictEqual(head.rules);
		};
		await fc.assert(fc.property(anyRules, isUnchanged), { seed: 1, numRuns: 60 });
	});

	it.each([
		["privacyFloor:", /privacyFloor: it has no value/],
		["privacyFloor: { maximumEpsilon: }", /maximumEpsilon: it has no value/],
		["privacyFloor: default", /must be a mapping/],
		["maximumEpsilon: 3", /maximumEpsilon: there is no such rule/],
		["__proto__: { minimumCohort: 2 }", /no such rule/],
		["minimumCohort: 1", /at minimumCohort/],
		["{ privacyFloor.maximumEpsilon: 1, privacyFloor: { maximumEpsilon: 2 } }", /written twice/],
		["privacyFloor: { allowExactResults: yes }", /true or false/],
		["privacyFloor: { allowExactResults: true, requireDifferentialPrivacy: true }", /contradicts/],
		["privacyFloor: { allowExactResults: true, exactDisclosures: refuse }", /contradicts/],
		["privacyFloor: { allowExactResults: false, techniques: [none] }", /contradicts/],
	])("is refused: %s", (text, message) => {
		expect(() => amendedRules(foundingRules({}), parse(text))).toThrow(message);
	});
});

describe("the review of an amendment", () => {
	it.each<[string, unknown, unknown]>([
		["assumedCorruptFraction", 0.25, 0.2],
		["minimumCohort", 4, 3],
		["minimumSurvivorFraction", 0.9, 0.8],
		["privacyFloor.maximumEpsilon", 2, 3],
		["privacyFloor.maximumDelta", 1e-7, 1e-6],
		["privacyFloor.techniques", ["site_gaussian"], ["site_gaussian", "distributed_gaussian"]],
		["privacyFloor.requireDifferentialPrivacy", true, false],
		["privacyFloor.exactDisclosures", "refuse", "require_approval"],
		["privacyFloor.exactDisclosures", "require_approval", "default"],
		["privacyFloor.privacyUnit", "person", "default"],
		["privacyFloor.minimumSitesPerPerson", 2, "default"],
		["dataRequirements.minimumRecords", 1, 0],
		["thresholdKey.threshold", 4, "default"],
		["thresholdKey.threshold", 3, 2],
		["thresholdKey.refreshDays", "default", 31],
	])("marks %s from %j to %j as weaker, and the reverse not", (key, strict, weak) => {
		expect(review({ [key]: strict }, { [key]: weak }).differences).toMatchObject([
			{ key, risk: expect.any(String) },
		]);
		const reverse = review({ [key]: weak }, { [key]: strict });
		expect(reverse.differences.map((one) => [one.key, one.risk])).toEqual([[key, undefined]]);
		expect(reverse.refusal).toBeUndefined();
	});

	it("shows what follows from a new f, including a lower threshold", () => {
		const { differences, warnings } = review({}, { assumedCorruptFraction: 0.25 }, { members: 4 });
		expect(differences[1]).toMatchObject({
			before: "default (3 in effect)",
			after: "default (2 in effect)",
			risk: expect.any(String),
		});
		expect(warnings[0]).toMatch(/tolerate corruption of 1 of its 4 members instead of 0/);
		expect(review({}, { assumedCorruptFraction: 1 / 3 }, { members: 3 }).warnings.join()).toMatch(
			/3 approvals instead of 2.*block every/,
		);
	});

	it.each([
		[{ minimumCohort: 6 }, /minimumCohort is 6, but the federation has 5/],
		[{ privacyFloor: { techniques: ["none"] } }, /no mechanism/],
		[{ thresholdKey: { threshold: 5 } }, /between 2 and 4/],
		[{ thresholdKey: { generation: "default" } }, /cannot go below 2/],
	])("refuses %j", (file, message) => {
		expect(review({ thresholdKey: { generation: 2 } }, file).refusal).toMatch(message);
	});

	it("lets a federation that is still too small amend its rules", () => {
		expect(review({}, { minimumCohort: 5 }).refusal).toBeUndefined();
		const { refusal, warnings } = review({}, ON, { members: 1 });
		expect([refusal, warnings]).toEqual([undefined, [expect.stringContaining("has 1 member.")]]);
	});

	it("warns of a new key, of half the switch, and of automatic job approval", () => {
		expect(review({}, { thresholdKey: { generation: 2 } }).warnings.join()).toMatch(/never be decrypted/);
		expect(review({}, { privacyFloor: { requireDifferentialPrivacy: false } }).warnings.join()).toMatch(
			/allowExactResults/,
		);
		expect(review({}, ON).warnings).toEqual([]);
		expect(review({}, ON, { autoApproveJobs: true }).warnings.join()).toMatch(/autoApproveJobs/);
		expect(review({}, { minimumCohort: 4 }, { autoApproveJobs: true }).warnings).toEqual([]);
	});
});
