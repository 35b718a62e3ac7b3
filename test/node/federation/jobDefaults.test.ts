/** The charter's `jobDefaults` and the key `waitFor`, among members of an earlier release. */
import { expect, it } from "vitest";
import { requireUpgradedMembers, unreadableRuleText } from "#node/federation/rules/enlargement.ts";
import { PRESETS } from "#node/federation/rules/presets.ts";
import { amendedRules } from "#node/federation/rules/rulesFile.ts";
import { requireWaitable } from "#node/jobs/admission/waiting.ts";
import { SPOKEN } from "#protocols/version.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { charterOf } from "../jobs/oneNode.ts";

const OLD = { capabilities: ["fast-rounds"] };
const keys = keysForTests(4);
const [self, other, old, stranger] = keys.map(({ peer }) => peer) as [string, string, string, string];
const head = charterOf(keys.slice(0, 3));
const waiting = amendedRules(head.rules, PRESETS["private-training"].rules);
const versions = { of: (peer: string) => (peer === old ? OLD : SPOKEN), excuses: () => false };

it("an amendment adds the rule only once every member can read it", () => {
	expect(() => requireUpgradedMembers(head, waiting, self, versions)).toThrow("jobDefaults would cut off");
	expect(() => requireUpgradedMembers(head, waiting, self, { of: () => SPOKEN })).not.toThrow();
});

it("a candidate must be able to read every version of the charter", () => {
	const chainOf = (...all: object[]) =>
		({ links: all.map((rules) => ({ charter: { rules, changes: [] } })) }) as never;
	expect(unreadableRuleText(chainOf(waiting, head.rules), OLD)).toContain("rule jobDefaults");
	expect(unreadableRuleText(chainOf(waiting), SPOKEN)).toBeUndefined();
	expect(unreadableRuleText(chainOf(head.rules), OLD)).toBeUndefined();
});

it("a candidate must be able to read a succession", () => {
	const changes = [{ change: { kind: "succeed", grant: { predecessor: old } } }];
	const chain = { links: [{ charter: { rules: head.rules, changes } }] } as never;
	expect(unreadableRuleText(chain, OLD)).toContain("a member was restored");
	expect(unreadableRuleText(chain, SPOKEN)).toBeUndefined();
});

it("a job is refused if it would wait for a member that cannot read it, or for a stranger", () => {
	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } };
	const check = (waitFor?: unknown) => () =>
		requireWaitable(
			checkAnyJob({ name: "n", technique: "query", data: { set: "t" }, query, waitFor }),
			head,
			{
				versions,
			},
		);
	expect(check("all")).toThrow("cannot read it");
	expect(check([old])).toThrow("cannot read it");
	expect(check([stranger])).toThrow("not a member");
	expect(check([other])).not.toThrow();
	expect(check()).not.toThrow();
});
