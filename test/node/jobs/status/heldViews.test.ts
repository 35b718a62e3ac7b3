/** What members read when one of them declines analysis 2 while another holds analysis 3. */
import { expect, it } from "vitest";
import { declineReason } from "../../../../node/jobs/admission/partRules.ts";
import { heldView } from "../../../../node/jobs/status/heldViews.ts";
import { jobOf, schemaOf } from "../../../src/techniques/study/trial/trying.ts";

const TABLE = { kind: "table_one", columns: ["age"] };
const STUDY = jobOf(schemaOf({ age: [20, 30] }), { analyses: [TABLE] });
const PART = { job: "part", analyses: [0] };

/** @param reason of the declining member's refusal, once it has sent one */
function messageOf(part?: object, reason?: string, analyses: object[] = [TABLE, TABLE, TABLE]) {
	const holds = new Map([["a", { analyses: [2], isFinal: false }]]);
	if (reason === undefined) holds.set("b", { analyses: [1], isFinal: true });
	const agreement = { holds, responses: reason === undefined ? [] : [{ accept: false, reason }] };
	const job = { jobId: "study", spec: { ...STUDY, analyses }, charter: { members: [] }, agreement };

	const state = reason === undefined ? "proposed" : "rejected";
	const states = { of: (id: string) => (id === "part" ? "completed" : state) };
	return heldView(job as never, { notes: { of: () => ({ part }) }, states } as never)?.message;
}

it("says that the held analysis can still run if there is no part yet", () => {
	expect(messageOf()).toMatch(/^Analysis 2 will not run.* Analysis 3 waits for a privacy officer/);
});

it("names what to submit again, before and after the study ends", () => {
	for (const reason of [undefined, declineReason([1])])
		expect(messageOf(PART, reason)).toMatch(
			/^Analysis 2 will not run.* Nor will analysis 3.* submit analysis 3 as a new study/,
		);
});

it("adds the analysis that gives it weights", () => {
	const analyses = [{ kind: "propensity", name: "p" }, TABLE, { ...TABLE, weights: "p" }];
	expect(messageOf(PART, undefined, analyses)).toContain("submit analyses 1 and 3 as");
});

it.each([declineReason([1, 2]), "see rule 2"])("advises no new study after the refusal %j", (reason) => {
	expect(messageOf(PART, reason)).not.toContain("submit");
});
