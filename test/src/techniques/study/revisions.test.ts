/** A study without `revision` may have a participant that runs release 0.3. */
import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { findBehaviors } from "#src/techniques/study/contract/revisions.ts";
import { CURVES, GLMS, jobOf, planOf, recordsOfSites, TERMS } from "./pooledTable.ts";
import { runStudy } from "./wholeStudy.ts";

const ANALYSES = [
	{ kind: "table_one", by: "smoker", columns: ["age", "stage", "status"] },
	GLMS[0]!,
	CURVES,
	{ kind: "propensity", name: "ipw", formula: "smoker ~ age" },
	{ kind: "cox", formula: `Surv(days, status) ${TERMS}`, weights: "ipw" },
	{ kind: "cox", formula: "Surv(days, status) ~ age", baseline: "common", step: 2500 },
];

it("gives an exact study of revision 5 every behavior, and a private one only its own", () => {
	const [exact, noised] = [{ mechanism: "none" }, { mechanism: "distributed_gaussian" }];
	expect(Object.values(findBehaviors({ revision: 5, privacy: exact }))).not.toContain(false);
	expect(Object.values(findBehaviors({ privacy: exact }))).not.toContain(true);
	expect(findBehaviors({ revision: 5, privacy: noised })).toEqual({
		...findBehaviors({ revision: 3, privacy: noised }),
		groupsPrivateTimes: true,
		estimatesBaselineHazard: true,
	});
});

it("keeps the plan and the sums of a study without a revision", async () => {
	const { revision: _, ...spec } = jobOf(ANALYSES);
	const plan = planOf(spec);
	const sums = createHash("sha256");
	const { rounds } = await runStudy(spec, plan, await recordsOfSites(spec), (sum) => sums.update(sum));
	expect([Buffer.from(plan.hash).toString("hex"), rounds, sums.digest("hex")]).toMatchInlineSnapshot(`
		[
		  "4c6f9655e61a229d00ecf15a5c2485d58597116ef1739d4aa9d6e9e9da50e993",
		  20,
		  "a247623ea23044e28f8bd85bfedb1c508b84b2355ae1b5061bccaead7c3c1423",
		]
	`);
});
