import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { Finding } from "#src/techniques/study/contract/finding.ts";
import { FACTS } from "#src/techniques/study/findings/facts.ts";
import { createFinding, describeFinding } from "#src/techniques/study/findings/shared.ts";
import { defineFindings, withAdvice } from "#src/techniques/study/findings/table.ts";
import { writeSentences } from "#src/techniques/study/findings/writeSentences.ts";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { answerIn, finalState } from "#src/techniques/study/rounds/studyState.ts";
import { finishedStudy } from "./presentation/studies.ts";

const OWN = defineFindings(
	{ "study.uneven": { ratio: z.number() }, "study.disclosive/pairs": {} },
	{
		"study.uneven": ({ ratio }) => `The groups differ by a factor of ${ratio}.`,
		"study.disclosive/pairs": () => "There are too few pairs.",
	},
);

const answerWith = (...analyses: object[]) => ({ analyses, organizations: 3, rounds: 1 }) as StudyAnswer;

describe("a kind's own finding", () => {
	const uneven = OWN.create("study.uneven", { ratio: 3 });
	const ridge = createFinding("study.ridge");
	const refused = OWN.refuse("study.disclosive/pairs").finding;

	it("gets its sentence from its kind's table, beside the shared ones", () => {
		expect(writeSentences({ warnings: [withAdvice(uneven, [ridge])], refused }, OWN)).toMatchObject({
			warnings: [{ message: `The groups differ by a factor of 3. ${describeFinding(ridge)}` }],
			refused: { code: "study.disclosive", facts: { variant: "pairs" }, reason: "There are too few pairs." },
		});
	});

	it("is certified without its sentence", () => {
		const answer = answerWith(
			{ kind: "glm", warnings: [withAdvice(ridge, [uneven])] },
			{ kind: "glm", refused },
		);
		expect(answerIn(finalState(answer))).toEqual(answer);
	});
});

describe("the view of an answer", () => {
	const { job, answer } = finishedStudy([
		{ kind: "glm", formula: "age ~ pnodes", ridge: 1 },
		{ kind: "glm", name: "second", formula: "age ~ pnodes" },
	]);
	const withFindings = (warnings: unknown[], refused: unknown) =>
		answerWith({ ...answer.analyses[0], warnings }, { name: "second", kind: "glm", refused });
	const present = (shown: StudyAnswer) =>
		presentStudy(job, { answer: shown, contributors: 3, nameOf: (peer) => peer }).result!;

	it("fills in the sentences, and lists them with the index of their analysis", () => {
		const [ridge, few] = [
			createFinding("study.ridge"),
			createFinding("study.disclosive/few_units", { smallestCell: 10 }),
		];
		const general = { code: "job.partial", message: "One member is missing." };
		const shown = showStudyAnswer(job, { ...withFindings([ridge], few), warnings: [general] });

		expect(shown.analyses).toMatchObject([
			{ warnings: [{ ...ridge, message: describeFinding(ridge) }] },
			{ refused: { ...few, reason: expect.stringContaining("10") } },
		]);
		expect(shown.warnings).toEqual([
			general,
			{ code: ridge.code, message: `analyses[0] (glm): ${describeFinding(ridge)}`, analysis: 0 },
			{
				code: few.code,
				message: expect.stringContaining(`analyses[1] (second) was refused: ${describeFinding(few)}`),
				analysis: 1,
			},
		]);
		expect(showStudyAnswer(job, shown)).toEqual(shown);
		expect(present(shown).warnings).toEqual([general]);
	});

	it("presents no small count, in a sentence or as a fact", () => {
		const negative = (records: number) => createFinding("study.negative_times", { time: "days", records });
		const shown = present(showStudyAnswer(job, withFindings([negative(9), negative(10)], negative(10))));

		const hidden = describeFinding(createFinding("study.negative_times", { time: "days" }));
		const expected = [hidden, describeFinding(negative(10))].map((message) => ({
			code: "study.negative_times",
			message,
		}));
		expect(shown.sections![0]).toMatchObject({ warnings: expected });
		expect(JSON.stringify(shown)).not.toContain('"facts"');
	});

	it.each([
		["an unknown code", { code: "study.later", facts: { records: 40 } }],
		["an unknown variant", { code: "study.disclosive", facts: { variant: "later" } }],
		["a code that every object has", { code: "constructor", facts: {} }],
		["a missing fact", { code: "study.imbalance", facts: { maxDifference: 0.1 } }],
		["a fact of another type", { code: "study.negative_times", facts: { time: "days", records: "40" } }],
		["malformed advice", { code: "study.ridge", facts: { advice: 7 } }],
		["no facts", { code: "study.late_times", facts: null }],
	])("shows a finding with %s as JSON", (_, finding) => {
		const { sections } = present(withFindings([finding], finding));
		expect(sections!.map(({ warnings }) => warnings)).toEqual(
			[0, 1].map(() => [{ code: finding.code, message: expect.stringContaining(JSON.stringify(finding)) }]),
		);
	});

	it("describes any facts of any key", async () => {
		const entries = Object.entries(FACTS).map(([key, shape]) => {
			const [code, variant] = key.split("/");
			const facts = fc.record(Object.fromEntries(Object.keys(shape).map((name) => [name, fc.jsonValue()])));
			return facts.map((values) => ({ code, facts: { ...(variant && { variant }), ...values } }) as Finding);
		});
		const property = fc.property(fc.oneof(...entries), (finding) => describeFinding(finding).length > 0);
		await fc.assert(property, { seed: 1, numRuns: 1000 });
	});
});

describe("the warning about a ridge", () => {
	const cox = { kind: "cox", formula: "Surv(time, cens) ~ age + pnodes" };
	const listRidgeCodes = ({ job, answer }: ReturnType<typeof finishedStudy>) => {
		const shown = showStudyAnswer(job, showStudyAnswer(job, answer));
		return (shown.warnings ?? []).flatMap(({ code, analysis }) =>
			code.endsWith("ridge") ? [[analysis, code]] : [],
		);
	};

	it("is shown once for every exact fit with a penalty", () => {
		const penalized = [
			cox,
			{ ...cox, baseline: "common" },
			{ ...cox, kind: "validation", horizon: 1000, crossValidation: false },
			{ kind: "validation", formula: "age ~ pnodes", crossValidation: false },
			{ kind: "glm", formula: "age ~ pnodes + strata(site())" },
		].map((one) => ({ ...one, ridge: 1 }));
		const study = finishedStudy([...penalized, cox, { ...cox, ridge: 0 }]);
		expect(listRidgeCodes(study)).toEqual(penalized.map((_, index) => [index, "study.ridge"]));

		const { result } = presentStudy(study.job, { answer: study.answer, contributors: 3, nameOf: String });
		expect(result!.sections![0]!.warnings).toContainEqual({
			code: "study.ridge",
			message: describeFinding(createFinding("study.ridge")),
		});
	});

	it("is not added to that of a private fit", () => {
		expect(listRidgeCodes(finishedStudy([{ ...cox, ridge: 1 }], 10))).toEqual([[0, "study.private_ridge"]]);
	});
});

it("reports how many organizations have records in each analysis, by its title", () => {
	const { job, answer } = finishedStudy([
		{ kind: "glm", formula: "age ~ pnodes" },
		{ kind: "glm", name: "second", formula: "age ~ pnodes" },
	]);
	const analyses = answer.analyses.map((one, index) => ({ ...one, contributors: 3 - index }));
	const { parts } = presentStudy(job, { answer: { ...answer, analyses }, contributors: 3, nameOf: String });
	expect(parts).toEqual([
		{ title: "analysis 1 (glm)", contributors: 3 },
		{ title: "analysis 2 (second)", contributors: 2 },
	]);
});
