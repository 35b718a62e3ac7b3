/** The cards of a study's fits, and who may evaluate them. */
import { expect, it } from "vitest";
import { evaluateFit } from "#node/analysis/evaluation/fitEvaluation.ts";
import { exportFit, showFit } from "#node/models/fits/fitUses.ts";
import { StudyFits } from "#node/models/fits/studyFits.ts";
import { detailOfStudy } from "../../src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "../../src/techniques/study/presentation/studies.ts";

const GLM = { kind: "glm", family: "binomial", formula: "cens ~ age + horTh" };

function openFits(study: ReturnType<typeof finishedStudy>, state: "completed" | "running" = "completed") {
	const detail = { ...detailOfStudy(study), state };
	const jobs = { list: async () => [detail], show: async () => detail, specOf: async () => study.job };
	return new StudyFits({ findMembership: () => ({ organization: "site-0", federation: "trial" }), jobs });
}

it("needs no choice for a study's only fit, and finds none before it has completed", async () => {
	const study = finishedStudy([{ kind: "table_one", columns: ["age"] }, GLM]);
	expect(await openFits(study).find("hormone-therapy")).toMatchObject({ id: "0f0f0f0f0f0f-a2", index: 1 });
	expect(await openFits(study).find("another-job")).toBeUndefined();
	await expect(openFits(study).find("another-job#2")).rejects.toThrow(/is not a study/);
	await expect(openFits(study, "running").find("0f0f")).rejects.toThrow(/has not completed/);
});

it("hides on the card and in the export the counts that the report hides", async () => {
	// The second analysis lacks only a few records, which the two sizes would reveal.
	const cox = { kind: "cox", formula: "Surv(time, cens) ~ horTh + age" };
	const study = finishedStudy([cox, { ...cox, where: "age > 25" }]);
	const fit = (await openFits(study).find("0f0f#2"))!;
	expect(fit.result).toMatchObject({ baselineHazard: { strata: [{ times: expect.any(Array) }] } });
	expect(686 - fit.result.records).toBeLessThan(10);

	const { card } = showFit(fit);
	expect(card).toContain("- The analysis used only records where age \\> 25\n");
	expect(card).not.toMatch(/no eligibility criteria|all records were used/i);
	const [, ...cards] = exportFit(fit, { format: "onnx", horizons: [365] });
	const text = cards.map(({ bytes }) => new TextDecoder().decode(bytes)).join();
	expect(text).toContain("risk of cens by time=365");
	expect(card + text).not.toMatch(new RegExp(`(?<![\\d.a-f])${fit.result.records}(?![\\d.a-f])`));
	expect(() => exportFit(fit, { format: "tfjs", horizons: undefined })).toThrow(/only as onnx/);
});

it("exports the same bytes whatever the order of the job's keys", async () => {
	const fit = (await openFits(finishedStudy([GLM])).find("0f0f"))!;
	const job = JSON.parse(JSON.stringify(fit.job), (_, value) =>
		value?.constructor === Object ? Object.fromEntries(Object.entries(value).reverse()) : value,
	);
	const [one, other] = [fit, { ...fit, job }].map((each) =>
		exportFit(each, { format: "onnx", horizons: undefined }),
	);
	expect(other![0]!.bytes).toEqual(one![0]!.bytes);
});

it("states the epsilon of the whole study, and keeps exact metrics from an auditor", async () => {
	const fit = (await openFits(finishedStudy([GLM, GLM], 8)).find("0f0f#1"))!;
	const shown = showFit(fit);
	expect(shown).toMatchObject({ epsilon: 8, unit: "record", cost: { status: "known", epsilon: 8 } });
	expect(shown.card).toContain("| one record added or removed | 8.000 |");
	expect(shown.card).toContain("age: a number, clamped to");

	const asked = evaluateFit(fit, { job: fit.id }, { caller: { role: "auditor" } } as never, {} as never);
	await expect(asked).rejects.toMatchObject({ code: "rpc.forbidden" });
});
