import { expect, it } from "vitest";
import { jobDocument } from "#node/jobs/reporting/jobDocument.ts";
import { htmlOf } from "#src/documents/html.ts";
import { detailOfStudy } from "../presentation/jobDetail.ts";
import { studyFigures, tidyRows } from "../presentation/reporting.ts";
import { finishedStudy } from "../presentation/studies.ts";

const cox = { kind: "cox", formula: "Surv(time, cens) ~ horTh + age" };

it.each([
	[
		{ kind: "glm", formula: "cens ~ horTh + age", standardize: "horTh" },
		"Standardized risks",
		"standardizedRisk",
	],
	[{ ...cox, times: [1, 730], standardize: "horTh" }, "Standardized risks", "standardizedRiskRatio"],
	[{ ...cox, splitAt: [730] }, "equal hazard ratios in all periods", "(0,730]"],
	[
		{ kind: "kaplan_meier", time: "time", event: "cens", by: "horTh", times: [730], restrictedMean: 1825 },
		"Restricted mean",
		"restrictedMean",
	],
])("reports %j", { tags: ["slow"] }, (analysis, title, quantity) => {
	const study = finishedStudy([analysis]);
	const outcome = { answer: study.answer, nameOf: String };
	const report = htmlOf(jobDocument(detailOfStudy(study), studyFigures(study.job, outcome)));
	expect(report).toContain(title);
	expect(report).not.toMatch(/NaN|undefined|cannot describe/);
	expect(tidyRows(study.job, outcome).join("\n")).toContain(quantity);
});
